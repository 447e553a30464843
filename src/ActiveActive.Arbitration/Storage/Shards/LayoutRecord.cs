using System.Text;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>What the arbiter keeps of a site's several stores: their layout, and a backup's request for a pause. Thread-safe.</summary>
internal sealed class LayoutRecord(IArbiter arbiter, SiteId site) : ILayoutRecord
{
    private const int Attempts = 20;

    public string Prefix { get; } = $"stores/{site}/";

    public string Key => Prefix + "layout";

    private string PauseKey => Prefix + "pause";

    public async Task<StoreLayout?> ReadAsync() => LayoutIn(await ReadAsync(Key).ConfigureAwait(false));

    public async Task<int> CountGroupsAsync()
    {
        var listed = await arbiter.ListAsync(OwnershipKeys.Groups, CancellationToken.None).ConfigureAwait(false);
        return listed.IsAvailable ? listed.Entries.Count(entry => OwnershipKeys.TryParseGroup(entry.Key, out _))
            : throw Silent(CallOutcome.NotApplied, listed.Reason);
    }

    public async Task<StoreLayout?> ChangeAsync(Func<StoreLayout?, StoreLayout?> change)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var entry = await ReadAsync(Key).ConfigureAwait(false);
            var found = LayoutIn(entry);
            if (change(found) is not { } next) return found;
            var commit = await PutAsync(entry, next.Encode()).ConfigureAwait(false);
            if (commit.Status == ArbiterCommitStatus.Committed) return next;
            if (commit.Status != ArbiterCommitStatus.Conflict) throw Silent(CallOutcome.Unknown, commit.Reason);
        }

        throw Silent(CallOutcome.NotApplied, "others keep changing the layout");
    }

    /// <summary>Whatever comes of it: the backup sees for itself whether the logs stand still.</summary>
    public async Task AskForPauseAsync() => await PutAsync(await ReadAsync(PauseKey).ConfigureAwait(false), "{}").ConfigureAwait(false);

    /// <summary>Changes with each request.</summary>
    public async Task<ArbiterRevision> ReadPauseAsync() => (await ReadAsync(PauseKey).ConfigureAwait(false)).Revision;

    private static StoreLayout? LayoutIn(ArbiterEntry entry) =>
        entry.Exists ? StoreLayout.Decode(Encoding.UTF8.GetString(entry.Value.Span)) : null;

    private static StoreException Silent(CallOutcome outcome, string reason) =>
        new(outcome, $"the arbiter, which says which store has what, does not answer: {reason}", new IOException());

    private Task<ArbiterCommit> PutAsync(ArbiterEntry over, string text) =>
        arbiter.CommitAsync(ArbiterTransaction.Empty.Put(over.Key, over.Revision, Encoding.UTF8.GetBytes(text)), CancellationToken.None);

    private async Task<ArbiterEntry> ReadAsync(string key)
    {
        var read = await arbiter.ReadAsync([key], CancellationToken.None).ConfigureAwait(false);
        return read.IsAvailable ? read.Entries[0] : throw Silent(CallOutcome.NotApplied, read.Reason);
    }
}
