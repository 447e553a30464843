using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.Transactions;

namespace ActiveActive.Silo.Views;

/// <inheritdoc cref="IViewedStates"/>
/// <remarks>A store in a group's in-sync set has every acknowledged write (S2), so the end of its log says what to wait for.</remarks>
internal sealed class ViewedStrongStates<T>(
    GrainType grain, int store, string state, IStrongStateCodec codec, IGroupOwnership ownership, IArbiter arbiter, IGrainFactory grains)
    : IViewedStates
{
    private const int MostSettled = 64;

    private readonly TimeSpan _patience = TimeSpan.FromSeconds(2);
    private readonly LogMarks _marks = new();
    private IReadOnlyList<GroupHead> _heads = [];
    private Dictionary<GroupHead, DateTimeOffset> _untrimmedSince = [];
    private DateTimeOffset _now;
    private Dictionary<(int Group, long Place), Undecided> _undecided = [];
    private Dictionary<(int Group, long Place), Undecided> _undecidedBefore = [];

    public ViewSource Source { get; } = new(IsStrong: true, Skipped: 0, $"{grain}/", StateRecord.SuffixOf(state));

    public async Task<string?> BeginAsync(IViewTable table, DateTimeOffset now, CancellationToken cancellationToken)
    {
        (_now, _undecidedBefore, _undecided) = (now, _undecided, []);
        // The sets first: a store that is in one has every earlier write from then on.
        var lives = await ReadSetsAsync(cancellationToken);
        _heads = await table.ReadHeadsAsync(cancellationToken);
        if (lives is null) return "the arbiter does not answer";
        var elsewhere = lives.Where(life => StoreNumbers.Of(life.Life) != store).Select(life => life.Group).ToHashSet();
        _heads = [.. _heads.Where(head => !elsewhere.Contains(head.Group))];
        if (ownership.Groups - elsewhere.Count - _heads.Count(head => lives.Contains((head.Group, head.Life))) is > 0 and var behind)
            return $"the site's store is not in sync for {behind} groups";
        try
        {
            _marks.Add(now, await Task.WhenAll(_heads.Select(WithoutDoubtAsync)).WaitAsync(_patience, cancellationToken));
            return null;
        }
        catch (Exception error) when (error is not (OperationCanceledException or OutOfMemoryException))
        {
            return $"the holder of a group does not answer: {error.Message}";
        }
    }

    public (object? State, bool IsFinal) Read(ChangedState stored) => Read(stored, isInRound: true);

    public object? Peek(ChangedState stored) => Read(stored, isInRound: false).State;

    private (object? State, bool IsFinal) Read(ChangedState stored, bool isInRound)
    {
        var whole = stored.Patches.Count == 0 ? stored.State : BytePatch.Apply(stored.State, stored.Patches);
        var prepared = PreparedState.TryDecode(whole);
        if (prepared is not null && isInRound)
            _undecided[(stored.Group, stored.Version)] = _undecidedBefore.GetValueOrDefault((stored.Group, stored.Version))
                ?? new(Source.KeyIn(stored.Name)!, prepared.Coordinator, prepared.Attempt, _now);
        var bytes = Arbitration.Envelope.Open(prepared?.Before ?? whole).State;
        var isThere = codec is JsonStrongStateCodec or StorageForms ? StorageForms.HasState(bytes.Span) : !bytes.IsEmpty;
        return (isThere ? codec.Decode<T>(bytes) : null, prepared is null);
    }

    public async Task<DateTimeOffset?> EndAsync(CancellationToken cancellationToken)
    {
        _untrimmedSince = _heads.Where(head => head.Shown >= 0 && head.Shown < head.Last)
            .ToDictionary(head => head, head => _untrimmedSince.GetValueOrDefault(head, _now));
        var nudges = _untrimmedSince.Where(log => _now - log.Value > _patience).Select(log => HolderOf(log.Key).NudgeAsync());
        var settling = _undecided.Values.Where(one => _now - one.Since > _patience).Take(MostSettled).Select(SettleAsync);
        // What fails is tried again in the next round.
        await Task.WhenAll([.. settling, .. nudges])
            .WaitAsync(_patience, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _marks.Reach(_heads, _undecided.Keys);
    }

    /// <returns>This site's members of the in-sync sets; null if the arbiter does not say.</returns>
    private async Task<HashSet<(int Group, string Life)>?> ReadSetsAsync(CancellationToken cancellationToken)
    {
        var (listed, lives) = (await arbiter.ListAsync(OwnershipKeys.Groups, cancellationToken), new HashSet<(int, string)>());
        if (!listed.IsAvailable) return null;
        foreach (var entry in listed.Entries)
            if (OwnershipKeys.TryParseGroup(entry.Key, out var group))
                lives.UnionWith(OwnershipRecords.DecodeGroup(entry.Value.Span).InSync.Where(member => member.Site == ownership.Site)
                    .Select(member => (group.Value, member.StoreIncarnation)));
        return lives;
    }

    /// <summary>What a dead holder has left stays in the log of an idle group, and would be waited for for ever.</summary>
    private async Task<GroupHead> WithoutDoubtAsync(GroupHead head) =>
        head.IsLastInDoubt ? head with { Last = await HolderOf(head).ReadCommittedAsync() } : head;

    private IGroupRecordsGrain HolderOf(GroupHead head) =>
        grains.GetGrain<IGroupRecordsGrain>(StrongGroups.KeyIn(GroupRecordsGrain.Type, new(head.Group), ownership.Groups));

    /// <summary>A state whose transaction has died stays prepared until somebody needs it. The view does.</summary>
    private async Task SettleAsync(Undecided one) => await grains.GetGrain<ITransactionParticipant>(GrainId.Create(grain, one.Key))
        .FinishAsync(one.Attempt, state, await grains.Coordinator(one.Coordinator).HasCommittedAsync(one.Attempt));

    private sealed record Undecided(string Key, int Coordinator, Guid Attempt, DateTimeOffset Since);
}
