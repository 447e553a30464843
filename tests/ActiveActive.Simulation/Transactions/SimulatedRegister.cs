using System.Runtime.InteropServices;
using ActiveActive.Arbitration;
using ActiveActive.Transactions;

namespace ActiveActive.Simulation.Transactions;

/// <summary>
/// The product's <see cref="Participant"/> behind the simulated network. Its state lists every value written, which exposes lost and
/// duplicate writes.
/// </summary>
internal sealed class SimulatedRegister : ITransactionParticipant
{
    private readonly TransactionMutant _mutant;

    public SimulatedRegister(TransactionSimulation run, string key)
    {
        (_mutant, Address) = (run.Mutant, new("register", key, "values"));
        Group = new(run, key, [], hold => new Cell(run, key, hold));
    }

    public StateAddress Address { get; }

    public SimulatedGroup<byte[], Cell> Group { get; }

    public static long[] ValuesOf(ReadOnlyMemory<byte> state) => MemoryMarshal.Cast<byte, long>(state.Span).ToArray();

    public async Task<bool> ReleaseAsync(Guid attempt, Enlistment enlistment) =>
        await Group.CallAsync(cell => Task.FromResult(cell.Participant.Release(attempt, cell.Believed(attempt, enlistment))))
        || _mutant == TransactionMutant.ReadsNotChecked;

    public Task<bool> PrepareAsync(Guid attempt, Enlistment enlistment, int coordinator) =>
        Group.CallAsync(cell => cell.Participant.PrepareAsync(attempt, cell.Believed(attempt, enlistment), coordinator));

    public Task FinishAsync(Guid attempt, string state, bool isCommitted) => Group.CallAsync(async cell =>
    {
        var finishing = cell.Participant.FinishAsync(attempt, isCommitted);
        if (_mutant == TransactionMutant.ForgetsEarly) finishing.Ignore();
        else await finishing;
        return true;
    });

    /// <summary>What the product's cell and facet do around a participant.</summary>
    public sealed class Cell : IParticipantCell
    {
        private readonly TransactionSimulation _run;
        private readonly SimulatedGroup<byte[], Cell>.Hold _hold;
        private readonly Dictionary<Guid, LockHolder> _lastLocks = [];
        private Task _last = Task.CompletedTask;

        public Cell(TransactionSimulation run, string name, SimulatedGroup<byte[], Cell>.Hold hold)
        {
            var found = PreparedState.TryDecode(hold.Found);
            (_run, _hold, Name, Committed) = (run, hold, name, found?.Before ?? hold.Found);
            Participant = new(this, run.ParticipantContext, found, isBeingWritten: false);
        }

        public Participant Participant { get; }

        public string Name { get; }

        public ReadOnlyMemory<byte> Committed { get; private set; }

        public bool IsServed => _hold.HasLease || _run.Mutant == TransactionMutant.NoLease;

        public CancellationToken OwnershipLost => _hold.Lost;

        public ActiveActiveException Refusal() => new OwnerUnreachableException($"{Name} is not served here.");

        public void Adopt(ReadOnlyMemory<byte> state) => Committed = state;

        public Task StoreAsync(PreparedState prepared) =>
            _run.Mutant == TransactionMutant.PreparedNotStored ? Task.CompletedTask : _hold.WriteAsync(prepared.Encode());

        public Task RewriteAsync() => WriteAsync(null);

        public Enlistment Believed(Guid attempt, Enlistment told) =>
            _run.Mutant == TransactionMutant.LockNotCompared && _lastLocks.TryGetValue(attempt, out var own)
                ? told with { Grant = own.Grant, Accesses = own.Accesses } : told;

        /// <summary>A read, or a write, within a transaction.</summary>
        public async Task<(long Grant, long? Before)> AccessAsync(Guid attempt, long priority, long? value)
        {
            if (!IsServed) throw Refusal();
            if (_run.Mutant == TransactionMutant.NobodyWounds) priority = _run.Time.GetUtcNow().UtcTicks;
            var holder = _lastLocks[attempt] = await Participant.LockAsync(
                attempt, priority, value is null ? LockMode.Shared : LockMode.Exclusive);
            var state = Participant.Read(holder);
            if (value is { } written) holder.Draft = With(state, written);
            return (holder.Grant, LastOf(state));
        }

        /// <summary>An ordinary read.</summary>
        public async Task<long?> ReadAsync()
        {
            while (Participant.IsInDoubt && _run.Mutant != TransactionMutant.ReadPastPrepared) await Participant.WhenCertainAsync();
            return _hold.HasLease ? LastOf(Committed) : throw Refusal();
        }

        /// <summary>An ordinary write, which takes effect once as if it had an operation id.</summary>
        /// <returns>The value before it.</returns>
        public Task<long?> WriteAsync(long? value)
        {
            var running = WriteAsync(_last, value);
            _last = running;
            return running;
        }

        private static byte[] With(ReadOnlyMemory<byte> state, long value) => [.. state.Span, .. BitConverter.GetBytes(value)];

        private static long? LastOf(ReadOnlyMemory<byte> state) => state.IsEmpty ? null : BitConverter.ToInt64(state.Span[^sizeof(long)..]);

        private async Task<long?> WriteAsync(Task before, long? value)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            var isStored = false;
            try
            {
                if (value is null || _run.Mutant != TransactionMutant.WritePastLock) await Participant.BeginWriteAsync();
                if (!_hold.HasLease) throw Refusal();
                var state = Committed;
                if (value is { } repeated && Array.IndexOf(ValuesOf(state), repeated) is >= 0 and var place)
                    return LastOf(state[..(place * sizeof(long))]);
                if (value is null && !Participant.IsStoredAsPrepared) return null;
                var next = value is { } written ? With(state, written) : state.ToArray();
                await _hold.WriteAsync(next);
                (Committed, isStored) = (next, true);
                return LastOf(state);
            }
            finally
            {
                Participant.EndWrite(isStored);
            }
        }
    }
}
