using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>Injects drill faults through the local world or an operator's program (<see cref="DrillOptions.FaultCommand"/>).</summary>
internal sealed class DrillFaults(DrillSettings settings, WorldReader world, TimeProvider time, ControlClient? control = null)
{
    private const int MostWords = 500;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan LastWords = TimeSpan.FromSeconds(1);

    /// <summary>Default duration of a fault.</summary>
    private static readonly TimeSpan Usual = TimeSpan.FromSeconds(30);

    /// <summary>A step as written, for a drill that injects no faults.</summary>
    public static DrillFault AsWritten(FaultStep step) =>
        new(step.Kind, step.Target, (step.Time ?? Usual).TotalSeconds, step.Delay?.TotalMilliseconds);

    /// <summary>Resolves a step: a part of a site becomes the matching process in the local world.</summary>
    /// <exception cref="InvalidRequestException">There is no such thing.</exception>
    public async Task<DrillFault> ResolveAsync(FaultStep step, CancellationToken stop)
    {
        var fault = AsWritten(step);
        return settings.FaultCommand is null ? fault with { Target = Resolve(step.Target, await world.ReadAsync(stop)) } : fault;
    }

    /// <summary>Whether it is over at once: the local world restarts what was killed.</summary>
    public bool IsInstant(DrillFault fault) => settings.FaultCommand is null && !fault.Target.StartsWith("site:", StringComparison.Ordinal)
        && fault.Kind is FaultKinds.Kill or FaultKinds.Erase or DrillFaultKinds.Stop;

    /// <summary>Throws if the local world would reject the fault. An operator's program is not asked in advance.</summary>
    /// <exception cref="ConflictException">It would.</exception>
    public async Task CheckAsync(DrillFault fault, CancellationToken stop)
    {
        if (settings.FaultCommand is null) await SendAsync(HttpMethod.Post, "faults/check", Request(fault), stop);
    }

    /// <summary>Begins a fault.</summary>
    /// <exception cref="ActiveActiveException">It may not have begun.</exception>
    public Task BeginAsync(DrillFault fault, CancellationToken stop) => settings.FaultCommand is { } program
        ? RunAsync(program, "begin", fault, stop)
        : SendAsync(HttpMethod.Post, "faults", Request(fault), stop);

    /// <summary>Ends a fault; a no-op if it is over or never began.</summary>
    /// <exception cref="ActiveActiveException">It may persist.</exception>
    public async Task EndAsync(DrillFault fault, CancellationToken stop)
    {
        if (settings.FaultCommand is { } program)
        {
            // A fault that no drill could have started needs no ending, and must not block the rest of the restore.
            if (FaultWords.Are(fault)) await RunAsync(program, "end", fault, stop);
            return;
        }

        var answer = await SendAsync(HttpMethod.Get, "faults", null, stop);
        foreach (var active in JsonSerializer.Deserialize(answer.Body, WorldJson.Default.IReadOnlyListFaultStatus) ?? [])
            if (active.State == "active" && active.Kind == fault.Kind && active.Target == fault.Target)
                await SendAsync(HttpMethod.Delete, $"faults/{Uri.EscapeDataString(active.Id)}", null, stop);
    }

    /// <summary>Resolves a part of a site to its process; other targets are unchanged.</summary>
    internal static string Resolve(string target, WorldDocument world)
    {
        if (target.Split(':', 2) is not [var part, var site]) return target;
        var processes = part switch
        {
            "silo" => world.Silos,
            "gateway" => world.Gateways,
            "store" => [.. world.Stores.Where(s => s.Kind != "postgres")],
            "hub" => world.Hubs,
            "arbiter" => world.Arbiters,
            _ => null,
        };
        if (processes is null) return target;
        // The last one: the first is the one that people look at.
        return processes.LastOrDefault(p => p.Site == site)?.Name
            ?? throw new InvalidRequestException("target", $"no {part} of site '{site}' is known here.");
    }

    private static FaultRequest Request(DrillFault fault) => new()
    {
        Kind = fault.Kind, Target = fault.Target, DurationSeconds = fault.Seconds, DelayMilliseconds = fault.DelayMilliseconds,
    };

    private async Task<ControlAnswer> SendAsync(HttpMethod method, string path, FaultRequest? body, CancellationToken stop)
    {
        if (control is null)
            throw new ConflictException(
                "faults cannot be injected here: set Drills:FaultCommand to a program that injects them, or run the drill as practice.");
        var answer = await control.SendAsync(method, path, body, stop);
        return answer.IsSuccess ? answer : throw new ConflictException($"the local world refused: {Detail(answer)}");
    }

    private static string Detail(ControlAnswer answer)
    {
        try
        {
            using var problem = JsonDocument.Parse(answer.Body);
            return problem.RootElement.GetProperty("detail").GetString() ?? "";
        }
        catch (Exception error) when (error is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return string.Create(CultureInfo.InvariantCulture, $"it answered {(int)answer.Status}");
        }
    }

    private async Task RunAsync(string program, string what, DrillFault fault, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        if (!FaultWords.Are(fault))
            throw new ConflictException(
                "the record of the drill names a fault that no drill can have: somebody else wrote it. Nothing was started.");
        using var deadline = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        string[] arguments = [what, fault.Kind, fault.Target, fault.Seconds.ToString("0.###", CultureInfo.InvariantCulture)];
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
/// when its record comes back from the arbiter. Pure.
/// </summary>
internal static partial class FaultWords
{
    /// <summary>A word such as kill, pause or cut.</summary>
    [GeneratedRegex("^[a-z][a-z-]{0,39}\\z", RegexOptions.CultureInvariant)]
    public static partial Regex Kind { get; }

    /// <summary>Name of a process, or a part of the installation; a link may have a direction.</summary>
    [GeneratedRegex("^([A-Za-z0-9_][A-Za-z0-9._:/@=,+-]{0,199}|link:[a-z0-9-]+>[a-z0-9-]+)\\z", RegexOptions.CultureInvariant)]
    public static partial Regex Target { get; }

    /// <summary>Whether a fault is one that a drill may have.</summary>
    public static bool Are(DrillFault fault) => Kind.IsMatch(fault.Kind) && Target.IsMatch(fault.Target);
}
