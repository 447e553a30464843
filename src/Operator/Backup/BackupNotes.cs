using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Operator.Backup;

/// <summary>What an installation knows about its data, on its way into a backup and out of it (O8).</summary>
internal sealed record BackupNotes(Dictionary<string, string> Kinds, SiteId[] Removed, IReadOnlyList<SiteId> Far)
{
    public byte[][] Policy { get; private init; } = [];

    public byte[]? TakeOvers { get; private init; }

    public bool WasExported { get; private init; }

    public AffinityRule Affinity { get; private init; } = AffinityRule.None;

    public static async Task<BackupNotes> ReadAsync(INoteTables store, IArbiter? arbiter, CancellationToken cancellationToken)
    {
        var kinds = StateKinds.NotesAmong(await store.ReadAsync(Register.Classes, cancellationToken).ConfigureAwait(false));
        if (arbiter is null)
        {
            var sites =
                (await store.ReadAsync(Register.Sites, cancellationToken).ConfigureAwait(false)).Values.Select(ReplicatedStore.ReadSite);
            return new(kinds, [.. sites.Where(site => !site.IsRegistered).Select(site => site.Site)], []);
        }

        var agreed =
            await new DataNotes(arbiter).ExchangeKindsAsync(new Dictionary<string, string>(), cancellationToken).ConfigureAwait(false);
        foreach (var (name, value) in agreed) kinds.TryAdd(name, value);
        var listing = (await arbiter.ViewAsync(cancellationToken).ConfigureAwait(false)).Listing;
        // After the rule on takeovers, which must not be newer than its policy.
        var policy = (await arbiter.ListAsync(AgreedKeys.RootOf(AgreedKeys.TrafficPolicy), cancellationToken).ConfigureAwait(false))
            .RequireEntries();
        return new(kinds, [.. ListedSites.RemovedIn(listing)], new SiteChanges(listing).Followers)
        {
            WasExported = listing.Any(entry => entry.Key == OwnershipKeys.Export),
            Affinity = RecordedAffinity.In(listing).Rule,
            Policy = [.. policy.Select(part => part.Value.ToArray())],
            TakeOvers = listing.Where(entry => entry.Key == OwnershipKeys.TakeOvers).Select(rule => rule.Value.ToArray()).FirstOrDefault(),
        };
    }

    /// <summary>A site whose store takes part in the restore is not removed.</summary>
    public static async Task RestoreAsync(
        BackupHeader backup, IEnumerable<SiteId> sites, INoteTables store, IArbiter? arbiter, CancellationToken cancellationToken)
    {
        foreach (var (name, value) in backup.Kinds ?? [])
            await store.RegisterAsync(Register.Classes, name, value, isNew: true, cancellationToken).ConfigureAwait(false);
        if (arbiter is not null)
            await new DataNotes(arbiter).ExchangeKindsAsync(backup.Kinds ?? [], cancellationToken).ConfigureAwait(false);
        if (arbiter is not null) await RestorePolicyAsync(backup, arbiter, cancellationToken).ConfigureAwait(false);
        // Never as a pause: the export that is to follow has to begin with the restored data (O11).
        if (arbiter is not null && backup.WasExported)
            await arbiter.PutOnceAsync(OwnershipKeys.Export, ExportPause.Encode(ExportStage.Over), cancellationToken).ConfigureAwait(false);
        var removal = new SiteRemoval("restore", $"removed before backup {backup.Id}", backup.BeganAt);
        foreach (var site in (backup.Removed ?? []).Select(SiteId.Parse).Except(sites))
        {
            var record = JsonSerializer.Serialize(
                new RegisteredSite(site, false, removal.At, removal.Operator, removal.Reason), SiteRegistryJson.Default.RegisteredSite);
            await (arbiter?.PutOnceAsync(OwnershipKeys.Removal(site), OwnershipRecords.Encode(removal), cancellationToken)
                ?? (Task)store.RegisterAsync(Register.Sites, site.Value, record, isNew: true, cancellationToken)).ConfigureAwait(false);
        }
    }

    /// <summary>A policy that is already there stays. A gateway that has a newer one replaces it, as it does any other.</summary>
    private static async Task RestorePolicyAsync(BackupHeader backup, IArbiter arbiter, CancellationToken cancellationToken)
    {
        if (backup.TakeOvers is { } rule)
            await arbiter.PutOnceAsync(OwnershipKeys.TakeOvers, rule, cancellationToken).ConfigureAwait(false);
        if (backup.Policy is not { } parts) return;
        var all = parts.Index().Aggregate(
            ArbiterTransaction.Empty,
            (change, part) => change.Put(AgreedKeys.PartOf(AgreedKeys.TrafficPolicy, part.Index), ArbiterRevision.Absent, part.Item));
        (await arbiter.CommitAsync(all, cancellationToken).ConfigureAwait(false)).RequireKnown();
    }
}
