using System.Globalization;
using System.Text.Json.Nodes;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Pacing;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// With everything at rest, has the activation of some grains fail in one site, and writes to them and to others in the other site: what is
/// written for the others has to arrive meanwhile. What it writes is part of the history, so that the checks see whether anything of the
/// unfit ones is missing once they are well again.
/// </summary>
internal sealed class UnfitGrains(
    ControlClient control, IReadOnlyDictionary<string, TestCaller> callers, ReplicatedRecorder recorder, string prefix, TimeProvider time)
{
    private const int Unfit = 8;
    private const int Others = 48;
    private const int AtOnce = 8;

    /// <summary>
    /// Some hundred times what it takes on a machine at rest. Longer would not do: once a minute the sites compare what they hold, and carry
    /// over what was held up.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Does it.</summary>
    /// <param name="seed">Chooses the site, and whether activations fail or do not end.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    /// <returns>What did not arrive in time; null when everything did.</returns>
    public async Task<string?> RunAsync(int seed, CancellationToken cancellationToken)
    {
        string[] sites = [.. callers.Keys.Order(StringComparer.Ordinal)];
        var (hurt, writer) = seed % 2 == 0 ? (sites[0], sites[1]) : (sites[1], sites[0]);
        var kind = seed / 2 % 2 == 0 ? FaultKinds.Abort : FaultKinds.Hold;
        var order = new FaultRequest { Kind = kind, Target = $"site:{hurt}", DurationSeconds = 10 * Patience.TotalSeconds };
        try
        {
            // A silo that was told to stop in the last moment of the run may still be on its way out and back.
            var began = time.GetTimestamp();
            while (await control.InjectAsync(order, cancellationToken) is { } refused)
            {
                if (time.GetElapsedTime(began) > Patience) return $"{kind} site:{hurt} could not be made: {refused}";
                await control.HealAsync(cancellationToken);
                await Task.Delay(Pause, time, cancellationToken);
            }

            await Keys("u", Unfit, DrillFaultKinds.UnfitKeys)
                .ForAllAsync(AtOnce, (key, cancel) => AddAsync(writer, key, cancel), cancellationToken);
            var others = Keys("o", Others, "");
            await others.ForAllAsync(AtOnce, (key, cancel) => AddAsync(writer, key, cancel), cancellationToken);
            return await UntilShownAsync(hurt, others, kind, cancellationToken);
        }
        finally
        {
            await control.HealAsync(cancellationToken);
        }
    }

    private string[] Keys(string name, int count, string end) =>
        [.. Enumerable.Range(0, count).Select(n => string.Create(CultureInfo.InvariantCulture, $"{prefix}{name}{n}{end}"))];

    /// <summary>Adds one, under one id until it is acknowledged.</summary>
    private async Task AddAsync(string site, string key, CancellationToken cancellationToken)
    {
        var intent = Intent(site, key, ReplicatedAction.AddNumber) with { Delta = 1, Operation = $"{key}-add" };
        while ((await recorder.RecordAsync(intent, async operation => ReplicatedClient.ToldBy(
                   await callers[site].SendAsync(
                       HttpMethod.Post, ReplicatedClient.CounterPath(key), new JsonObject { ["delta"] = 1 }, operation.Operation, site,
                       cancellationToken),
                   operation))).Outcome != RecordedOutcome.Applied)
            await Task.Delay(Pause, time, cancellationToken);
    }

    private async Task<string?> UntilShownAsync(string site, string[] keys, string kind, CancellationToken cancellationToken)
    {
        var missing = keys;
        await new Polling(time, Patience, Pause).UntilAsync(async () =>
        {
            var shown = await Task.WhenAll(missing.Select(IsShownAsync));
            return missing = [.. missing.Where((_, i) => !shown[i])];
        }, left => left.Length == 0, cancellationToken);
        return missing.Length == 0 ? null
            : $"{missing.Length} of {keys.Length} counters written elsewhere had not arrived at site {site} after "
                + $"{Patience.TotalSeconds:0} s ({kind} of {Unfit} others stood), {missing[0]} among them.";

        async Task<bool> IsShownAsync(string key)
        {
            var answer = await callers[site].SendAsync(GatewayCall.Get(ReplicatedClient.CounterPath(key), site), cancellationToken);
            return answer.IsSuccess && answer.Site == site && ReplicatedClient.NumberOf(answer) == 1;
        }
    }

    private static ReplicatedOperation Intent(string site, string key, ReplicatedAction action) => new()
    {
        Client = $"unfit-{site}", Site = site, Key = key, Action = action, Outcome = RecordedOutcome.Unknown, InvokedAt = 0, ReturnedAt = 0,
    };
}
