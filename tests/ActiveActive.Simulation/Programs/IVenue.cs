namespace ActiveActive.Simulation.Programs;

/// <summary>Where a program has its first run. Programs run there side by side, each in a lane of its own.</summary>
internal interface IVenue : IAsyncDisposable
{
    /// <summary>Prepares a lane for a program. Whatever happens, <see cref="Leave"/> must follow.</summary>
    /// <returns>The program's grains.</returns>
    Task<GrainId[]> EnterAsync(int lane, StateKind kind);

    void Leave();

    IGrainFactory Grains(bool inB);

    /// <summary>Hands a grain over while calls run.</summary>
    Task HandOverAsync(Run run, int grain, Func<Task> calls);

    /// <summary>Stops site a gracefully while calls run, and starts it again.</summary>
    Task RestartAsync(Run run, Func<Task> calls);
}

/// <summary>Plain Orleans in the place of the product. The judge must find nothing there, unless a mutant is built in.</summary>
internal sealed class PlainVenue(PlainOrleans plain) : IVenue
{
    public Task<GrainId[]> EnterAsync(int lane, StateKind kind) => Task.FromResult(plain.NewGrains(kind.TakesTurns()));

    public void Leave()
    {
    }

    public IGrainFactory Grains(bool inB) => plain.Grains;

    public Task HandOverAsync(Run run, int grain, Func<Task> calls) => DeactivateAfterAsync(run, calls, [grain]);

    public Task RestartAsync(Run run, Func<Task> calls) => DeactivateAfterAsync(run, calls, Enumerable.Range(0, Statement.Grains));

    public ValueTask DisposeAsync() => default;

    private static async Task DeactivateAfterAsync(Run run, Func<Task> calls, IEnumerable<int> grains)
    {
        await calls();
        foreach (var grain in grains)
        {
            await run.WhenQuietAsync();
            await run.DeactivateAsync(grain);
        }
    }
}
