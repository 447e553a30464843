using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Replication;

/// <summary>
/// Warns, once for each class, of habits that assume one activation: a replicated grain has one in each site. Thread-safe.
/// </summary>
internal sealed partial class BothSitesWarnings(IOptions<ReplicationOptions> options, ILogger<BothSitesWarnings> logger)
{
    private readonly ConcurrentDictionary<Type, bool> _timed = new();
    private readonly ConcurrentDictionary<Type, bool> _looked = new();

    /// <summary>A timer of a grain with replicated state has ticked.</summary>
    public void OnTick(object? grain)
    {
        if (grain?.GetType() is { } type && !_timed.ContainsKey(type) && _timed.TryAdd(type, true) && Concerns(type))
            LogTimer(logger, type);
    }

    /// <summary>A grain with replicated state is about to be activated.</summary>
    public void OnActivating(Type type)
    {
        if (!_looked.TryAdd(type, true) || !Concerns(type) || typeof(IMergeAware).IsAssignableFrom(type)) return;
        var method = type.GetInterfaces().Where(typeof(IGrain).IsAssignableFrom).SelectMany(i => i.GetMethods())
            .FirstOrDefault(m => m.GetParameters().Any(p => typeof(IGrainObserver).IsAssignableFrom(p.ParameterType)));
        if (method is not null) LogObservers(logger, type, method.Name);
    }

    /// <summary>A grain that has strong state too runs only where that is owned.</summary>
    private bool Concerns(Type type) => options.Value.Peers.Count > 0 && !type.IsDefined(typeof(SiteLocalAttribute), inherit: true)
        && !StateKinds.DeclaredBy(type).Any(state => state.Kind == StateKinds.Strong);

    [LoggerMessage(1, LogLevel.Warning,
        "{Grain} has replicated state and a timer. It can be active in every site, and the timer then ticks in each. Move work that must "
        + "happen once to a grain with [StrongState]; if each site may do it, put [SiteLocal] on the class")]
    private static partial void LogTimer(ILogger logger, Type grain);

    [LoggerMessage(2, LogLevel.Warning,
        "{Grain} has replicated state and takes observers in {Method}. It can be active in every site, and each activation knows only its "
        + "own observers. Implement IMergeAware and notify them of the other site's writes there, or use [StrongState]")]
    private static partial void LogObservers(ILogger logger, Type grain, string method);
}
