using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Runs;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>Shop customers who send each other store credit. They have so little that it is often insufficient.</summary>
/// <param name="prefix">Prefix of its customer and transfer names; must be new to the world.</param>
/// <remarks>Once it is open, thread-safe.</remarks>
internal sealed class CreditBank(string prefix)
{
    private const string Transfers = "/shop/credit/transfers";
    private const int Customers = 4;
    private const int OpeningCents = 1000;
    private const int MostCents = 400;
    private const int MostAttempts = 3;
    private const int AtOnce = 8;

    private readonly string[] _customers = [.. Enumerable.Range(0, Customers).Select(n => $"{prefix}{n}")];
    private readonly Dictionary<string, Balance> _opening = [];
    private readonly ConcurrentDictionary<string, RecordedTransfer> _transfers = new();
    private readonly ConcurrentQueue<RecordedAudit> _audits = new();
    private int _count;

    /// <summary>What the clients observed.</summary>
    public RecordedLedger Ledger => new("store credit", _opening, [.. _transfers.Values.OrderBy(t => t.InvokedAt)], [.. _audits]);

    /// <summary>Gives each customer credit, which also shows whether the shop supports it.</summary>
    /// <returns>The last answer.</returns>
    public async Task<GatewayReply> OpenAsync(Attempts attempts, TimeSpan within, CancellationToken abort)
    {
        GatewayReply? answer = null;
        foreach (var customer in _customers)
        {
            var call = GatewayCall.Write(
                HttpMethod.Put, PathOf(customer), new JsonObject { ["cents"] = OpeningCents }, $"{customer}-opens");
            if (!(answer = await attempts.WhereServedAsync(call, within, abort)).IsSuccess) break;
            _opening[customer] = BalanceOf(answer.Body!);
        }

        return answer!;
    }

    /// <summary>Runs one client until stopped; the call in flight completes.</summary>
    public async Task RunAsync(string client, Attempts attempts, CancellationToken stop, CancellationToken abort)
    {
        while (!stop.IsCancellationRequested)
        {
            var random = attempts.Pace.Random;
            var went = await (random.Next(4) == 0
                ? ReadAsync(client, [_customers[random.Next(Customers)]], attempts, abort) : TransferAsync(attempts, stop, abort));
            // Half the pace of other clients: a transaction is the work of several calls.
            await attempts.Pace.WaitAsync(went, stop);
            await attempts.Pace.WaitAsync(true, stop);
        }
    }

    /// <summary>Looks up every transfer by id, whatever response its client got.</summary>
    /// <param name="newAttempts">Returns the caller for a number.</param>
    /// <param name="within">How long to wait for a response. After a timeout, the remaining lookups are tried once.</param>
    /// <param name="abort">Ends the run.</param>
    public Task SettleAsync(Func<int, Attempts> newAttempts, TimeSpan within, CancellationToken abort)
    {
        var waiting = new ConcurrentQueue<RecordedTransfer>(_transfers.Values);
        return Task.WhenAll(Enumerable.Range(0, AtOnce).Select(newAttempts).Select(async attempts =>
        {
            for (var patience = within; waiting.TryDequeue(out var transfer);)
                if (!await attempts.UntilAsync(() => FindAsync(transfer, attempts), patience, abort)) patience = TimeSpan.Zero;
        }));

        async Task<bool> FindAsync(RecordedTransfer transfer, Attempts attempts)
        {
            var found = await AskAsync(transfer.Id, attempts, abort);
            _transfers[transfer.Id] = transfer with { Found = found };
            return found.Outcome != RecordedOutcome.Unknown;
        }
    }

    /// <summary>Reads all customers once every transfer is settled: nothing changes any more, so the reads form one audit.</summary>
    public Task CloseAsync(string site, Attempts attempts, TimeSpan within, CancellationToken abort) =>
        attempts.UntilAsync(() => ReadAsync(RecordedRun.FinalReader(site), _customers, attempts, abort), within, abort);

    private static string PathOf(string customer) => $"/shop/credit/{customer}";

    private static Balance BalanceOf(JsonNode credit) => new((long)credit["cents"]!, (long)credit["version"]!);

    private static TransferAnswer AnswerOf(RecordedOutcome outcome, JsonNode? body, long at) =>
        body is null ? new(outcome, at) : new(outcome, at, BalanceOf(body["fromCredit"]!), BalanceOf(body["toCredit"]!));

    private static async Task<TransferAnswer> AskAsync(string id, Attempts attempts, CancellationToken abort)
    {
        var answer = await attempts.OnceAsync(GatewayCall.Get($"{Transfers}/{id}"), abort);
        return answer.IsSuccess ? AnswerOf(RecordedOutcome.Applied, answer.Body, attempts.Now)
            : new(answer.Status == 404 ? RecordedOutcome.NotApplied : RecordedOutcome.Unknown, attempts.Now);
    }

    private async Task<bool> ReadAsync(string client, string[] customers, Attempts attempts, CancellationToken abort)
    {
        var (invokedAt, balances) = (attempts.Now, new Dictionary<string, Balance>());
        foreach (var customer in customers)
        {
            var answer = await attempts.OnceAsync(GatewayCall.Get(PathOf(customer)), abort);
            // "Never touched" is an answer, and a wrong one.
            if (!answer.IsSuccess && answer.Status != 404) return false;
            balances[customer] = answer.IsSuccess ? BalanceOf(answer.Body!) : new Balance(0, 0);
        }

        _audits.Enqueue(new RecordedAudit(client, balances, invokedAt, attempts.Now));
        return true;
    }

    private async Task<bool> TransferAsync(Attempts attempts, CancellationToken stop, CancellationToken abort)
    {
        var random = attempts.Pace.Random;
        var (id, cents, first) = ($"{prefix}t{Interlocked.Increment(ref _count)}", random.Next(1, MostCents), random.Next(Customers));
        var (from, to) = (_customers[first], _customers[(first + random.Next(1, Customers)) % Customers]);
        var call = new GatewayCall
        {
            Method = HttpMethod.Post, Path = Transfers,
            Body = new JsonObject { ["transferId"] = id, ["from"] = from, ["to"] = to, ["cents"] = cents },
        };
        var invokedAt = attempts.Now;
        // Half of the in-doubt transfers are retried; the rest are looked up at once, while their attempt may be in flight.
        var reply = await attempts.WhileInDoubtAsync(call, random.Next(2) == 0 ? 1 : MostAttempts, stop, abort);
        var told = AnswerOf(reply.Outcome, reply.IsSuccess ? reply.Body : null, attempts.Now);
        // A lookup aborts the attempts that have started. One may still be queued at a paused gateway or silo.
        if (told.Outcome == RecordedOutcome.Unknown && await AskAsync(id, attempts, abort) is { Outcome: RecordedOutcome.Applied } found)
            told = found;
        _transfers[id] = new RecordedTransfer(id, from, to, cents, invokedAt, told);
        // Retry as if the response was lost: the balances show whether it counts twice.
        if (told.Outcome == RecordedOutcome.Applied && random.Next(10) == 0) await attempts.OnceAsync(call, abort);
        return told.Outcome == RecordedOutcome.Applied;
    }
}
