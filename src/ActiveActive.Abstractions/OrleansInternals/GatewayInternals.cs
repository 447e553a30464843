using System.Collections;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What a stopping silo uses of Orleans' gateway, to which clients connect. One of the <see cref="OptionalHooks"/>.</summary>
internal static class GatewayInternals
{
    private static Type Center => field ??= TypeOf("Runtime", "Runtime.Messaging.MessageCenter");

    private static Type Gateway => field ??= TypeOf("Runtime", "Runtime.Messaging.Gateway");

    private static Type Client => field ??= TypeOf("Runtime", "Runtime.Messaging.Gateway+ClientState");

    private static Func<object, object?> GatewayOfCenter => field ??= Getter<object?>(Center, "Gateway");

    private static Func<object, IDictionary> Clients => field ??= Getter<IDictionary>(Gateway, "clients");

    private static Func<object, bool> IsConnected => field ??= Getter<bool>(Client, "IsConnected");

    private static Func<object, GrainId> IdOfClient => field ??= Getter<GrainId>(Client, "Id", "GrainId");

    public static GrainId[] ConnectedClients(IServiceProvider silo) => GatewayOfCenter(silo.GetRequiredService(Center)) is { } gateway
        ? [.. Clients(gateway).Values.Cast<object>().Where(IsConnected).Select(IdOfClient)]
        : [];
}
