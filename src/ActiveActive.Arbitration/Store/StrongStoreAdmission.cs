using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>
/// Determines a site's store incarnation from the arbiter's record and the store's mark, before any writing script is loaded (F12). A new
/// incarnation is recorded, then written to every group's log so requests for the old one are refused, then marked in the store, and
/// finally recorded as settled. If the silo dies midway, the next one finishes.
/// </summary>
internal sealed class StrongStoreAdmission(IArbiter arbiter, SiteId site, StrongKeys keys, int groups, Func<string> mint) : IStoreAdmission
{
    private const int MaxAttempts = 8;
    private static readonly StoreScript Mark = StoreScript.FromResource(typeof(StrongStoreAdmission).Assembly, "store-mark");

    private volatile string? _current;
    private volatile string? _damaged;
    private volatile bool _hasForgotten;

    /// <summary>Sets the store incarnation in a group's log.</summary>
    internal static StoreScript Adopt { get; } = GroupScripts.Of("log-adopt");

    /// <summary>Last settled incarnation.</summary>
    public string Current => _current ?? throw new InvalidOperationException("the store has not been admitted yet");

    /// <summary>Whether the last attempt failed for lack of an arbiter, which is no fault of the store.</summary>
    public bool IsArbiterSilent { get; private set; }

    /// <summary>Forces the store into a new incarnation: it has lost acknowledged data.</summary>
    public void Condemn(string life) => _damaged = life;

    /// <summary>Records at the arbiter what the store has acknowledged, for silos that start later and know nothing.</summary>
    /// <returns>Whether that is done, or needless because the incarnation has ended.</returns>
    public async Task<bool> RecordAsync(string life, AcknowledgedProbe probe, CancellationToken cancellationToken)
    {
        var read = await arbiter.ReadAsync([OwnershipKeys.Store(site)], cancellationToken).ConfigureAwait(false);
        if (!read.IsAvailable || !read.Entries[0].Exists) return false;
        var recorded = OwnershipRecords.DecodeStore(read.Entries[0].Value.Span);
        if (recorded.Incarnation != life) return true;
        var put = ArbiterTransaction.Empty.Put(
            OwnershipKeys.Store(site), read.Entries[0].Revision, OwnershipRecords.Encode(recorded with { Probe = probe }));
        return (await arbiter.CommitAsync(put, cancellationToken).ConfigureAwait(false)).Status == ArbiterCommitStatus.Committed;
    }

    /// <inheritdoc/>
    public async ValueTask<string?> AdmitAsync(StoreServerFacts facts, IStoreEvaluator store, CancellationToken cancellationToken)
    {
        IsArbiterSilent = false;
        var run = new StoreRun(facts.RunId, StoreSettingsCheck.Durability(facts) == StoreDurability.PowerLoss, facts.MayBePromoted)
        {
            ReplicationId = facts.ReplicationId.Length == 0 ? null : facts.ReplicationId, Damaged = _damaged,
        };
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var read = await arbiter.ReadAsync([OwnershipKeys.Store(site)], cancellationToken).ConfigureAwait(false);
            IsArbiterSilent = !read.IsAvailable;
            if (!read.IsAvailable)
                return $"the arbiter, which records the life of the store, does not answer ({read.Reason}): check that a "
                    + $"majority of its members runs.";
            var recorded = read.Entries[0].Exists ? OwnershipRecords.DecodeStore(read.Entries[0].Value.Span) : null;
            var mark = (string?)await store.EvaluateAsync(Mark, [keys.Store], ["read"]).ConfigureAwait(false) ?? string.Empty;
            long? probes = recorded?.Probe is { } probe
                ? (long)await store.EvaluateAsync(Mark, [keys.Store], ["probes", probe.Silo]).ConfigureAwait(false) : null;
            var judged = StoreIdentity.Judge(recorded, mark, run with { Probes = probes }, mint());
            if (recorded is { IsFormatTwo: true }) judged = judged with { IsFormatTwo = true };
            if (judged == recorded && judged.IsSettled)
            {
                if (!_hasForgotten) await ForgetSilosAsync(store, judged.Probe, cancellationToken).ConfigureAwait(false);
                _current = judged.Incarnation;
                return null;
            }

            if (judged == recorded)
            {
                await Task.WhenAll(
                    Enumerable.Range(0, groups).Select(group => store.EvaluateAsync(Adopt, [keys.Log(new(group))], [judged.Incarnation])))
                    .ConfigureAwait(false);
                await store.EvaluateAsync(Mark, [keys.Store], ["mark", judged.Incarnation]).ConfigureAwait(false);
                judged = judged with { IsSettled = true };
            }

            // Whatever the outcome, the next round rereads it: another silo of this site may have won.
            var put = ArbiterTransaction.Empty.Put(OwnershipKeys.Store(site), read.Entries[0].Revision, OwnershipRecords.Encode(judged));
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
    private async Task ForgetSilosAsync(IStoreEvaluator store, AcknowledgedProbe? recorded, CancellationToken cancellationToken)
    {
        _hasForgotten = true;
        var prefix = OwnershipKeys.Session(site, "");
        var sessions = await arbiter.ListAsync(prefix, cancellationToken).ConfigureAwait(false);
        // With no session at all, this is a new installation or a tool, or the arbiter has lost its data.
        if (!sessions.IsAvailable || sessions.Entries.Count == 0) return;
        RedisValue[] arguments = ["forget", recorded?.Silo ?? "", .. sessions.Entries.Select(s => (RedisValue)s.Key[prefix.Length..])];
        try
        {
            await store.EvaluateAsync(Mark, [keys.Store], arguments).ConfigureAwait(false);
        }
        catch (RedisServerException)
        {
            // A store that rejects writes is still admitted. The next silo to start tries again.
        }
    }
}

/// <summary>Names of everything strong state keeps in a site's store. All keys of a group share one hash tag.</summary>
/// <param name="ServiceId">Constant for the life of the data.</param>
public sealed record StrongKeys(string ServiceId)
{
    /// <summary>The store's own incarnation mark.</summary>
    public RedisKey Store => $"{{{ServiceId}:strong}}/store";

    /// <summary>Where silos find out whether the store takes writes.</summary>
    internal RedisKey Trial => $"{{{ServiceId}:strong}}/trial";

    /// <summary>A group's fence and log.</summary>
    public RedisKey Log(GroupId group) => $"{Tag(group)}/log";

    /// <summary>The generations of cells a group has, the current one and what joins left behind.</summary>
    public RedisKey Generations(GroupId group) => $"{Tag(group)}/generations";

    /// <summary>The names of the cells of one generation.</summary>
    public RedisKey Index(GroupId group, string generation) => $"{Tag(group)}/cells/{generation}";

    /// <summary>One cell: value, position and results of one grain's state.</summary>
    public RedisKey Cell(GroupId group, string generation, string cell) => $"{Tag(group)}/cell/{generation}/{cell}";

    /// <summary>The keys of one generation besides its cells, in the order of <c>set_at</c> in <c>group-format.lua</c>.</summary>
    internal RedisKey[] Set(GroupId group, string generation) =>
    [
        Index(group, generation),
        .. ((string[])["changes", "graves", "aging", "records", "batches", "expiry"]).Select(
            name => (RedisKey)$"{Tag(group)}/{name}/{generation}"),
    ];

    private string Tag(GroupId group) => $"{{{ServiceId}:s{group.Value:0000}}}";
}
