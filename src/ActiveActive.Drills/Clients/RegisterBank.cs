using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Registers as accounts, which begin absent and may go below zero. Clients move amounts between them, and read all of them at once.
/// </summary>
/// <param name="prefix">What the names of its accounts and operations begin with: new to the installation.</param>
/// <remarks>Safe for concurrent use.</remarks>
internal sealed class RegisterBank(string prefix)
{
    private const int Accounts = 4;

    /// <summary>Amounts differ widely, so that transfers of unknown outcome hardly explain another one that is lost or doubled.</summary>
    private const int MostAmount = 1_000_000;

    /// <summary>Nothing but a repeat tells what became of a transfer, so there are enough to outlast most faults.</summary>
    private const int MostAttempts = 20;

    private readonly string[] _accounts = [.. Enumerable.Range(0, Accounts).Select(n => $"{prefix}{n}")];
    private readonly ConcurrentQueue<RecordedTransfer> _transfers = new();
    private readonly ConcurrentQueue<RecordedAudit> _audits = new();
    private int _count;

    /// <summary>What the clients were told.</summary>
    public RecordedLedger Ledger => new("registers", _accounts.ToDictionary(a => a, _ => new Balance(0)), [.. _transfers], [.. _audits])
    {
        MayOverdraw = true,
    };

    /// <summary>Finds out whether transactions are served: gateways and silos of an earlier release have none.</summary>
    /// <returns>The last answer.</returns>
    public Task<TestAnswer> OpenAsync(Attempts attempts, TimeSpan within, CancellationToken abort) =>
        attempts.WhereServedAsync(TransactionClient.Reading(_accounts), within, abort);

    /// <summary>Lets one client work until it is stopped; the call under way is finished.</summary>
    public async Task RunAsync(string client, Attempts attempts, CancellationToken stop, CancellationToken abort)
    {
        while (!stop.IsCancellationRequested)
        {
            var went = await (attempts.Pace.Random.Next(4) == 0
                ? AuditAsync(client, attempts, abort) : TransferAsync(attempts, stop, abort));
            // Half the pace of other clients: a transaction is the work of several calls.
            await attempts.Pace.WaitAsync(went, stop);
            await attempts.Pace.WaitAsync(true, stop);
        }
    }

    /// <summary>Reads all accounts when everything is at rest, until there is an answer or the time is over.</summary>
    public Task CloseAsync(string site, Attempts attempts, TimeSpan within, CancellationToken abort) =>
        attempts.UntilAsync(() => AuditAsync(RecordedRun.FinalReader(site), attempts, abort), within, abort);

    private async Task<bool> AuditAsync(string client, Attempts attempts, CancellationToken abort)
    {
        var invokedAt = attempts.Now;
        var answer = await attempts.OnceAsync(TransactionClient.Reading(_accounts), abort);
        if (!answer.IsSuccess) return false;
        var balances = _accounts.ToDictionary(account => account, account => new Balance((long?)answer.Body!["values"]![account] ?? 0));
        _audits.Enqueue(new RecordedAudit(client, balances, invokedAt, attempts.Now));
        return true;
    }

    private async Task<bool> TransferAsync(Attempts attempts, CancellationToken stop, CancellationToken abort)
    {
        var random = attempts.Pace.Random;
        var (id, amount) = ($"{prefix}t{Interlocked.Increment(ref _count)}", random.Next(1, MostAmount));
        var first = random.Next(Accounts);
        var (from, to) = (_accounts[first], _accounts[(first + random.Next(1, Accounts)) % Accounts]);
        var call = GatewayCall.Write(
            HttpMethod.Post, TransactionClient.Path, new JsonObject { ["adds"] = new JsonObject { [from] = -amount, [to] = amount } }, id);
        var invokedAt = attempts.Now;
        var told = await attempts.WhileInDoubtAsync(call, MostAttempts, stop, abort);
        _transfers.Enqueue(new RecordedTransfer(id, from, to, amount, invokedAt, new TransferAnswer(told.Outcome, attempts.Now)));
        // As if the answer had been lost: the audits show whether it counts again.
        if (told.Outcome == RecordedOutcome.Applied && random.Next(10) == 0) await attempts.OnceAsync(call, abort);
        return told.Outcome == RecordedOutcome.Applied;
    }
}
