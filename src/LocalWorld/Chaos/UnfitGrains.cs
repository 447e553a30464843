using System.Globalization;
using ActiveActive.Drills.Histories;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Pacing;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// With the system at rest, makes some grains fail to activate in one site, then writes to them and to healthy grains in the other site:
/// the healthy grains' writes must arrive meanwhile. All writes go into the history, so the checks see whether the failing grains lack
/// anything after recovery.
/// </summary>
internal sealed class UnfitGrains(
    ControlClient control, IReadOnlyDictionary<string, TestCaller> callers, ReplicatedRecorder recorder, string prefix, TimeProvider time)
{
    private const int Unfit = 8;
    private const int Others = 48;
    private const int AtOnce = 8;

    /// <summary>
    /// Several hundred times what an idle machine needs. It cannot be longer: once a minute the sites compare their state and repair what
    /// was held up.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>Does it.</summary>
    /// <param name="seed">Chooses the site, and whether activations fail or hang.</param>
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
            // A silo told to stop at the very end of the run may still be restarting.
            var refused = await new Polling(time, Patience, Pause).WhileAsync(async () =>
            {
                var why = await control.InjectAsync(order, cancellationToken);
                if (why is not null) await control.HealAsync(cancellationToken);
                return why;
            }, cancellationToken);
            if (refused is not null) return $"{kind} site:{hurt} could not be made: {refused}";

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

    /// <summary>Adds one, retrying under the same id until acknowledged.</summary>
    private async Task AddAsync(string site, string key, CancellationToken cancellationToken)
    {
        var intent = new ReplicatedOperation
        {
            Client = $"unfit-{site}", Site = site, Key = key, Action = ReplicatedAction.AddNumber, Delta = 1, Operation = $"{key}-add",
            Outcome = RecordedOutcome.Unknown, InvokedAt = 0, ReturnedAt = 0,
        };
        var call = GatewayCall.Write(HttpMethod.Post, ReplicatedClient.CounterPath(key), new() { ["delta"] = 1 }, intent.Operation)
            .At(site);
        await new Polling(time, Pause).UntilAsync(
            () => recorder.RecordAsync(intent, AttemptAsync), told => told.Outcome == RecordedOutcome.Applied, cancellationToken);

        async Task<ReplicatedOperation> AttemptAsync(ReplicatedOperation operation) =>
            ReplicatedClient.ToldBy(await callers[site].SendAsync(call, cancellationToken), operation);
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
}
