using ActiveActive.Drills.Nemesis;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>
/// Has an operator's client run its program for a fault. Requests and answers pass through the drill's record, so the client may talk to
/// any gateway, and one that takes the drill over finds them.
/// </summary>
internal sealed class ClientFaults(DrillBoard board, TimeProvider time)
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250);

    /// <summary>A waiting client looks every second, but the arbiter may be electing a leader.</summary>
    private static readonly TimeSpan Unattended = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Longest = FaultProgram.Patience + (2 * Unattended);

    /// <summary>Asks, and waits for the answer.</summary>
    /// <exception cref="ActiveActiveException">The program has failed, or no client has answered; the request stays open.</exception>
    public async Task AskAsync(string verb, DrillFault fault, CancellationToken stop)
    {
        var (wanted, words) = (new FaultAsk(Guid.NewGuid().ToString("N"), verb, fault), $"'{verb} {fault.Kind} {fault.Target}'");
        var asks = (await board.ChangeAsync(state => state.Asking(wanted), stop)).Asks;
        var id = asks.First(ask => ask.Fault == fault).Id;
        for (long began = time.GetTimestamp(), attended = began; ; asks = await LookAsync(stop) ?? asks)
        {
            var own = asks.FirstOrDefault(ask => ask.Id == id) ?? throw new OutcomeUnknownException($"the request {words} was withdrawn.");
            if (own.Failure is { } failure) throw new ConflictException(failure);
            if (own.IsDone) return;
            // A client runs one program at a time.
            if (asks.Any(ask => ask is { TakenBy: not null, IsDone: false })) attended = time.GetTimestamp();
            if (time.GetElapsedTime(attended) > Unattended || time.GetElapsedTime(began) > Longest)
                throw new OutcomeUnknownException(
                    $"no client has carried out {words}"
                    + (verb == FaultProgram.End ? ": run 'activeactive drill watch --fault-command PROGRAM'." : "."));
        }
    }

    private async Task<IReadOnlyList<FaultAsk>?> LookAsync(CancellationToken stop)
    {
        await Task.Delay(Look, time, stop);
        try
        {
            return (await board.ReadAsync(stop)).State.Asks;
        }
        catch (ArbiterUnreachableException)
        {
            return null; // the fault may be why
        }
    }
}
