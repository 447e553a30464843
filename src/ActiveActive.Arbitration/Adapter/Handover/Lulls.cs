using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>Finds a group's <see cref="Lull"/>, in its holder and in the guests whose grains have to leave too. Thread-safe.</summary>
internal sealed class Lulls(
    IOwnership engine, IReadOnlyList<GroupActivations> residents, IReadOnlyList<GroupActivations> placed,
    Lazy<SiloServices<IGuestService>> silos)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(5);

    /// <summary>A move that is optional tries its luck with a call that is younger.</summary>
    private static readonly TimeSpan ObstacleAfter = TimeSpan.FromSeconds(2.5);

    /// <summary>At the holder. Calls are held back until a departure begins, or the time is up, or the search is disposed of.</summary>
    public LullSearch Find(LullRequest request, bool recalls, params ReadOnlySpan<CancellationToken> cancellationTokens)
    {
        var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationTokens);
        return new(FindAsync(request, recalls, ended.Token), ended);
    }

    /// <summary>The same at a guest.</summary>
    public Task<Obstacle?> FindAsGuestAsync(LullRequest request) =>
        FindAmongAsync([placed[request.Group.Value]], request, CancellationToken.None);

    private async Task<Obstacle?> FindAsync(LullRequest request, bool recalls, CancellationToken ended)
    {
        var number = request.Group.Value;
        var guests = recalls ? engine.Read(silo => silo.Machine.RosterOf(request.Group)?.BusyGuests.ToArray()) ?? [] : [];
        var own = FindAmongAsync(recalls ? [residents[number], placed[number]] : [residents[number]], request, ended);
        var obstacles = await Task.WhenAll(guests.Select(guest => AskAsync(guest, request, ended)).Prepend(own)).ConfigureAwait(false);
        return obstacles.OfType<Obstacle>().MinBy(obstacle => obstacle.IsPoll);
    }

    /// <summary>A guest that is silent, or of 0.2.0, is left to the departure.</summary>
    private async Task<Obstacle?> AskAsync(string guest, LullRequest request, CancellationToken ended)
    {
        var answer = silos.Value.At(SiloAddress.FromParsableString(guest)).FindLullAsync(request);
        answer.Ignore();
        await ((Task)answer).WaitAsync(request.Patience + Lull.SlowAfter, engine.Clock, ended)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return answer.IsCompletedSuccessfully ? await answer.ConfigureAwait(false) : null;
    }

    private Task<Obstacle?> FindAmongAsync(GroupActivations[] groups, LullRequest request, CancellationToken ended)
    {
        var lull = new Lull(engine.Now, request.Patience) { IsOptional = request.IsOptional };
        var found = new TaskCompletionSource<Obstacle?>(TaskCreationOptions.RunContinuationsAsynchronously);
        engine.Change(_ => Array.ForEach(groups, group => group.Admission.Lull = lull));
        WatchAsync(groups, lull, found, ended).Ignore();
        return found.Task;
    }

    /// <summary>It goes on after the lull is found, since other silos may need longer.</summary>
    private async Task WatchAsync(GroupActivations[] groups, Lull lull, TaskCompletionSource<Obstacle?> found, CancellationToken ended)
    {
        while (!ended.IsCancellationRequested && Look(groups, lull) is (not LullStep.TimeIsUp and var step, var grains))
        {
            if (step == LullStep.Found) found.TrySetResult(null);
            await Task.Delay(LookEvery * (1 + (grains / 500)), engine.Clock, CancellationToken.None).ConfigureAwait(false);
        }

        engine.Change(_ =>
        {
            foreach (var group in groups.Where(group => group.Admission.Lull == lull)) group.Admission.Lull = null;
        });
        var age = engine.Now - lull.Slowest?.Since;
        found.TrySetResult(lull.Slowest is { } call && age >= ObstacleAfter
            ? new($"grain {call.Grain} has been in {call.Method} for {(long)age.Value.TotalSeconds} s", lull.IsPolled)
            : null);
    }

    private (LullStep Step, int Grains) Look(GroupActivations[] groups, Lull lull) => engine.Change(silo =>
    {
        // A departure or another move has taken over.
        if (groups[0].Admission.Lull != lull) return (LullStep.TimeIsUp, 0);
        return (lull.Look(silo.Now, groups.SelectMany(group => group.RunningCalls)), groups.Sum(group => group.Active.Count));
    });
}

/// <summary>One move's search for a lull.</summary>
internal sealed class LullSearch(Task<Obstacle?> outcome, CancellationTokenSource ended) : IDisposable
{
    /// <summary>The call that is in the way; null if there is none.</summary>
    public Task<Obstacle?> Outcome => outcome;

    public void Dispose()
    {
        ended.Cancel();
        ended.Dispose();
    }
}

/// <summary>A slow call that has left no lull.</summary>
/// <param name="Description">Its grain, method and age.</param>
/// <param name="IsPoll">See <see cref="Lull.IsPolled"/>.</param>
[GenerateSerializer, Immutable, Alias("aa.Obstacle")]
internal sealed record Obstacle([property: Id(0)] string Description, [property: Id(1)] bool IsPoll);

/// <summary>What a holder wants of each silo that runs grains of a group. See <see cref="Lull"/>.</summary>
[GenerateSerializer, Immutable, Alias("aa.LullRequest")]
internal sealed record LullRequest(
    [property: Id(0)] GroupId Group, [property: Id(1)] TimeSpan Patience, [property: Id(2)] bool IsOptional);
