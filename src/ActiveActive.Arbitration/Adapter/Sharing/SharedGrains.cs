using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;

namespace ActiveActive.Arbitration;

/// <summary>The <see cref="GrainSharing"/> of this silo's grain classes. Thread-safe.</summary>
internal sealed class SharedGrains(IOptions<SharingOptions> options, IOptions<GrainTypeOptions> grains, IServiceProvider services)
{
    private readonly ConcurrentDictionary<Type, GrainSharing> _classes = new();
    private readonly ConcurrentDictionary<GrainType, GrainSharing> _types = new();

    public SharingOptions Options => options.Value;

    /// <summary>The application's grain classes, with those of its libraries.</summary>
    public IReadOnlyList<Type> Classes => field ??= [.. grains.Value.Classes.Where(c => !c.IsAbstract && !GrainSharing.IsOfRuntime(c))
        .OrderBy(c => c.FullName, StringComparer.Ordinal)];

    /// <summary>Whether strong state may stand in for any provider.</summary>
    public bool SharesStorage => Options.Default == SharingMode.Strong || Classes.Any(c => Of(c).SharesStorage);

    // Resolved late: the manifest is built with this class.
    private GrainClassMap Map => field ??= services.GetRequiredService<GrainClassMap>();

    /// <exception cref="StrongStateSetupException">The class contradicts itself.</exception>
    public GrainSharing Of(Type grainClass) => _classes.GetOrAdd(grainClass, GrainSharing.Of, Options);

    /// <returns>Null if this silo has no such class.</returns>
    public GrainSharing? Of(GrainType type) =>
        _types.TryGetValue(type, out var known) ? known : Map.TryGetGrainClass(type, out var found) ? _types[type] = Of(found) : null;

    /// <summary>Whether calls to a class wait for its next owner: ordinary Orleans code has no retries. Operators' calls do not wait.
    /// </summary>
    public bool AwaitsOwner(Type grainClass) => Of(grainClass) is { Activations: GrainActivations.Single, SharesStorage: true }
        && (!GrainSharing.IsOfRuntime(grainClass) || grainClass.IsDefined(typeof(AwaitsOwnerAttribute), inherit: false)
            || (Options.Default == SharingMode.Strong && grainClass != typeof(GroupOutboxGrain)));

    /// <summary>Whether strong state stands in for a state's provider, unless that is kept. Libraries also make up ids.</summary>
    public bool Shares(GrainId grain, string state) =>
        Of(grain.Type)?.Shares(state) ?? (Options.Default == SharingMode.Strong && !grain.IsSystemTarget());
}
