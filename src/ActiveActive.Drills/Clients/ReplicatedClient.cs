using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Clients;

/// <summary>
/// Makes sequential calls on replicated sets and counters, and records each attempt separately. A write is retried only at the site that
/// may have accepted an earlier attempt. Most elements are unique in the run, so each one's fate is certain; some are shared by all
/// clients, so additions and removals from both sites collide.
/// </summary>
/// <param name="name">Its name, unique in the run.</param>
/// <param name="caller">Makes its calls.</param>
/// <param name="recorder">Records every attempt.</param>
/// <param name="turns">One is held per write or read, across all its attempts: taking them all pauses the site's clients.</param>
/// <param name="sets">Keys of sets.</param>
/// <param name="counters">Keys of counters.</param>
/// <param name="pace">Its speed and randomness.</param>
/// <param name="staysHome">Whether it pins every write to its own site, however long that is down, so it can retry an unanswered one.
/// Otherwise any site may take the first attempt, and it repeats only answered writes.</param>
internal sealed class ReplicatedClient(
    string name, TestCaller caller, ReplicatedRecorder recorder, SemaphoreSlim turns, KeyWindow sets, KeyWindow counters, Pace pace,
    bool staysHome)
{
    private const int MostAttempts = 3;
    private const int Shared = 6;
    private readonly Dictionary<string, IReadOnlyList<string>> _seen = [];
    private int _count;

    /// <summary>Runs until stopped; the call in flight completes.</summary>
    public async Task RunAsync(CancellationToken stop, CancellationToken abort)
    {
        while (!stop.IsCancellationRequested)
        {
            ReplicatedOperation told;
            await turns.WaitAsync(abort);
            try
            {
                told = await AttemptAsync(Draw(), stop, abort);
            }
            finally
            {
                turns.Release();
            }

            if (told is { Action: ReplicatedAction.ReadSet, Outcome: RecordedOutcome.Applied, Items.Count: > 0 })
                _seen[told.Key] = told.Items;
        }
    }

    private async Task<ReplicatedOperation> AttemptAsync(ReplicatedOperation intent, CancellationToken stop, CancellationToken abort)
    {
        string? session = null;
        for (var attempt = 1; ; attempt++)
        {
            var told = await recorder.RecordAsync(intent, async operation =>
            {
                var answer = await CallAsync(operation, session, abort);
                session = answer.Session;
                return ToldBy(answer, operation);
            });
            await pace.WaitAsync(told.Outcome == RecordedOutcome.Applied, stop);
            if (told.Outcome != RecordedOutcome.Unknown || intent.Operation is null || attempt == MostAttempts
                || stop.IsCancellationRequested || !(staysHome || session is not null)) return told;
            intent = intent with { Site = told.Site, AnySite = false };
        }
    }

    /// <summary>Path of a set.</summary>
    public static string SetPath(string key) => $"/test/replicated/set/{key}";

    /// <summary>Path of a counter.</summary>
    public static string CounterPath(string key) => $"/test/replicated/counter/{key}";

    private ReplicatedOperation Draw()
    {
        var random = pace.Random;
        var roll = random.Next(100);
        var set = sets.Next(random, pace.Elapsed);
        var blank = new ReplicatedOperation
        {
            Client = name, Site = caller.Home, Key = set, Action = ReplicatedAction.ReadSet, Outcome = RecordedOutcome.Unknown,
            InvokedAt = 0, ReturnedAt = 0, AnySite = !staysHome,
        };
        if (roll < 18) return blank;
        if (roll < 25) return blank with { Key = counters.Next(random, pace.Elapsed), Action = ReplicatedAction.ReadNumber };
        var operation = $"{name}-{++_count}";
        if (roll < 50)
            return blank with
            {
                Key = counters.Next(random, pace.Elapsed),
                Action = ReplicatedAction.AddNumber,
                Delta = random.Next(1, 10) * (random.Next(3) == 0 ? -1 : 1),
                Operation = operation
            };
        if (roll < 67 && _seen.TryGetValue(set, out var items))
            return blank with { Action = ReplicatedAction.RemoveItem, Item = items[random.Next(items.Count)], Operation = operation };
        return blank with
        {
            Action = ReplicatedAction.AddItem,
            Item = random.Next(10) < 7 ? operation : $"shared-{random.Next(Shared)}",
            Operation = operation
        };
    }

    private Task<GatewayReply> CallAsync(ReplicatedOperation intent, string? session, CancellationToken abort)
    {
        var (method, path, body) = intent.Action switch
        {
            ReplicatedAction.ReadSet or ReplicatedAction.ReadNumber => (HttpMethod.Get, PathOf(intent), null),
            ReplicatedAction.AddNumber => (HttpMethod.Post, CounterPath(intent.Key), new JsonObject { ["delta"] = intent.Delta }),
            ReplicatedAction.AddItem => (HttpMethod.Post, SetPath(intent.Key), new JsonObject { ["add"] = intent.Item }),
            _ => (HttpMethod.Post, SetPath(intent.Key), new JsonObject { ["remove"] = intent.Item }),
        };
        var call = new GatewayCall { Method = method, Path = path, Body = body, IdempotencyKey = intent.Operation, Session = session };
        return caller.SendAsync(call.At(staysHome || intent.IsRead ? intent.Site : null), abort);
    }

    /// <summary>Path of an operation's target.</summary>
    public static string PathOf(ReplicatedOperation operation) =>
        operation.Action is ReplicatedAction.AddNumber or ReplicatedAction.ReadNumber ? CounterPath(operation.Key) : SetPath(operation.Key);

    /// <summary>An operation with the response it got.</summary>
    public static ReplicatedOperation ToldBy(GatewayReply answer, ReplicatedOperation intent)
    {
        if (!answer.IsSuccess)
            return intent with
            {
                Outcome = intent.IsRead ? RecordedOutcome.Unknown : answer.Outcome,
                Site = answer.Site.Length > 0 ? answer.Site : intent.Site
            };
        return intent with
        {
            Outcome = RecordedOutcome.Applied,
            Site = answer.Site,
            Items = intent.Action == ReplicatedAction.ReadSet ? ItemsOf(answer) : null,
            Number = intent.Action == ReplicatedAction.ReadNumber ? NumberOf(answer) : null,
            Version = VersionOf(answer),
        };
    }

    /// <summary>The set's elements in a response.</summary>
    public static IReadOnlyList<string> ItemsOf(GatewayReply answer) => [.. answer.Body!["items"]!.AsArray().Select(i => (string)i!)];

    /// <summary>The counter's value in a response.</summary>
    public static long NumberOf(GatewayReply answer) => (long)answer.Body!["value"]!;

    /// <summary>The set's or counter's version in a response.</summary>
    public static long VersionOf(GatewayReply answer) => (long)answer.Body!["version"]!;
}
