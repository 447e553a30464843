namespace ActiveActive;

/// <summary>
/// Keeps a call's <see cref="IGrainCallContext.SourceId"/> when a silo sends it on: from another site, after a redirect, or from a queue.
/// Orleans names that silo then, so the silo states the caller in the request context (S36).
/// </summary>
/// <remarks>
/// A statement counts only from a silo, and only for the grain that it names. The application cannot make one: it is dropped from every
/// call that the application sends, and taken from every call before the application's code runs.
/// </remarks>
internal static class CallSource
{
    /// <summary>Its value is the target and the source, as types that a silo of 0.2.0 can read.</summary>
    public const string Key = "aa.strong.source";

    private static readonly AsyncLocal<GrainId?> Acting = new();

    /// <summary>The system target as which the running code calls; null unless it is ours.</summary>
    public static GrainId? Service => Acting.Value;

    /// <summary>Whether <see cref="Replace"/> has anything to do.</summary>
    public static bool NeedsReplacing => Acting.Value is not null || RequestContext.Get(Key) is not null;

    /// <summary>The id for a service of ours that stands in for one of Orleans' system targets.</summary>
    public static GrainId ServiceId(string name, SiloAddress silo) =>
        SystemTargetGrainId.Create(SystemTargetGrainId.CreateGrainType($"aa.{name}"), silo).GrainId;

    /// <summary>Makes the calls of the calling async method come from a system target, as Orleans' ticks and events do.</summary>
    public static void ActAs(GrainId service) => Acting.Value = service;

    /// <summary>Whether it is a grain, or other code in a silo: Orleans names that client after the silo that hosts it.</summary>
    public static bool IsInSilo(GrainId? sender) => sender is not { } id || !id.IsClient() || id.Key.AsSpan().StartsWith("hosted-"u8);

    /// <summary>Who has made a call that has arrived.</summary>
    public static GrainId? Of(IIncomingGrainCallContext call) =>
        FindStated(call.TargetId) is { } stated && IsInSilo(call.SourceId) ? stated : call.SourceId;

    /// <summary>Who makes a call that is about to leave.</summary>
    public static GrainId? Of(GrainId target, IGrainContextAccessor contexts) => FindStated(target) ?? contexts.GrainContext?.GrainId;

    /// <summary>Who has made a call that has arrived. The statement is not meant for the code that runs it.</summary>
    public static GrainId? Take(IIncomingGrainCallContext call)
    {
        var source = Of(call);
        RequestContext.Remove(Key);
        return source;
    }

    /// <summary>States the source of the next call to a grain; null withdraws any statement.</summary>
    public static void State(GrainId target, GrainId? source)
    {
        if (source is { } caller) RequestContext.Set(Key, (target, caller));
        else RequestContext.Remove(Key);
    }

    /// <summary>States the source only if Orleans would name another, as it does once a call has left its caller's turn.</summary>
    public static void Restore(GrainId target, GrainId? source, IGrainContextAccessor contexts)
    {
        if (Of(target, contexts) != source) State(target, source);
    }

    /// <summary>For a call through a reference: drops whatever the application has put under the key, and states our service.</summary>
    public static void Replace(GrainId target)
    {
        State(target, Acting.Value);
        // Whatever Orleans starts for this call must not go on as our service.
        Acting.Value = null;
    }

    private static GrainId? FindStated(GrainId target) =>
        RequestContext.Get(Key) is ValueTuple<GrainId, GrainId>(var stated, var source) && stated == target ? source : null;
}
