using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>A holder's own store, and another site's over the site link.</summary>
/// <param name="stores">The stores.</param>
/// <param name="site">Whose store joins.</param>
/// <param name="group">The group.</param>
/// <param name="source">The holder, at its own store.</param>
/// <param name="deadline">For each call to the joining store.</param>
/// <param name="cancellationToken">Cancels everything.</param>
internal sealed class CopyEnds(
    GroupStores stores, SiteId site, GroupId group, StoreHolder source, TimeSpan deadline, CancellationToken cancellationToken) : ICopyEnds
{
    public required Func<bool> Advanced { private get; init; }

    public required Action<BeginCopy> Begun { private get; init; }

    public Action<string>? Found { private get; init; }

    public Func<string, ChangePage, Task>? Overwriting { private get; init; }

    public Task<LogReply> AskSourceAsync(StoreRequest request) => stores.Own.ExecuteAsync(group, request, cancellationToken);

    public Task<CellStanding?> AskSourceAsync(CellRequest request) =>
        stores.OwnCells!.ExecuteAsync(group, source, request, cancellationToken);

    public Task<ChangePage?> ReadChangesAsync(long after) => stores.OwnCells!.ReadChangesAsync(group, source, after, cancellationToken);

    public Task<LogReply> AskJoinerAsync(StoreRequest request) => stores.ExecuteAsync(site, group, request, cancellationToken, deadline);

    public Task<CellStanding?> AskJoinerAsync(string incarnation, CellRequest request) =>
        stores.ExecuteAsync(site, group, source with { Incarnation = incarnation }, request, deadline, cancellationToken);

    public void OnFound(string incarnation) => Found?.Invoke(incarnation);

    public Task BeforeOverwritingAsync(string incarnation, ChangePage page) => Overwriting?.Invoke(incarnation, page) ?? Task.CompletedTask;

    public void OnBegun(BeginCopy copy) => Begun(copy);

    public bool OnAdvanced() => Advanced();
}
