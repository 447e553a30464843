using System.Diagnostics;
using System.Net.Sockets;
using ActiveActive.Client.Admin;

namespace ActiveActive.Tests;

/// <summary>Waits for something that another process or thread does.</summary>
internal static class Until
{
    private static readonly TimeSpan Within = LastResort.Limit;
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(400);

    /// <summary>Whether a process is halted by a signal.</summary>
    public static bool IsStopped(int pid)
    {
        var stat = File.ReadAllText($"/proc/{pid}/stat");
        return stat[stat.LastIndexOf(')') + 2] == 'T';
    }

    /// <summary>Waits until a check returns null; fails with what it returned last.</summary>
    /// <param name="what">What is waited for, for the failure.</param>
    /// <param name="check">Null when it is so, otherwise what it is instead.</param>
    /// <param name="troubles">What else to tell of a failure.</param>
    public static async Task HoldsAsync(string what, Func<Task<string?>> check, Func<string>? troubles = null)
    {
        var began = Stopwatch.GetTimestamp();
        // What comes soon is noticed soon; what takes long is not slowed down by whoever asks for it.
        for (var pause = Shortest; await LookAsync(check) is { } instead; pause = pause < Longest ? 1.5 * pause : Longest)
        {
            if (Stopwatch.GetElapsedTime(began) > Within)
                Assert.Fail($"waited {Within.TotalSeconds:0} s for {what}; at the end: {instead}{troubles?.Invoke()}");
            await Task.Delay(pause, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>Waits until a condition is true that is cheap to check.</summary>
    public static Task TrueAsync(string what, Func<bool> holds) => AnswerAsync(what, () => Task.FromResult(holds()), isSo => isSo);

    /// <summary>Asks at short intervals until the answer is the wanted one, and returns it. Any exception fails the test.</summary>
    public static async Task<T> AnswerAsync<T>(string what, Func<Task<T>> ask, Func<T, bool> isWanted)
    {
        var began = Stopwatch.GetTimestamp();
        while (true)
        {
            var answer = await ask();
            if (isWanted(answer)) return answer;
            if (Stopwatch.GetElapsedTime(began) > Within) Assert.Fail($"waited {Within.TotalSeconds:0} s for {what}; at the end: {answer}");
            await Task.Delay(Shortest, TestContext.Current.CancellationToken);
        }
    }

    private static async Task<string?> LookAsync(Func<Task<string?>> check)
    {
        try
        {
            return await check();
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or AdminException
            or TaskCanceledException { InnerException: TimeoutException })
        {
            return error.Message; // nobody answered: whoever is asked may just be coming back
        }
    }
}
