namespace ActiveActive;

/// <summary>
/// How a stopping silo waits for a caller, be it a silo, a gateway or a front end (S12). The caller stops sending through that silo, and
/// answers when its calls there have ended. Otherwise Orleans would fail them with the silo, even those that run elsewhere by then.
/// </summary>
internal static class CallerDrain
{
    /// <summary>A caller whose calls take longer says how many they are, and is asked again. So it is not taken for silent.</summary>
    private static readonly TimeSpan AnswerWithin = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(10);

    /// <summary>In the stopping silo: asks one caller until it has no open call.</summary>
    /// <param name="ask">Gets its answer; null if it is silent or gone.</param>
    /// <param name="limit">After that, its calls may fail.</param>
    /// <param name="time">The clock.</param>
    public static async Task AskAsync(Func<Task<long?>> ask, TimeSpan limit, TimeProvider time)
    {
        var began = time.GetTimestamp();

        // A caller of 0.2.0 answers at once, and misses a call that is still being placed. Its second answer has that.
        for (var confirmed = 0; confirmed < 2 && time.GetElapsedTime(began) < limit;)
        {
            if (await ask().ConfigureAwait(false) is not { } open) return;
            confirmed = open == 0 ? confirmed + 1 : 0;
            await Task.Delay(LookEvery, time, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>In the caller, once it has stopped sending. An earlier call that has no silo yet may still get the stopping one.</summary>
    /// <param name="open">Lists its unanswered calls.</param>
    /// <param name="isStopping">Whether an address is that of the stopping silo.</param>
    /// <param name="time">The clock.</param>
    public static Task<long> AnswerAsync(Func<IEnumerable<OpenCall>> open, Predicate<SiloAddress> isStopping, TimeProvider time)
    {
        var earlier = open().Select(call => call.Identity).ToHashSet(ReferenceEqualityComparer.Instance);
        return AnswerAsync(() => open().Count(call => call.Silo is { } silo ? isStopping(silo) : earlier.Contains(call.Identity)), time);
    }

    /// <summary>The same, for a caller that counts its calls itself.</summary>
    /// <returns>0 as soon as they have ended; else how many are left after a while.</returns>
    public static Task<long> AnswerAsync(Func<long> count, TimeProvider time) =>
        new Polling(time, AnswerWithin, LookEvery).UntilAsync(() => Task.FromResult(count()), open => open <= 0, CancellationToken.None);
}

/// <summary>A call that Orleans has no answer to yet.</summary>
/// <param name="Identity">Tells it from others.</param>
/// <param name="Silo">Where it was sent, wherever that has passed it on to; null while it is placed, or waits to be written.</param>
internal readonly record struct OpenCall(object Identity, SiloAddress? Silo);
