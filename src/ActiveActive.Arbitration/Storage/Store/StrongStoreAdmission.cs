using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>
/// Determines a site's store incarnation from the arbiter's record and the store's mark, before anything else is written (F12). A new
/// incarnation is recorded, then written to every group's log so requests for the old one are refused, then marked in the store, and
/// finally recorded as settled. If the silo dies midway, the next one finishes.
/// </summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StrongStoreAdmission(IArbiter arbiter, SiteId site, int groups, Func<string> mint)
{
    private const int MaxAttempts = 8;

    private volatile string? _current;
    private volatile string? _damaged;
    private volatile bool _hasForgotten;

    internal int Groups => groups;

    /// <summary>Which of the site's stores it is.</summary>
    internal int Number { get; init; }

    /// <summary>Which store a silo means; null for tools, which have looked before.</summary>
    internal StoreClaim? Claim { get; init; }

    /// <summary>Why the store and the arbiter did not belong together at the last attempt; null if they did.</summary>
    internal string? Mismatch { get; private set; }

    private string Key => OwnershipKeys.StoreOf(site, Number);

    /// <summary>Last settled incarnation.</summary>
    internal string Current => _current ?? throw new InvalidOperationException("the store has not been admitted yet");

    internal string? CurrentIfAny => _current;

    /// <summary>Whether the last attempt failed for lack of an arbiter, which is no fault of the store.</summary>
    public bool IsArbiterSilent { get; private set; }

    /// <summary>Whether a store without the recorded mark is refused, where it would otherwise begin a new incarnation.</summary>
    internal bool NeedsMark { get; set; }

    /// <summary>Whether that has happened.</summary>
    internal bool LackedMark { get; set; }

    /// <summary>Forces the store into a new incarnation: it has lost acknowledged data.</summary>
    internal void Condemn(string life) => _damaged = life;

    /// <summary>Records at the arbiter what the store has acknowledged, for silos that start later and know nothing.</summary>
    /// <returns>Whether that is done, or needless because the incarnation has ended.</returns>
    internal async Task<bool> RecordAsync(string life, AcknowledgedProbe probe, CancellationToken cancellationToken)
    {
        var read = await arbiter.ReadAsync([Key], cancellationToken).ConfigureAwait(false);
        if (!read.IsAvailable || !read.Entries[0].Exists) return false;
        var recorded = OwnershipRecords.DecodeStore(read.Entries[0].Value.Span);
        if (recorded.Incarnation != life) return true;
        var put = ArbiterTransaction.Empty.Put(
            Key, read.Entries[0].Revision, OwnershipRecords.Encode(recorded with { Probe = probe }));
        return (await arbiter.CommitAsync(put, cancellationToken).ConfigureAwait(false)).Status == ArbiterCommitStatus.Committed;
    }

    /// <returns>Null if the server is admitted; otherwise why not.</returns>
    public async ValueTask<string?> AdmitAsync(StoreRun run, IStoreMarks store, CancellationToken cancellationToken)
    {
        IsArbiterSilent = false;
        run = run with { Damaged = _damaged };
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var read = await arbiter.ReadAsync([Key], cancellationToken).ConfigureAwait(false);
            IsArbiterSilent = !read.IsAvailable;
            if (!read.IsAvailable)
                return $"the arbiter, which records the life of the store, does not answer ({read.Reason}): check that a "
                    + $"majority of its members runs.";
            var recorded = read.Entries[0].Exists ? OwnershipRecords.DecodeStore(read.Entries[0].Value.Span) : null;
            var mark = await store.ReadAsync().ConfigureAwait(false);
            if (mark.Length > 0 && StoreNumbers.Of(mark) != Number)
                return $"it is store {StoreNumbers.Of(mark)} of a site, and was given as store {Number}: check the connection strings.";
            if (await RefuseStrangerAsync(mark, recorded, cancellationToken).ConfigureAwait(false) is { } refusal) return refusal;
            if (NeedsMark && recorded is { IsSettled: true } && mark != recorded.Incarnation)
            {
                LackedMark = true;
                return $"it is not the store that the arbiter has recorded for site {site}.";
            }

            var known = (_current is null ? StoreIdentity.Returned(recorded, mark, run) : null) ?? recorded;
            long? probes = known?.Probe is { } probe ? await store.CountProbesAsync(probe.Silo).ConfigureAwait(false) : null;
            var judged = StoreIdentity.Judge(known, mark, run with { Probes = probes }, StoreNumbers.Name(mint(), Number));
            // Only at a start: a store that changes under a running silo has lost its data.
            if (_current is null && judged.Incarnation != recorded?.Incarnation && mark != recorded?.Incarnation)
                judged = judged with { Replaced = StoreIdentity.Replace(recorded) };
            if (recorded is { IsFormatTwo: true }) judged = judged with { IsFormatTwo = true };
            if (judged == recorded && judged.IsSettled)
            {
                if (!_hasForgotten) await ForgetSilosAsync(store, judged.Probe, cancellationToken).ConfigureAwait(false);
                _current = judged.Incarnation;
                return null;
            }

            if (judged == recorded)
            {
                await store.MarkAsync(judged.Incarnation, groups).ConfigureAwait(false);
                judged = judged with { IsSettled = true };
            }

            // Whatever the outcome, the next round rereads it: another silo of this site may have won.
            var put = ArbiterTransaction.Empty.Put(Key, read.Entries[0].Revision, OwnershipRecords.Encode(judged));
            await arbiter.CommitAsync(put, cancellationToken).ConfigureAwait(false);
        }

        return "its life could not be recorded at the arbiter, because other stores keep recording theirs: check that every silo of the "
            + "site uses the same store.";
    }

    /// <summary>
    /// Drops the probe counts of silos that have no session any more. Once per process, because each adds one count; and only after the
    /// store was judged, because it raises the count that absent silos are taken to have.
    /// </summary>
    /// <remarks>The count that the arbiter records stays: an earlier release would take its absence for a loss.</remarks>
    private async Task ForgetSilosAsync(IStoreMarks store, AcknowledgedProbe? recorded, CancellationToken cancellationToken)
    {
        _hasForgotten = true;
        var prefix = OwnershipKeys.Session(site, "");
        var sessions = await arbiter.ListAsync(prefix, cancellationToken).ConfigureAwait(false);
        // With no session at all, this is a new installation or a tool, or the arbiter has lost its data.
        if (!sessions.IsAvailable || sessions.Entries.Count == 0) return;
        await store.ForgetSilosAsync([recorded?.Silo ?? "", .. sessions.Entries.Select(s => s.Key[prefix.Length..])]).ConfigureAwait(false);
    }

    /// <summary>Why a store without the recorded mark must not become the next incarnation; null if it may (O7).</summary>
    private async Task<string?> RefuseStrangerAsync(string mark, StoreIdentityRecord? recorded, CancellationToken cancellationToken)
    {
        if (Claim is null || mark == recorded?.Incarnation) return Mismatch = null;
        var listed = await arbiter.ListAsync(OwnershipKeys.Root, cancellationToken).ConfigureAwait(false);
        IsArbiterSilent = !listed.IsAvailable;
        if (IsArbiterSilent) return $"the arbiter, which knows whose store it is, does not answer ({listed.Reason}).";
        var view = new InstallationView(listed.Entries);
        return Mismatch = view.RefuseService(Claim.ServiceId)
            ?? view.RefuseStore(Claim.Label.Name!, Claim.Label with { Name = null }, mark);
    }
}
