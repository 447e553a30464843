namespace ActiveActive.Simulation.Judging;

/// <summary>Generates programs and judges what the product makes of them. Keeps its silos from one batch to the next.</summary>
/// <typeparam name="T">A statement.</typeparam>
public interface IJudge<T> : IAsyncDisposable where T : notnull
{
    /// <summary>How many programs are worth judging at once.</summary>
    int BatchSize { get; }

    /// <summary>What the runs so far have put to the test.</summary>
    string Summary { get; }

    /// <summary>The program of a seed.</summary>
    Tree<T> Generate(int seed);

    /// <summary>Runs programs. One batch at a time.</summary>
    /// <returns>For each, what was wrong; null if nothing.</returns>
    Task<Finding?[]> JudgeAsync(IReadOnlyList<Tree<T>> programs);
}

/// <summary>What was wrong with one run.</summary>
/// <param name="Kind">The same for all runs that went wrong in the same way.</param>
/// <param name="Detail">Where, what was expected, and what happened.</param>
public sealed record Finding(string Kind, string Detail);
