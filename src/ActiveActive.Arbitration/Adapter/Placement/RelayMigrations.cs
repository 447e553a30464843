using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Sends this silo's relays to their holders, unless Orleans' queue of migrations is stuck. Thread-safe.</summary>
/// <remarks>
/// Orleans sends a silo one batch at a time, and waits until all its grains are active there. So a grain whose <c>OnActivateAsync</c> calls
/// one that is migrating behind it would wait until its timeout, and all later ones with it.
/// </remarks>
internal sealed class RelayMigrations(ISiloContext engine)
{
    private readonly Lock _gate = new();
    private MonotonicTime? _stuckUntil;

    /// <returns>False if the relay has to end instead.</returns>
    public bool TryBegin(IGrainContext relay)
    {
        lock (_gate)
            if (engine.Now < _stuckUntil) return false;

        // If the holder dies meanwhile, calls waiting for the migration must not hang.
        var patience = new CancellationTokenSource(engine.Options.ServingWait);
        relay.Migrate([], patience.Token);
        NoteEndAsync(relay, patience).Ignore();
        return true;
    }

    private async Task NoteEndAsync(IGrainContext relay, CancellationTokenSource patience)
    {
        using (patience)
        {
            await relay.Deactivated.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!patience.IsCancellationRequested) return;
            lock (_gate) _stuckUntil = engine.Now + engine.Options.ServingWait;
        }
    }
}
