namespace ActiveActive.World;

/// <summary>Body of <c>POST /admin/faults</c>: a fault, its target and duration.</summary>
public sealed record FaultRequest
{
    /// <summary>One of <see cref="FaultKinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>
    /// Name of a process (<c>a-1</c>, <c>store-b</c>), <c>site:a</c> for a whole site, or <c>link:a-b</c> for the site link in both
    /// directions (<c>link:a&gt;b</c> for one).
    /// </summary>
    public required string Target { get; init; }

    /// <summary>
    /// Seconds until the fault ends by itself; 0.1 to 600, default 30. A kill is instantaneous: the supervisor restarts what was killed,
    /// and for a killed site the duration says how long it stays down.
    /// </summary>
    public double? DurationSeconds { get; init; }

    /// <summary>For <see cref="FaultKinds.Delay"/>: one-way delay in milliseconds, 0 to 10,000.</summary>
    public double? DelayMilliseconds { get; init; }
}

/// <summary>Kinds of faults that can be injected on command. Never renamed.</summary>
public static class FaultKinds
{
    /// <summary>SIGKILL. The supervisor restarts the process.</summary>
    public const string Kill = "kill";

    /// <summary>SIGSTOP until the fault ends, then SIGCONT.</summary>
    public const string Pause = "pause";

    /// <summary>Silence: the silo's connections to and from other silos of its cluster stay open and carry nothing.</summary>
    public const string Stall = "stall";

    /// <summary>Resets: the silo's connections to and from other silos of its cluster are closed and new ones refused.</summary>
    public const string Refuse = "refuse";

    /// <summary>The site link carries nothing.</summary>
    public const string Cut = "cut";

    /// <summary>The site link delays all traffic by <see cref="FaultRequest.DelayMilliseconds"/>.</summary>
    public const string Delay = "delay";

    /// <summary>A hub redelivers old events among the new ones, repeatedly and in any order.</summary>
    public const string Disorder = "disorder";

    /// <summary>SIGKILL; the hub or store restarts with its data on disk erased.</summary>
    public const string Erase = "erase";

    /// <summary>The store has no memory left until the fault ends: it refuses writes and answers reads. Redis only.</summary>
    public const string Fill = "fill";

    /// <summary>
    /// Silos fail the activation of grains whose keys end with <c>-1</c>, as if the application threw; active ones are deactivated first.
    /// </summary>
    public const string Abort = "abort";

    /// <summary>As <see cref="Abort"/>, but the activations wait until the fault ends.</summary>
    public const string Hold = "hold";
}

/// <summary>One fault, active or over: the answer of <c>POST /admin/faults</c>, and an element of <c>GET /admin/faults</c>.</summary>
public sealed record FaultStatus
{
    /// <summary>Id, for <c>DELETE /admin/faults/{id}</c>.</summary>
    public required string Id { get; init; }

    /// <summary>One of <see cref="FaultKinds"/>.</summary>
    public required string Kind { get; init; }

    /// <summary>As in the request.</summary>
    public required string Target { get; init; }

    /// <summary>The processes it was applied to.</summary>
    public IReadOnlyList<string> Processes { get; init; } = [];

    /// <summary><c>active</c>, <c>expired</c>, <c>healed</c> or <c>failed</c>.</summary>
    public required string State { get; init; }

    /// <summary>Why it failed; null unless <see cref="State"/> is <c>failed</c>.</summary>
    public string? Detail { get; init; }

    /// <summary>When it began, UTC.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>When it ends by itself, UTC.</summary>
    public DateTimeOffset Until { get; init; }
}
