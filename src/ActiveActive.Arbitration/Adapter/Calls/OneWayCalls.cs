using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps the one-way calls that cannot run now, in memory and in order, until their group can be reached. They have no deadline, and
/// nobody else would send them again. Thread-safe.
/// </summary>
internal sealed partial class OneWayCalls(
    IOwnership engine, GracefulStop stop, SiteLinkCalls link, Serializer<ForwardedCall> calls, IServiceProvider services,
    ILogger<OneWayCalls> logger)
{
    private const int AtOnce = 256;
    private static readonly Backoff ResendBackoff = Backoff.FromMilliseconds(3, 1_023);

    private readonly Dictionary<GroupId, LinkedList<Kept>> _lines = [];
    private int _count;
    private long _lost;

    public int Count => Volatile.Read(ref _count);

    /// <summary>The application's outgoing filters have run at the caller. Resolved late, as all that makes references is.</summary>
    private IGrainReferenceRuntime Orleans => field ??= services.GetRequiredKeyedService<IGrainReferenceRuntime>(NotedCalls.Unfiltered);

    public bool Keeps(GroupId group)
    {
        lock (_lines) return _lines.ContainsKey(group);
    }

    /// <summary>Takes a call, with the running request context. Never throws.</summary>
    public void Keep(GrainId? source, Addressee target, IInvokable request, int resent)
    {
        var grain = target.Grain;
        try
        {
            // Orleans clears a request once it is answered, and these bytes also say how much memory it takes.
            var (group, call) = (engine.GroupOf(grain), new Kept(grain, link.Encode(source, target, request)) { Resent = resent });
            engine.Waiting.Add(call.Payload.Length, "an owner");
            Interlocked.Increment(ref _count);
            lock (_lines)
            {
                if (!_lines.TryGetValue(group, out var line))
                {
                    _lines.Add(group, line = []);
                    ThreadPool.UnsafeQueueUserWorkItem(_ => SendAllAsync(group, line).Ignore(), null);
                }

                line.AddLast(call);
            }
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            OnLost(grain, error);
        }
    }

    /// <summary>Takes the end of an attempt to pass a call to another site.</summary>
    /// <returns>False if it has certainly not arrived, and another attempt may succeed.</returns>
    public bool IsOver(GrainId grain, Exception? failure)
    {
        if (failure is null) return true;
        if (failure is NotOwnerException redirect) engine.Locator.Learn(redirect);
        if (CallEffects.InvitesRetry(failure)) return false;
        OnLost(grain, failure);
        return true;
    }

    private async Task SendAllAsync(GroupId group, LinkedList<Kept> line)
    {
        while (!stop.IsOver && Next(group, line) is [var first, ..] some)
        {
            await Task.Delay(ResendBackoff.After(first.Value.Resent), engine.Clock).ConfigureAwait(false);
            if (engine.Locator.Reachable(group) is not { } site) await engine.Locator.WatchAsync(group).ConfigureAwait(false);
            else await Task.WhenAll(some.Select(call => SendAsync(call, site))).ConfigureAwait(false);
        }
    }

    private List<LinkedListNode<Kept>> Next(GroupId group, LinkedList<Kept> line)
    {
        var some = new List<LinkedListNode<Kept>>();
        lock (_lines)
        {
            for (var call = line.First; call is not null && some.Count < AtOnce; call = call.Next) some.Add(call);
            if (some.Count == 0) _lines.Remove(group);
        }

        return some;
    }

    private async Task SendAsync(LinkedListNode<Kept> place, SiteId site)
    {
        var (call, failure) = (place.Value, default(Exception));
        call.Resent++;
        try
        {
            var answer = await engine.Pacer.StartAsync(
                default, () => site == engine.Site ? SendHere(call) : link.SendOneWayAsync(site, call.Payload))
                .Unwrap().ConfigureAwait(false);
            failure = answer.Exception;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            failure = error;
        }

        if (!IsOver(call.Grain, failure)) return;
        lock (_lines) place.List!.Remove(place);
        engine.Waiting.Remove(call.Payload.Length);
        Interlocked.Decrement(ref _count);
    }

    private Task<Response> SendHere(Kept kept)
    {
        var call = calls.Deserialize(kept.Payload)!;
        call.ImportContext();
        RequestContext.Set(ArrivedCall.ResentKey, kept.Resent);
        var (missing, request) = (services.GetRequiredService<MissingClasses>(), (IRequest)call.Request);
        if (missing.IsMisplaced(call.Addressee))
        {
            missing.AskAsync(call.Addressee).Ignore();
            throw missing.Refusal(call.Addressee);
        }

        Orleans.InvokeMethod(services.GetRequiredService<VersionedReferences>().To(call.Addressee), request, request.Options);
        return Task.FromResult(Response.Completed);
    }

    private void OnLost(GrainId grain, Exception error)
    {
        engine.Metrics.Dropped(StrongMetrics.OneWayCall, 1);

        // They come in bursts, and the metric has them all.
        if (Interlocked.Increment(ref _lost) is var count && (count <= 100 || count % 1_000 == 0))
            LogLost(logger, grain, count, error.Message);
    }

    private sealed record Kept(GrainId Grain, byte[] Payload)
    {
        public int Resent { get; set; }
    }

    [LoggerMessage(1, LogLevel.Error, "a one-way call to {Grain} may be lost ({Count} so far): {Reason}")]
    private static partial void LogLost(ILogger logger, GrainId grain, long count, string reason);
}
