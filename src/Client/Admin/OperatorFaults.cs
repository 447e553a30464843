using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Terminal;
using ActiveActive.Drills.Nemesis;
using static ActiveActive.Client.Admin.GatewayReports;

namespace ActiveActive.Client.Admin;

/// <summary>
/// Carries out the faults of one drill on the operator's machine, as its gateway asks. What it has begun it also ends unasked: when that is
/// overdue, and before the command exits. For one caller at a time.
/// </summary>
internal sealed class OperatorFaults(FaultProgram program, AdminClient admin, string drill, Screen screen, TimeProvider time)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>How long it waits for a gateway to ask for an end. The fault may be why none does.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly string _id = Guid.NewGuid().ToString("N");

    /// <summary>Faults that may be in force, and since when their time runs.</summary>
    private readonly Dictionary<Fault, long> _begun = [];

    /// <summary>By request, why the program failed, or null. An answer may get lost, and a fault must not begin twice.</summary>
    private readonly Dictionary<string, string?> _results = new(StringComparer.Ordinal);

    /// <summary>Carries out the open requests of a listing of drills.</summary>
    /// <exception cref="AdminException">The gateway did not take an answer; call it again.</exception>
    public Task ServeAsync(JsonElement drills, CancellationToken stop) => ServeAsync(drills, mayBegin: true, stop);

    /// <summary>Ends what has lasted longer than the drill says.</summary>
    public async Task EndOverdueAsync()
    {
        foreach (var (fault, since) in _begun.ToArray())
            if (time.GetElapsedTime(since).TotalSeconds > fault.Seconds + Grace.TotalSeconds
                && await RunAsync(FaultProgram.End, fault, CancellationToken.None).ConfigureAwait(false) is not null)
                _begun[fault] = time.GetTimestamp();
    }

    /// <summary>Aborts the drill if it has steps left, and stays until it needs no client any more, or does not answer.</summary>
    /// <returns>Whether every fault has ended. If not, the operator has been told what to do.</returns>
    public async Task<bool> LeaveAsync()
    {
        var (open, isNeeded) = (Array.Empty<Fault>(), true);
        for (var since = time.GetTimestamp(); isNeeded && time.GetElapsedTime(since) < Grace;)
        {
            try
            {
                var drills = await admin.GetDrillsAsync(CancellationToken.None).ConfigureAwait(false);
                if (drills.TryGetProperty("run", out var run))
                {
                    var (isOwn, phase) = (Text(run, "id") == drill, Text(run, "phase"));
                    open = isOwn ? Unended(drills, run) : [];
                    isNeeded = isOwn && (phase == "Running" || (phase == "Restoring" && open.Length > 0));
                    if (isNeeded && phase == "Running" && Text(run, "abortedBy").Length == 0)
                        await AbortAsync(admin, CancellationToken.None).ConfigureAwait(false);
                    if (isNeeded && await ServeAsync(drills, mayBegin: false, CancellationToken.None).ConfigureAwait(false))
                        since = time.GetTimestamp();
                }
            }
            catch (AdminException)
            {
                // Whatever it is, the faults are ended below.
            }

            if (isNeeded) await Task.Delay(Pause, time, CancellationToken.None).ConfigureAwait(false);
        }

        var isEnded = await EndAsync(open).ConfigureAwait(false);
        if (isNeeded)
            screen.Fail(
                "the drill may still wait to hear that its faults are over: run 'activeactive drill abort --fault-command PROGRAM'.",
                ErrorSlugs.Conflict, CallOutcome.NotApplied);
        return isEnded && !isNeeded;
    }

    /// <summary>Ends some faults, and all that it has begun.</summary>
    /// <returns>Whether all have ended. If not, the operator has been told which.</returns>
    private async Task<bool> EndAsync(Fault[] others)
    {
        var isEnded = true;
        foreach (var fault in _begun.Keys.Union(others).ToArray())
            if (await RunAsync(FaultProgram.End, fault, CancellationToken.None).ConfigureAwait(false) is { } failure)
            {
                isEnded = false;
                screen.Fail($"{fault.Kind} {fault.Target} may still be in force: {failure}", ErrorSlugs.Conflict, CallOutcome.NotApplied);
            }

        return isEnded;
    }

    /// <summary>Aborts the running drill. It is never a second abort, which would leave things as they are.</summary>
    public static Task<JsonElement> AbortAsync(AdminClient admin, CancellationToken stop) =>
        admin.SendJsonAsync(HttpMethod.Delete, "admin/drills?putBack=true", null, stop);

    /// <summary>Whether a drill has begun a fault that only a client can end.</summary>
    public static bool HasAny(JsonElement run) => Items(run, "faults").Any(fault => IsSet(fault, "isByClient"));

    private static Fault[] Unended(JsonElement drills, JsonElement run) =>
    [
        .. Items(run, "faults").Where(fault => IsSet(fault, "isByClient")).Select(Read).Except(
            Items(drills, "asks")
                .Where(ask => Text(ask, "verb") == FaultProgram.End && IsSet(ask, "isDone") && Text(ask, "failure").Length == 0)
                .Select(ask => Read(ask.GetProperty("fault")))),
    ];

    /// <returns>Whether the program has done something that was asked.</returns>
    private async Task<bool> ServeAsync(JsonElement drills, bool mayBegin, CancellationToken stop)
    {
        var hasDone = false;
        foreach (var ask in Items(drills, "asks").Where(ask => !IsSet(ask, "isDone")))
        {
            var (id, verb) = (Text(ask, "id"), Text(ask, "verb"));
            if (!_results.TryGetValue(id, out var failure))
            {
                if ((verb != FaultProgram.End && !mayBegin) || !await SayAsync(id, isDone: false, null, stop).ConfigureAwait(false))
                    continue;
                failure = _results[id] = await RunAsync(verb, Read(ask.GetProperty("fault")), stop).ConfigureAwait(false);
                hasDone |= failure is null;
            }

            await SayAsync(id, isDone: true, failure, stop).ConfigureAwait(false);
        }

        return hasDone;
    }

    /// <returns>False if the request is withdrawn, or another client's.</returns>
    private async Task<bool> SayAsync(string ask, bool isDone, string? failure, CancellationToken stop)
    {
        var answer = new JsonObject { ["ask"] = ask, ["client"] = _id, ["done"] = isDone };
        if (failure is not null) answer["failure"] = failure;
        try
        {
            await admin.SendJsonAsync(HttpMethod.Post, "admin/drills/faults", answer.ToJsonString(), stop).ConfigureAwait(false);
            return true;
        }
        catch (AdminException refused) when (refused.Slug == ErrorSlugs.Conflict)
        {
            return false;
        }
    }

    /// <returns>Why it has failed; null if it has not.</returns>
    private async Task<string?> RunAsync(string verb, Fault fault, CancellationToken stop)
    {
        var begins = verb == FaultProgram.Begin && FaultWords.Are(fault.Kind, fault.Target, fault.Seconds);
        try
        {
            // An interruption must not cut an end short.
            await program.RunAsync(verb, fault.Kind, fault.Target, fault.Seconds, begins ? stop : CancellationToken.None)
                .ConfigureAwait(false);
            _begun.Remove(fault);
            return null;
        }
        catch (ActiveActiveException error)
        {
            return error.Message;
        }
        finally
        {
            // Also one that has failed may have begun.
            if (begins) _begun[fault] = time.GetTimestamp();
        }
    }

    private static bool IsSet(JsonElement of, string name) => of.TryGetProperty(name, out var flag) && flag.ValueKind == JsonValueKind.True;

    private static Fault Read(JsonElement fault) =>
        new(Text(fault, "kind"), Text(fault, "target"), fault.GetProperty("seconds").GetDouble());

    private sealed record Fault(string Kind, string Target, double Seconds);
}
