using System.Globalization;
using System.Text.Json;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.World;
using ActiveActive.World;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>
/// Injects drill faults through the local world, or an operator's program: here (<see cref="DrillOptions.FaultCommand"/>) or at a client.
/// </summary>
internal sealed class DrillFaults(
    DrillSettings settings, WorldReader world, TimeProvider time, ControlClient? control = null, ClientFaults? clients = null)
{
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
        return settings.FaultCommand is null && control is not null
            ? fault with { Target = Resolve(step.Target, await world.ReadAsync(stop)) } : fault;
    }

    /// <summary>Whether it is over at once: the local world restarts what was killed.</summary>
    public bool IsInstant(DrillFault fault) => IsLocal(fault) && !fault.Target.StartsWith("site:", StringComparison.Ordinal)
        && fault.Kind is FaultKinds.Kill or FaultKinds.Erase or DrillFaultKinds.Stop;

    /// <summary>Throws if the local world would reject the fault. An operator's program is not asked in advance.</summary>
    /// <exception cref="ConflictException">It would.</exception>
    public async Task CheckAsync(DrillFault fault, CancellationToken stop)
    {
        if (IsLocal(fault)) await SendAsync(HttpMethod.Post, "faults/check", Request(fault), stop);
    }

    /// <summary>Begins a fault.</summary>
    /// <exception cref="ActiveActiveException">It may not have begun.</exception>
    public Task BeginAsync(DrillFault fault, CancellationToken stop) =>
        IsLocal(fault) ? SendAsync(HttpMethod.Post, "faults", Request(fault), stop) : RunAsync(FaultProgram.Begin, fault, stop);

    /// <summary>Ends a fault; a no-op if it is over or never began.</summary>
    /// <exception cref="ActiveActiveException">It may persist.</exception>
    public async Task EndAsync(DrillFault fault, CancellationToken stop)
    {
        if (!IsLocal(fault))
        {
            // A fault that no drill could have started needs no ending, and must not block the rest of the restore.
            if (FaultWords.Are(fault.Kind, fault.Target, fault.Seconds)) await RunAsync(FaultProgram.End, fault, stop);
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
                "faults cannot be injected here: name a program that injects them, with --fault-command or the gateways' "
                + "Drills:FaultCommand, or run the drill as practice.");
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

    private bool IsLocal(DrillFault fault) => settings.FaultCommand is null && !fault.IsByClient;

    private Task RunAsync(string verb, DrillFault fault, CancellationToken stop) => fault.IsByClient
        ? clients!.AskAsync(verb, fault, stop)
        : new FaultProgram(settings.FaultCommand!, time).RunAsync(verb, fault.Kind, fault.Target, fault.Seconds, stop);
}
