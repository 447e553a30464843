using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Metadata;

namespace ActiveActive.Arbitration;

/// <summary>
/// Deals with a call that cannot run where its group is, because the class or the version is not deployed there (S30). The holder is asked
/// to hand the group to where it is. Until then the call waits, and is at last refused by name. Thread-safe.
/// </summary>
internal sealed partial class MissingClasses(
    IOwnership engine, GroupHandOvers handOvers, DeployedClasses classes, IServiceProvider services,
    ILogger<MissingClasses> logger)
{
    /// <summary>Two silos may each lack what the other has. A group that has gone to the other stays for so long once it is back.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(5);

    /// <summary>Answered before a gateway takes the silence for a lost call.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(GroupId, bool), Task> _asked = [];
    private readonly ConcurrentDictionary<GroupId, MonotonicTime> _movedAt = [];

    private HashSet<GrainInterfaceType> Deliveries => field ??=
    [
        GrainInterfaceType.Create(StreamInternals.Consumer),
        .. ((Type[])[typeof(IRemindable), typeof(IStrongRemindable), typeof(IEventInbox)])
            .Select(services.GetRequiredService<GrainInterfaceTypeResolver>().GetGrainInterfaceType),
    ];

    /// <summary>A tick or an event is kept by its sender. A handover waits for its call, which therefore must not wait for one.</summary>
    public bool IsDelivery(Addressee call) => Deliveries.Contains(call.Interface);

    /// <summary>Whether a group is in this site, and has to move for a call.</summary>
    public bool IsMisplaced(Addressee call) => HolderOf(call) is { } holder && (!classes.RunsInSite(call)
        ? !classes.RunsHere(call)
        : Array.Find(classes.InSite, silo => silo.Name == holder) is { } its && !classes.Runs(its, call) && !MayBeGuest(call));

    /// <summary>Asks for that move, and waits a little for it.</summary>
    public async Task AskAsync(Addressee call)
    {
        if (HolderOf(call) is not { } holder) return;
        Task asked;
        var key = (engine.GroupOf(call.Grain), IsDelivery(call));
        lock (_asked)
            asked = _asked.GetValueOrDefault(key) is { IsCompleted: false } running ? running : _asked[key] = SendAsync(holder, call);
        if (!IsDelivery(call)) await asked.WaitAsync(Patience, engine.Clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Known not applied. Callers in silos send the call again until its time is up.</summary>
    public ActiveActiveException Refusal(Addressee call)
    {
        var refusal = new OwnerUnreachableException(
            $"{(classes.RunsInSite(call) ? $"silo {HolderOf(call)}" : $"site {engine.Site}")} does not have {call}, and group "
            + $"{engine.GroupOf(call.Grain)} has not moved to where it is. Deploy it on every silo of every site.");
        return IsDelivery(call) ? refusal : refusal.Awaiting(call.Grain);
    }

    /// <summary>At the holder. Ticks and events move no group to another site.</summary>
    /// <returns>The next holder; null if the group has stayed.</returns>
    public async Task<NotOwnerException?> MoveAsync(Addressee call)
    {
        var group = engine.GroupOf(call.Grain);
        if (engine.Now - _movedAt.GetValueOrDefault(group, MonotonicTime.Never) < Rest || !IsMisplaced(call)) return null;
        await services.GetRequiredService<PeerClasses>().RefreshAsync().ConfigureAwait(false);
        Destination[] choices = classes.RunsInSite(call) || IsDelivery(call)
            ? [Among(engine.Site, classes.InSite)]
            : [.. classes.Elsewhere.OrderBy(site => site.Key).Select(site => Among(site.Key, site.Value))];
        if (!await handOvers.TryMoveAsync(group, choices).ConfigureAwait(false)) return null;
        _movedAt[group] = engine.Now;
        LogMoved(logger, group, call);
        return engine.Locator.Redirect(group) as NotOwnerException;

        Destination Among(SiteId site, DeployedSilo[] silos) =>
            new(site, silos.Where(silo => classes.Runs(silo, call)).Select(silo => silo.Name).ToHashSet().Contains);
    }

    private bool MayBeGuest(Addressee call) =>
        classes.Find(call.Grain.Type)?.IsPlaced() == true && engine.Read(static silo => silo.Machine.SiteHasSubleases(silo.Now));

    private string? HolderOf(Addressee call) =>
        engine.Locator.Locate(engine.GroupOf(call.Grain)).Holder is { } holder && holder.Site == engine.Site ? holder.Silo : null;

    private async Task SendAsync(string holder, Addressee call)
    {
        try
        {
            if (await services.GetRequiredService<SiloServices<IDeploymentService>>().At(holder).MoveAsync(call).ConfigureAwait(false)
                is { } next)
                engine.Locator.Learn(next);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            LogNotAsked(logger, holder, error.Message);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning, Message = "group {Group}: handed over, because a call needs {Call}, which is not deployed here")]
    private static partial void LogMoved(ILogger logger, GroupId group, Addressee call);

    [LoggerMessage(Level = LogLevel.Debug, Message = "silo {Holder} could not be asked to move a group: {Reason}")]
    private static partial void LogNotAsked(ILogger logger, string holder, string reason);
}
