using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Uses registers as accounts, which start absent and may go negative. Clients transfer amounts between them and read all of them at once.
/// </summary>
/// <param name="prefix">Prefix of its account and operation names; must be new to the installation.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class RegisterBank(string prefix)
{
    private const int Accounts = 4;

    /// <summary>Amounts vary widely, so transfers of unknown outcome are unlikely to mask a lost or duplicated one.</summary>
    private const int MostAmount = 1_000_000;

    /// <summary>Only a retry reveals a transfer's outcome, so allow enough to outlast most faults.</summary>
    private const int MostAttempts = 20;

    private readonly string[] _accounts = [.. Enumerable.Range(0, Accounts).Select(n => $"{prefix}{n}")];
    private readonly ConcurrentQueue<RecordedTransfer> _transfers = new();
    private readonly ConcurrentQueue<RecordedAudit> _audits = new();
    private int _count;

    /// <summary>Keys of its registers.</summary>
    public IReadOnlyList<string> Keys => _accounts;

    /// <summary>What the clients observed.</summary>
    public RecordedLedger Ledger => new("registers", _accounts.ToDictionary(a => a, _ => new Balance(0)), [.. _transfers], [.. _audits])
    {
        MayOverdraw = true,
    };

    /// <summary>Checks whether transactions are supported: gateways and silos of an earlier release lack them.</summary>
    /// <returns>The last answer.</returns>
    public Task<GatewayReply> OpenAsync(Attempts attempts, TimeSpan within, CancellationToken abort) =>
        attempts.WhereServedAsync(TransactionClient.Reading(_accounts), within, abort);

    /// <summary>Runs one client until stopped; the call in flight completes.</summary>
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

    /// <summary>Reads all accounts once the system is at rest, retrying until it succeeds or times out.</summary>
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
        // Retry as if the response was lost: the audits show whether it counts twice.
        if (told.Outcome == RecordedOutcome.Applied && random.Next(10) == 0) await attempts.OnceAsync(call, abort);
        return told.Outcome == RecordedOutcome.Applied;
    }
}
