using Orleans;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>Whose reminders leave the application's own reminder service, and when. Thread-safe.</summary>
/// <remarks>They leave when format 2 of strong state begins. Until then an older silo may run, which fires and changes the rows of the
/// application's table, and knows nothing of an import. From then on nobody changes those rows, so reading them once is enough.</remarks>
internal sealed class SharedReminders(IOwnership engine, StrongGrains strong, SharedGrains grains, GrainTypeResolver names)
{
    /// <summary>This silo's grain types that can have reminders, and whether those are shared.</summary>
    public IReadOnlyDictionary<string, bool> Types { get; } = grains.Classes.Where(c => c.IsAssignableTo(typeof(IRemindable)))
        .ToDictionary(
            c => TypeOf(names.GetGrainType(c)),
            c => !grains.Options.UsesOwnProviders && (grains.Of(c) is { Activations: GrainActivations.Single } or { SharesStorage: true }
                || (grains.Of(c).Activations == GrainActivations.Replicated && !GrainSharing.IsMeantLocal(c, grains.Options))));

    public SharingImport Import => grains.Options.Import;

    /// <summary>Whether they have left, as far as this silo has heard; null before the arbiter's first answer.</summary>
    public bool? HaveLeft => Format.HasTwoBegun || Import == SharingImport.None ? true : Format.TimesSeenOne == 0 ? null : false;

    private StrongFormat Format => engine.Format;

    /// <summary>The name of a grain type, without type arguments.</summary>
    public static string TypeOf(GrainType type) =>
        (GenericGrainType.TryParse(type, out var generic) ? generic.GetUnconstructedGrainType().GrainType : type).ToString()!;

    public bool Includes(GrainId grain) => Types.TryGetValue(TypeOf(grain.Type), out var isShared) ? isShared : strong.IsStrong(grain);

    /// <summary>Like <see cref="HaveLeft"/>, but false only if no silo had begun to import when this was called.</summary>
    /// <exception cref="ArbiterUnreachableException">That cannot be told.</exception>
    public async Task<bool> HaveLeftAsync()
    {
        if (HaveLeft is { } known && (known || !Format.IsAllowed)) return known;
        var before = Format.TimesSeenOne;
        await engine.Locator.RefreshAsync();
        return Format.HasTwoBegun || Format.TimesSeenOne > before ? Format.HasTwoBegun : throw new ArbiterUnreachableException(
            "the arbiter did not say whether the reminders of shared grains have left the application's reminder service. Try again.");
    }
}
