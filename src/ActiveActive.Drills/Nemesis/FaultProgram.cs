using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace ActiveActive.Drills.Nemesis;

/// <summary>An operator's program for faults, run by a gateway or a client: <c>PROGRAM begin|end KIND TARGET SECONDS</c>.</summary>
internal sealed class FaultProgram(string program, TimeProvider time)
{
    public const string Begin = "begin";
    public const string End = "end";

    /// <summary>How long one run may take.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private const int MostWords = 500;
    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(1);

    /// <summary>Runs it, and waits until it has ended.</summary>
    /// <exception cref="ActiveActiveException">It has failed, or the words are not those of a drill.</exception>
    public async Task RunAsync(string verb, string kind, string target, double seconds, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        if (verb is not (Begin or End) || !FaultWords.Are(kind, target, seconds))
            throw new ConflictException(
                "the record of the drill names a fault that no drill can have: somebody else wrote it. Nothing was started.");
        using var deadline = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        string[] arguments = [verb, kind, target, seconds.ToString("0.###", CultureInfo.InvariantCulture)];
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, arguments)
            {
                RedirectStandardError = true, RedirectStandardOutput = true, RedirectStandardInput = true, UseShellExecute = false,
            })!;
            process.StandardInput.Close();
            try
            {
                var said = new StringBuilder();
                // Read both streams, or a verbose program would block on its output.
                var listening = Task.WhenAll(
                    ListenAsync(process.StandardError, said, either.Token), ListenAsync(process.StandardOutput, said, either.Token));
                await process.WaitForExitAsync(either.Token);
                // Child processes it left behind may keep them open.
                await Task.WhenAny(listening, Task.Delay(LastWords, time, either.Token));
                if (process.ExitCode != 0)
                    throw new ConflictException(
                        $"'{program} {string.Join(' ', arguments)}' ended with exit code {process.ExitCode}: {Text(said)}");
            }
            catch (OperationCanceledException)
            {
                try
                {
                    process.Kill(entireProcessTree: true);
                }
                catch (Exception error)
                    when (error is AggregateException or InvalidOperationException or System.ComponentModel.Win32Exception)
                {
                    // It belongs to somebody else, or has just ended.
                }

                throw;
            }
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new OutcomeUnknownException(
                $"'{program} {string.Join(' ', arguments)}' has not ended within {Patience.TotalSeconds:0} s.");
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            throw new ConflictException($"'{program}' cannot be started: {error.Message}.");
        }
    }

    private static string Text(StringBuilder said)
    {
        lock (said) return said.ToString().TrimEnd();
    }

    private static async Task ListenAsync(StreamReader reader, StringBuilder said, CancellationToken stop)
    {
        try
        {
            while (await reader.ReadLineAsync(stop) is { } line)
                lock (said)
                    if (said.Length + line.Length < MostWords) said.Append(line).Append(' ');
        }
        catch (Exception error) when (error is OperationCanceledException or IOException or ObjectDisposedException)
        {
            // Nobody waits for the rest.
        }
    }
}

/// <summary>
/// What an operator's program may be passed: no option, and nothing that a shell would interpret. Checked when a drill is read, and again
/// by whoever runs the program, since the words come back from the arbiter. Pure.
/// </summary>
internal static partial class FaultWords
{
    /// <summary>How long a fault may last: the local world's limit.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMinutes(10);

    /// <summary>A word such as kill, pause or cut.</summary>
    [GeneratedRegex("^[a-z][a-z-]{0,39}\\z", RegexOptions.CultureInvariant)]
    public static partial Regex Kind { get; }

    /// <summary>Name of a process, or a part of the installation; a link may have a direction.</summary>
    [GeneratedRegex("^([A-Za-z0-9_][A-Za-z0-9._:/@=,+-]{0,199}|link:[a-z0-9-]+>[a-z0-9-]+)\\z", RegexOptions.CultureInvariant)]
    public static partial Regex Target { get; }

    /// <summary>Whether a fault is one that a drill may have.</summary>
    public static bool Are(string kind, string target, double seconds) =>
        Kind.IsMatch(kind) && Target.IsMatch(target) && seconds > 0 && seconds <= Longest.TotalSeconds;
}
