using System.Diagnostics;

namespace ActiveActive.Simulation.Judging;

/// <summary>Judges the programs of consecutive seeds. It goes on after a failure, and keeps the smallest failure of each kind.</summary>
public sealed class Campaign<T>(IJudge<T> judge) where T : notnull
{
    private const int Candidates = 16;

    /// <summary>A race does not fail every time, so one round without a smaller failure proves little.</summary>
    private const int IdleRounds = 4;

    private readonly SortedDictionary<string, Failure<T>> _failures = new(StringComparer.Ordinal);

    /// <summary>How many programs were generated and judged.</summary>
    public int Programs { get; private set; }

    /// <summary>One of each kind.</summary>
    public IReadOnlyCollection<Failure<T>> Failures => _failures.Values;

    /// <summary>Judges programs until either limit is reached.</summary>
    /// <param name="seed">The first program's.</param>
    /// <param name="programs">At most this many.</param>
    /// <param name="time">No batch starts after this.</param>
    /// <param name="progress">Is called after each batch.</param>
    public async Task RunAsync(int seed, int programs, TimeSpan time, Action? progress = null)
    {
        for (var watch = Stopwatch.StartNew(); Programs < programs && watch.Elapsed < time; progress?.Invoke())
        {
            var first = seed + Programs;
            Tree<T>[] batch = [.. Enumerable.Range(first, Math.Min(judge.BatchSize, programs - Programs)).Select(judge.Generate)];
            foreach (var (i, finding) in (await judge.JudgeAsync(batch)).Index())
                if (finding is not null) Add(new Failure<T>(first + i, batch[i], finding, 1));
            Programs += batch.Length;
        }
    }

    /// <summary>Removes statements from each failed program while it still fails in the same way.</summary>
    /// <param name="time">No round starts after this.</param>
    public async Task ShrinkAsync(TimeSpan time)
    {
        var (watch, random) = (Stopwatch.StartNew(), new Random(1));
        var idle = _failures.Keys.ToDictionary(kind => kind, _ => 0);
        while (idle.Count > 0 && watch.Elapsed < time)
        {
            // All kinds share a batch, and with it the slow faults, such as the restart of a site.
            var tries = idle.Keys.SelectMany(kind => Smaller(_failures[kind].Program, random), (kind, program) => (kind, program))
                .ToArray();
            var findings = await judge.JudgeAsync([.. tries.Select(attempt => attempt.program)]);
            foreach (var ((kind, program), finding) in tries.Zip(findings))
            {
                if (finding?.Kind != kind || program.Size >= _failures[kind].Program.Size) continue;
                _failures[kind] = _failures[kind] with { Program = program, Finding = finding };
                idle[kind] = -1;
            }

            idle = idle.Where(kind => kind.Value + 1 < IdleRounds).ToDictionary(kind => kind.Key, kind => kind.Value + 1);
        }
    }

    /// <summary>Every failure, with the command that repeats it. Its program comes last: logs cut a long report short.</summary>
    /// <param name="command">The subcommand and its options.</param>
    public string Report(string command) => string.Concat(Failures.Select(failure =>
        $"\n== {failure.Finding.Kind} ({failure.Count} of {Programs} programs)\n{failure.Finding.Detail}\n"
        + $"repeat: dotnet run -c Release --project tests/ActiveActive.Simulation -- {command} --seed {failure.Seed} --programs 1\n"
        + $"{failure.Program}"));

    /// <summary>A large program loses many statements at random. A small one loses each in turn.</summary>
    private static IEnumerable<Tree<T>> Smaller(Tree<T> program, Random random) => program.Size > Candidates
        ? Enumerable.Range(0, Candidates).Select(i => program.Thinned(random, share: 0.03 + (0.3 * i / Candidates)))
        : Enumerable.Range(1, program.Size - 1).Select(program.Without)
            .SelectMany(smaller => new[] { smaller, smaller.Thinned(random, 0.2) });

    private void Add(Failure<T> failure) => _failures[failure.Finding.Kind] = _failures.TryGetValue(failure.Finding.Kind, out var known)
        ? (failure.Program.Size < known.Program.Size ? failure : known) with { Count = known.Count + 1 }
        : failure;
}

/// <summary>The smallest known program that fails in one way.</summary>
/// <param name="Seed">The seed of the program before it was shrunk.</param>
/// <param name="Program">The program.</param>
/// <param name="Finding">What was wrong.</param>
/// <param name="Count">How many generated programs failed in this way.</param>
public sealed record Failure<T>(int Seed, Tree<T> Program, Finding Finding, int Count) where T : notnull;
