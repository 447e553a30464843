using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Leaves a trace of a store's progress at the arbiter, so that an older copy is recognized even after every silo has restarted (S2).
/// A copy lacks its last writes, so a probe stands for all writes before it. An idle store costs the arbiter nothing. Thread-safe.
/// </summary>
internal sealed class StoreWitness(StrongStoreAdmission admission)
{
    /// <summary>Probes from one record to the next: two seconds by default.</summary>
    private const int Every = 4;

    private readonly Lock _gate = new();
    private Task _recording = Task.CompletedTask;
    private int _probes;
    private long _writes;
    private long _recorded;

    /// <summary>Writes so far. Read before a probe is sent, it says which writes that probe stands for.</summary>
    public long Writes => Interlocked.Read(ref _writes);

    /// <summary>The store has acknowledged a change of state.</summary>
    public void OnWritten() => Interlocked.Increment(ref _writes);

    /// <summary>Records a probe if that is due, in the background: a silent arbiter must not make the store look silent.</summary>
    public void OnProbed(string life, AcknowledgedProbe probe, long writes)
    {
        lock (_gate)
        {
            _probes = Math.Min(_probes + 1, Every);
            if (_probes < Every || !_recording.IsCompleted || writes <= Interlocked.Read(ref _recorded)) return;
            _probes = 0;
            _recording = RecordAsync(life, probe, writes, CancellationToken.None);
            _recording.Ignore();
        }
    }

    /// <summary>Waits for the record in flight, and says whether there are writes that no record stands for.</summary>
    public async Task<bool> IsBehindAsync(CancellationToken cancellationToken)
    {
        Task recording;
        lock (_gate) recording = _recording;
        await recording.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return Writes > Interlocked.Read(ref _recorded);
    }

    /// <summary>Records a probe now. If that fails, a later one is recorded.</summary>
    public async Task RecordAsync(string life, AcknowledgedProbe probe, long writes, CancellationToken cancellationToken)
    {
        if (await admission.RecordAsync(life, probe, cancellationToken).ConfigureAwait(false)) Interlocked.Exchange(ref _recorded, writes);
    }
}
