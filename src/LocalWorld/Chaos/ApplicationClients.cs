using ActiveActive.Client.Admin;
using ActiveActive.Drills.Runs;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>
/// Clients of another application in the world's silos, whose routes mirror the gateways' test endpoints. They call their site's silos,
/// suffer the same faults as the shop's clients, and leave their own record, which is checked against the same guarantees.
/// </summary>
/// <param name="http">The connections.</param>
/// <param name="silos">The silos of the world.</param>
/// <param name="path">The application's path under each silo's address.</param>
/// <param name="options">Run options.</param>
/// <param name="time">The clock.</param>
internal sealed class ApplicationClients(
    HttpClient http, IReadOnlyList<WorldProcess> silos, string path, ChaosOptions options, TimeProvider time)
{
    private readonly Workload _load = new($"{options.KeyPrefix}p", registers: 4, sets: 3, counters: 2, options.Length, time);
    private readonly Dictionary<string, TestCaller> _callers = silos.GroupBy(silo => silo.Site).ToDictionary(
        site => site.Key, site => new TestCaller(http, [.. site.Select(silo => silo.OperationsUrl + path)], site.Key, time));

    /// <summary>Two for each site.</summary>
    public int Count => 2 * _callers.Count;

    /// <summary>Begins.</summary>
    /// <param name="turns">As <see cref="ReplicatedClient"/> takes them.</param>
    /// <param name="stop">Stops the clients; calls in flight complete.</param>
    /// <param name="abort">Ends the run.</param>
    public IEnumerable<Task> Start(IReadOnlyDictionary<string, SemaphoreSlim> turns, CancellationToken stop, CancellationToken abort) =>
        _callers.SelectMany((at, index) => _load.StartPair(
            kind => $"{at.Key}-p{kind}", at.Value, unchecked((options.Seed * 1000) + 900 + index), turns[at.Key], staysHome: true, stop,
            abort));

    /// <summary>Reads the final state once the system is at rest.</summary>
    /// <param name="run">The shop's record: the circumstances and the faults are the same.</param>
    /// <param name="admin">Fetches the stores' digests.</param>
    /// <param name="cancellationToken">Ends the run.</param>
    public async Task<RecordedRun> SettleAsync(RecordedRun run, AdminClient admin, CancellationToken cancellationToken)
    {
        var own = await new FinalReader(admin, _callers, [], TimeSpan.Zero, options.SettleWithin, time)
            .SettleAsync(run.Header with { HeldUp = null }, _load.Strong, _load.Replicated.Operations, cancellationToken);
        // Without silos to ask, there is nothing to compare the answers with.
        return own with { Faults = run.Faults, Answers = [] };
    }
}
