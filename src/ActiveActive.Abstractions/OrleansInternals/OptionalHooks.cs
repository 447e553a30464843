using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActiveActive;

/// <summary>
/// The hooks into Orleans that only smooth a stop or a crash. Where one has changed, the process runs without it, and is no worse than
/// plain Orleans in that (O10). Thread-safe.
/// </summary>
/// <param name="verify">Throws as <see cref="OrleansMembers.Verify"/> does.</param>
internal sealed partial class OptionalHooks(Action<Type> verify)
{
    private static readonly OptionalHooks OfThisProcess = new(OrleansMembers.Verify);

    private readonly ConcurrentDictionary<Type, string?> _changes = new();

    public static OptionalHooks Of(IServiceProvider services) => services.GetService<OptionalHooks>() ?? OfThisProcess;

    /// <param name="internals">The class of some of these hooks.</param>
    public bool Has(Type internals) => ChangeIn(internals) is null;

    /// <summary>Warns if they have changed.</summary>
    /// <param name="internals">The class of some of these hooks.</param>
    /// <param name="loss">What happens without them.</param>
    /// <param name="logger">Gets the warning.</param>
    public void Check(Type internals, string loss, ILogger logger)
    {
        if (ChangeIn(internals) is { } change) LogChanged(logger, OrleansMembers.Running, change, loss, OrleansMembers.Tested);
    }

    private string? ChangeIn(Type internals) => _changes.GetOrAdd(internals, _ =>
    {
        try
        {
            verify(internals);
            return null;
        }
        catch (OrleansConfigurationException error)
        {
            return error.Data[OrleansMembers.ChangeKey] as string ?? error.Message;
        }
    });

    [LoggerMessage(1, LogLevel.Warning,
        "Orleans {Version} has changed {Member}, so {Loss}, as in plain Orleans. No data is at risk. To get that back, use version "
        + "{Tested} of all Microsoft.Orleans packages, or a release of ActiveActive.Orleans that names yours")]
    private static partial void LogChanged(ILogger logger, string? version, string member, string loss, string tested);
}
