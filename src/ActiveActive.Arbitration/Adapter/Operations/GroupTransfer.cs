using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// Moves groups between two stores of this site. A holder in another site finds the old store gone from the set, and copies the group to
/// the new one, as it does after a loss. So S2 holds throughout, with one copy fewer meanwhile.
/// </summary>
/// <remarks>Every step may be repeated, also by two silos at once.</remarks>
internal sealed class GroupTransfer(
    ShardedStrongStore stores, SiteLayout layout, IArbiter arbiter, IGrainFactory grains, ISiteLink link, TimeProvider time)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(250);

    /// <summary>A copy that takes longer goes on, and is reported as what the spreading waits for.</summary>
    private static readonly TimeSpan UsualCopy = TimeSpan.FromSeconds(30);

    /// <summary>The move in which a group's old copy was dropped. When another group has failed, this one need not come again.</summary>
    private readonly ConcurrentDictionary<GroupId, long> _dropped = new();

    /// <summary>Adds the sites that hold the groups.</summary>
    /// <exception cref="ConflictException">They cannot move now.</exception>
    public async Task<LayoutMove> PlanAsync(LayoutMove move, CancellationToken cancellationToken)
    {
        var records = await Task.WhenAll(move.Numbers.Select(group => ReadAsync(new(group), cancellationToken))).ConfigureAwait(false);
        return records.All(record => record.Holder is not null && record.InSync.Any(member => member.Site != layout.Site))
            ? move with { Holders = [.. records.Select(record => record.Holder!.Site.Value)] } : throw NoOtherSite();
    }

    /// <summary>Ends early if another silo has finished the move.</summary>
    /// <exception cref="ActiveActiveException">Something did not answer, or a group could not be handed over.</exception>
    public Task RunAsync(StoreLayout step, CancellationToken cancellationToken) => Task.WhenAll(
        step.Move!.Numbers.Zip(
            step.Move.Holders ?? [], (group, home) => MoveAsync(step, new(group), SiteId.Parse(home), cancellationToken)));

    private static ConflictException NoOtherSite() => new("groups move only while another site runs, and has them in sync.");

    private async Task MoveAsync(StoreLayout step, GroupId group, SiteId home, CancellationToken cancellationToken)
    {
        var (move, grain) = (step.Move!, grains.GetGrain<IStrongGroupGrain>(group.Value));
        for (var began = time.GetTimestamp(); SiteLayout.IsSameStep(step, layout.Current);
            await Task.Delay(LookEvery, time, cancellationToken).ConfigureAwait(false))
        {
            var record = await ReadAsync(group, cancellationToken).ConfigureAwait(false);
            var isHere = record.Holder?.Site == layout.Site;
            if (StoreNumbers.In(record, layout.Site) != move.To)
            {
                var other = record.InSync.FirstOrDefault(member => member.Site != layout.Site) ?? throw NoOtherSite();
                if (isHere) await grain.HandOverAsync(other.Site).ConfigureAwait(false);
                else if (time.GetElapsedTime(began) > UsualCopy)
                    throw new SiteUnavailableException(
                        $"site {other.Site} has not copied group {group} to store {move.To} yet: the group is large, or either is down.");
            }
            else if (_dropped.GetValueOrDefault(group) == step.Moves)
            {
                if (!isHere || home == layout.Site || StoreNumbers.In(record, home) is null) return;
                await grain.HandOverAsync(home).ConfigureAwait(false);
            }
            else if (isHere)
            {
                await DropAsync(group, stores[move.From], record.Epoch, cancellationToken).ConfigureAwait(false);
                _dropped[group] = step.Moves;
            }
            else if (record.Holder is { } holder)
            {
                await GroupRequestHandler.AskAsync(link.GetPeer(holder.Site), group, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Replaces the old store's copy with an empty one, under an epoch in which this site holds the group with the new store. The old one
    /// can only rejoin under a later epoch, whose fence then refuses this, however late it comes.
    /// </summary>
    private async Task DropAsync(GroupId group, DurableStrongStore old, Epoch epoch, CancellationToken cancellationToken)
    {
        var holder = new StoreHolder(await old.IncarnationAsync(cancellationToken).ConfigureAwait(false), epoch, "moved");
        var empty = new GroupRestore(old, group, holder, 2 * time.GetUtcNow().ToUnixTimeMilliseconds())
        {
            Advice = "it restarted, or the group changed hands, while the old copy was deleted. That is tried again.",
        };
        await empty.WriteAsync([StrongRecords.Beginning(group.Value, 0)], cancellationToken).ConfigureAwait(false);
        await empty.FinishAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task<GroupRecord> ReadAsync(GroupId group, CancellationToken cancellationToken) =>
        (await arbiter.ReadAsync([OwnershipKeys.Group(group)], cancellationToken).ConfigureAwait(false)).RequireEntries()
            is [{ Exists: true } entry] ? OwnershipRecords.DecodeGroup(entry.Value.Span)
            : throw new ConflictException("the groups of strong state have not been created: run 'activeactive create'.");
}
