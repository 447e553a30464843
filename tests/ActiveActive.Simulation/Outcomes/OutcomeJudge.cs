using System.Collections.Concurrent;
using System.CommandLine;
using ActiveActive.Simulation.Judging;
using ActiveActive.Traffic;

namespace ActiveActive.Simulation.Outcomes;

/// <summary>Runs call graphs under faults, and checks that every outcome that a caller was told is true.</summary>
/// <remarks>A fault takes seconds, so all graphs of a batch that have the same fault share one occurrence of it.</remarks>
public sealed class OutcomeJudge(JudgeOptions options, params IReadOnlyCollection<Fault> without) : IJudge<Act>
{
    /// <summary>How long a graph that does not race waits for the fault to be in force. A handover in turn waits for the graph.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(300);

    /// <summary>How long a fault lasts at most: long enough for a client to use up its attempts.</summary>
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    private readonly Fault[] _faults = [.. Enum.GetValues<Fault>().Except(without)];
    private readonly ConcurrentDictionary<Fault, FaultySites> _worlds = [];
    private readonly GraphRuns _runs = new();
    private readonly ConcurrentDictionary<(Fault Fault, string Outcome), int> _outcomes = new();
    private int _ids;

    /// <inheritdoc/>
    public int BatchSize => 100 * _faults.Length;

    /// <inheritdoc/>
    public string Summary => string.Join('\n', _outcomes.OrderBy(count => count.Key).GroupBy(count => count.Key.Fault).Select(fault =>
        $"calls and writes under {fault.Key}: {string.Join(", ", fault.Select(count => $"{count.Value} {count.Key.Outcome}"))}"));

    /// <inheritdoc/>
    public Tree<Act> Generate(int seed) => new GraphGenerator(seed, _faults).Generate();

    /// <inheritdoc/>
    public async Task<Finding?[]> JudgeAsync(IReadOnlyList<Tree<Act>> programs)
    {
        var rounds = programs.Index().GroupBy(graph => graph.Item.Value.Fault).ToArray();
        foreach (var fault in rounds.Select(round => round.Key).Where(fault => !_worlds.ContainsKey(fault)))
            _worlds[fault] = await FaultySites.StartAsync(options, fault, _runs);
        var findings = new Finding?[programs.Count];
        await Task.WhenAll(rounds.Select(async round =>
        {
            var found = await TryRoundAsync(round.Key, [.. round.Select(graph => graph.Item)]);
            foreach (var (graph, finding) in round.Zip(found)) findings[graph.Index] = finding;
        }));
        return findings;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_worlds.Values.Select(world => world.DisposeAsync().AsTask()));

    internal static Command CreateCommand() => JudgeCommand.Create<Act, Fault>(
        "outcomes", "Random call graphs under faults: every reported outcome must be true.", "Faults that do not occur.",
        (options, without) => Task.FromResult<IJudge<Act>>(new OutcomeJudge(options, without)));

    private static async Task SendAsync(FaultySites world, GraphRun run)
    {
        var root = run.Graph.Value;
        var site = root.InB ? world.Sites.B : world.Sites.A;
        using var scope = RouteScope.Begin(new RouteWish { PreferSite = site.Id, Idempotent = root.IsIdempotent });
        await run.SendAsync(root.ByClient ? world.Client : site.Grains);
    }

    /// <summary>Sites that do not recover are a finding of the round's first graph, and the next round gets new ones.</summary>
    private async Task<Finding?[]> TryRoundAsync(Fault fault, Tree<Act>[] graphs)
    {
        try
        {
            return await RoundAsync(_worlds[fault], fault, graphs);
        }
        catch (Exception error) when (error is TimeoutException or ActiveActiveException or OrleansException)
        {
            if (_worlds.TryRemove(fault, out var broken)) await broken.DisposeAsync();
            return [new Finding($"the sites do not recover from {fault}", $"got {error.GetType().Name}: {error.Message}")];
        }
    }

    private async Task<Finding?[]> RoundAsync(FaultySites world, Fault fault, Tree<Act>[] graphs)
    {
        var early = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var late = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var runs = Array.ConvertAll(
            graphs, graph => new GraphRun(graph, Interlocked.Increment(ref _ids), (graph.Value.Races ? early : late).Task));
        foreach (var run in runs) _runs.ById[run.Id] = run;
        var calls = Array.ConvertAll(runs, run => SendAsync(world, run));
        await AtMostAsync(Task.WhenAll(runs.Zip(calls, (run, call) => Task.WhenAny(run.AtBreak, call))), options.Patience);

        early.SetResult();
        var breaking = world.BreakAsync();
        await AtMostAsync(breaking, Lead);
        late.SetResult();
        await AtMostAsync(Task.WhenAll(runs.Zip(calls, (run, call) => run.WhenAnsweredAsync(call))),
            fault == Fault.HandOver ? options.Patience : Duration);

        await world.RecoverAsync(breaking);
        var before = Array.ConvertAll(runs, run => run.Attempts);
        // Calls that outlasted the fault have written since the sites settled.
        await world.Sites.SettledAsync();
        return await Task.WhenAll(runs.Zip(before, (run, attempts) => CheckAsync(world, run, attempts)));
    }

    private static async Task AtMostAsync(Task work, TimeSpan timeout) =>
        await work.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task<Finding?> CheckAsync(FaultySites world, GraphRun run, Attempt[] before)
    {
        try
        {
            var marks = new HashSet<string>();
            foreach (var site in new[] { world.Sites.A, world.Sites.B })
                foreach (var call in run.Grains.Keys)
                    await world.RecoveredAsync(async () => marks.UnionWith(await run.Node(site.Grains, call).ReadAsync()));
            foreach (var attempt in before) _outcomes.AddOrUpdate((run.Graph.Value.Fault, attempt.Outcome), 1, (_, count) => count + 1);
            string[] writes = [.. marks.Select(mark => mark.Split(' ')[0])];
            return new OutcomeChecker(run.Graph, before, writes, run.Attempts, run.Completed).Check();
        }
        catch (Exception error)
        {
            return new("a grain cannot be read after the fault", $"expected a state, got {error.GetType().Name}: {error.Message}");
        }
        finally
        {
            _runs.ById.TryRemove(run.Id, out _);
        }
    }
}
