using ActiveActive.Traffic;

namespace ActiveActive.Tests.Gateway;

/// <summary>
/// Groups of strong state that answer from memory, in two sites. Made of proxies: a class that implements a grain's interface would be
/// taken for a grain by the silos of other tests.
/// </summary>
internal sealed class OwnedGroups
{
    private readonly Lock _lock = new();
    private readonly GroupOwnership[] _groups;
    private TaskCompletionSource? _held;
    private int _holdersAsked;

    public OwnedGroups(int count, SiteId owner, SiteId? oddPrefer = null)
    {
        _groups = [.. Enumerable.Range(0, count).Select(
            n => new GroupOwnership(
                new GroupId(n), 1, owner, $"{owner}-1", [], 1, n % 2 == 1 ? oddPrefer ?? owner : owner, true, false, TimeSpan.Zero))];
        var cluster = Stub<IClusterClient>.Of((method, args) => method.GetGenericArguments() is [var grain] && args[0] is long key
            ? grain == typeof(IStrongGroupGrain) ? Holder((int)key) : Stub<IStrongOwnershipGrain>.Of((_, _) => Recorded())
            : throw new NotSupportedException(method.Name));
        Clusters = Stub<IMultiClusterClient>.Of((_, _) => cluster);
    }

    public IMultiClusterClient Clusters { get; }

    /// <summary>How often a group's holder was asked for it.</summary>
    public int HoldersAsked => Volatile.Read(ref _holdersAsked);

    /// <summary>An operator has taken a group over.</summary>
    public void Force(int group, TakeOverReport done)
    {
        lock (_lock) _groups[group] = _groups[group] with { Epoch = done.Epoch, TakeOver = done };
    }

    /// <summary>Holders that are asked from now on do not answer yet.</summary>
    public void Hold() => _held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Holders asked from now on answer; those asked earlier wait for the returned object.</summary>
    public TaskCompletionSource AnswerOthers() => Interlocked.Exchange(ref _held, null)!;

    private IStrongGroupGrain Holder(int group) =>
        Stub<IStrongGroupGrain>.Of(
            (method, args) => method.Name == nameof(IStrongGroupGrain.GetAsync) ? TellAsync(group) : Move(group, (SiteId)args[0]!));

    private async Task<GroupOwnership> TellAsync(int group)
    {
        Interlocked.Increment(ref _holdersAsked);
        GroupOwnership told;
        lock (_lock) told = _groups[group];
        if (_held is { } held) await held.Task;
        return told;
    }

    private Task<GroupOwnership> Move(int group, SiteId to)
    {
        lock (_lock) return Task.FromResult(_groups[group] = _groups[group] with { Epoch = _groups[group].Epoch + 1, OwnerSite = to });
    }

    private Task<OwnershipSnapshot> Recorded()
    {
        lock (_lock) return Task.FromResult(new OwnershipSnapshot(_groups[0].PreferredSite, "a-1", [.. _groups], TimeSpan.Zero));
    }
}
