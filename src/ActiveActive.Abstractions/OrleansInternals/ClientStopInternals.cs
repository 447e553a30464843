using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What lets a client lose no call when one of its silos stops. One of the <see cref="OptionalHooks"/>.</summary>
internal static class ClientStopInternals
{
    private static Type Runtime => ClientInternals.Runtime;

    private static Func<object, IDictionary> OpenCalls => field ??= Getter<IDictionary>(Runtime, "callbacks");

    private static Func<object, SiloAddress?> GatewayOfCall =>
        field ??= Getter<SiloAddress?>(TypeOf("Core", "Runtime.CallbackData"), "Message", "TargetSilo");

    private static MethodInfo Mask => field ??= Method(TypeOf("Core", "Messaging.GatewayManager"), "MarkAsUnavailableForSend", 1);

    /// <summary>What a client does when Orleans tells it that a silo is stopping.</summary>
    public static void StopSending(IServiceProvider client, SiloAddress gateway) =>
        Mask.Invoke(client.GetRequiredService(Mask.DeclaringType!), [gateway]);

    /// <summary>Its unanswered calls, each with the gateway that it was sent through.</summary>
    public static IEnumerable<OpenCall> OpenCallsOf(IServiceProvider client) =>
        OpenCalls(client.GetRequiredService(Runtime)).Values.Cast<object>().Select(call => new OpenCall(call, GatewayOfCall(call)));
}
