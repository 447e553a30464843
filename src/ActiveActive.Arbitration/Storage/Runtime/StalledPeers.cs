using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Keeps calls from being lost with a silent silo, and from waiting for a site that is gone. Thread-safe.</summary>
internal sealed class StalledPeers(IOwnership engine)
{
    private readonly TaskCompletionSource?[] _stalls = new TaskCompletionSource?[engine.Options.Groups];
    private volatile bool _hasStalls;

    /// <summary>Whether any group's holder is stalled; cheap enough for every call.</summary>
    public bool HasStalls => _hasStalls;

    /// <summary>Completes once a group's holder answers again or is given up. A call sent to it earlier would die with it.</summary>
    public Task WhenResolved(GroupId group) => Volatile.Read(ref _stalls[group.Value])?.Task ?? Task.CompletedTask;

    /// <summary>Within a step.</summary>
    public void Tick(SiloView silo)
    {
        var now = silo.Now;
        FollowHolders([.. silo.Machine.GroupsOfStalledHolders(now)]);
        foreach (var site in engine.Options.Sites)
            if (site != engine.Site && silo.Machine.IsLost(site, now)) silo.AfterStep(() => engine.Stores.AbandonStalledCalls(site));
    }

    private void FollowHolders(HashSet<GroupId> stalled)
    {
        if (stalled.Count == 0 && !_hasStalls) return;
        for (var group = 0; group < _stalls.Length; group++)
        {
            if (stalled.Contains(new(group))) _stalls[group] ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            else Interlocked.Exchange(ref _stalls[group], null)?.SetResult();
        }

        _hasStalls = stalled.Count > 0;
    }
}
