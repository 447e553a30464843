using System.Runtime.CompilerServices;

namespace Desk;

public interface ITally : IGrainWithStringKey
{
    Task<int> AddAsync();

    Task<int> ReadAsync();
}

[GenerateSerializer]
public sealed class TallyState
{
    [Id(0)]
    public int Count { get; set; }
}

/// <summary>Counts what one user has said.</summary>
public sealed class Tally([PersistentState("tally")] IPersistentState<TallyState> tally) : Grain, ITally
{
    /// <summary>A user's count, again and again, for as long as somebody listens.</summary>
    public static async IAsyncEnumerable<int> FollowAsync(ITally grain, [EnumeratorCancellation] CancellationToken left)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(0.5));
        while (await timer.WaitForNextTickAsync(left))
        {
            var reading = grain.ReadAsync();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            if (reading.IsCompletedSuccessfully) yield return await reading;
        }
    }

    public async Task<int> AddAsync()
    {
        tally.State.Count++;
        await tally.WriteStateAsync();
        return tally.State.Count;
    }

    public Task<int> ReadAsync() => Task.FromResult(tally.State.Count);
}
