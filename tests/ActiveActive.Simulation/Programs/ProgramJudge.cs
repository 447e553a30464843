using System.CommandLine;
using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>Runs grain programs, replays each on plain Orleans in the order that it took, and compares all that the grains saw.</summary>
public sealed class ProgramJudge : IJudge<Statement>
{
    private readonly Runs _runs;
    private readonly PlainOrleans _plain;
    private readonly IVenue _venue;
    private readonly TimeSpan _patience;
    private long _compared;

    private ProgramJudge(Runs runs, PlainOrleans plain, IVenue venue, TimeSpan patience)
    {
        _runs = runs;
        _plain = plain;
        _venue = venue;
        _patience = patience;
    }

    /// <inheritdoc/>
    public int BatchSize => 500;

    /// <inheritdoc/>
    public string Summary => $"{_compared} values and answers were compared with plain Orleans";

    /// <summary>A mistake that the first runs make, if they are on plain Orleans.</summary>
    public ProgramMutant Mutant { get; set; }

    private IReadOnlyCollection<Op> Without { get; init; } = [];

    /// <summary>Starts a judge of the product.</summary>
    /// <param name="options">How it runs.</param>
    /// <param name="without">Statements that its programs do not have.</param>
    public static async Task<ProgramJudge> StartAsync(JudgeOptions options, params IReadOnlyCollection<Op> without)
    {
        var runs = new Runs();
        var venue = await SitesVenue.StartAsync(options, runs);
        return new ProgramJudge(runs, await PlainOrleans.StartAsync(runs), venue, options.Patience) { Without = without };
    }

    /// <summary>Starts a judge of plain Orleans itself, to test the judge.</summary>
    public static async Task<ProgramJudge> StartOnPlainOrleansAsync(JudgeOptions options)
    {
        var runs = new Runs();
        var plain = await PlainOrleans.StartAsync(runs);
        return new ProgramJudge(runs, plain, new PlainVenue(plain), options.Patience);
    }

    /// <inheritdoc/>
    public Tree<Statement> Generate(int seed) => ProgramGenerator.Generate(seed, Without);

    /// <inheritdoc/>
    public async Task<Finding?[]> JudgeAsync(IReadOnlyList<Tree<Statement>> programs)
    {
        var (findings, next) = (new Finding?[programs.Count], -1);
        // Programs with a restart go last, so that few restarts serve them all.
        int[] order = [.. Enumerable.Range(0, programs.Count)
            .OrderBy(i => programs[i].Children.Any(part => part.Value.Op == Op.StopSite))];
        await Task.WhenAll(Enumerable.Range(0, SitesVenue.Lanes).Select(lane => Task.Run(async () =>
        {
            for (int i; (i = Interlocked.Increment(ref next)) < order.Length;)
                if (await JudgeAsync(programs[order[i]], lane) is { } finding)
                    findings[order[i]] = finding with { Kind = $"{programs[order[i]].Value.Kind.Declaration()}: {finding.Kind}" };
        })));
        return findings;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _venue.DisposeAsync();
        await _plain.DisposeAsync();
    }

    internal static Command CreateCommand() => JudgeCommand.Create<Statement, Op>(
        "programs", "Random grain programs in two sites, compared with plain Orleans.", "Statements that the programs do not have.",
        async (options, without) => await StartAsync(options, without));

    private async Task<Finding?> JudgeAsync(Tree<Statement> program, int lane)
    {
        Run run;
        try
        {
            var kind = Mutant == ProgramMutant.Interleaves ? StateKind.ReentrantStrongPersistent : program.Value.Kind;
            run = new Run(program, await _venue.EnterAsync(lane, kind)) { Mutant = Mutant };
            await PerformAsync(run);
        }
        catch (Exception error) when (error is TimeoutException or ActiveActiveException)
        {
            return new Finding("its groups cannot be moved to site a", error.Message);
        }
        finally
        {
            _venue.Leave();
        }

        if ((run.Journal.Failure ?? Verdict.OfOrder(run.Journal.Entries, run.Kind.TakesTurns())) is { } finding) return finding;
        var plain = await _plain.ReplayAsync(run, _patience);
        Interlocked.Add(ref _compared, plain.Sights.Count);
        return plain.Failure is { } failure
            ? failure with { Kind = $"on plain Orleans, {failure.Kind}" }
            : Verdict.OfSights(run.Journal.Sights, plain.Sights) ?? run.Journal.Hearings.Compare(plain.Hearings);
    }

    private async Task PerformAsync(Run run)
    {
        _runs.Add(run);
        var name = Tree<Statement>.Root;
        try
        {
            foreach (var (i, phase) in run.Program.Children.Index().TakeWhile(_ => run.Journal.Failure is null))
            {
                name = $"{Tree<Statement>.Root}.{i}";
                run.Journal.Phase = phase.Value.Op;
                await PhaseAsync(run, name, phase);
                await run.WhenQuietAsync().WaitAsync(_patience);
            }

            // A hook may still be running, after a handover that did not wait for it.
            while (!run.Journal.TryClose())
                await Task.WhenAll(run.Journal.Running.Select(turn => run.When(Signal.Ended, turn))).WaitAsync(_patience);
            if (run.Journal.Failure is null) await run.Journal.Hearings.WhenCompleteAsync().WaitAsync(_patience);
        }
        catch (Exception error)
        {
            run.Journal.Fail("a phase", name, error);
        }
        finally
        {
            _runs.Remove(run);
        }
    }

    private Task PhaseAsync(Run run, string name, Tree<Statement> phase)
    {
        var (op, grain) = (phase.Value.Op, phase.Value.Grain);
        var meeting = new Tree<Statement>(new Statement(Op.Send, grain) { Caller = "ann" }, [new(new Statement(Op.Meet), [])]);
        return op switch
        {
            Op.Together => SendAsync(phase.Children),
            Op.Meet => SendAsync([meeting, meeting]),
            Op.Deactivate => run.DeactivateAsync(grain).WaitAsync(_patience),
            Op.HandOver => _venue.HandOverAsync(run, grain, () => SendAsync(phase.Children)),
            Op.StopSite => _venue.RestartAsync(run, () => SendAsync(phase.Children)),
            _ => Task.CompletedTask,
        };

        Task SendAsync(IReadOnlyList<Tree<Statement>> sends) =>
            Task.WhenAll(sends.Select((send, i) => run.SendAsync(_venue.Grains(send.Value.InB), $"{name}.{i}", send)))
                .WaitAsync(_patience);
    }
}
