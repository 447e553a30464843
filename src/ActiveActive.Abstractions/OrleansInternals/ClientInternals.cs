using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What gateways and front ends use of the internals of Orleans' client.</summary>
internal static class ClientInternals
{
    /// <summary>The service that has a client's id.</summary>
    public static Type Details => field ??= TypeOf("Core", "LocalClientDetails");

    public static Func<object, object> IdInDetails => field ??= Getter<object>(Details, "ClientId");

    private static FieldInfo Id => field ??= Field(Details, "<ClientId>k__BackingField");

    private static ConstructorInfo ClientId => field ??= Constructor(Id.FieldType, typeof(GrainId));

    public static Type Runtime => field ??= TypeOf("Core", "OutsideRuntimeClient");

    private static FieldInfo Observers => field ??= Field(Runtime, "localObjects");

    private static MethodInfo Add => field ??= Method(Observers.FieldType, "TryRegister", 2);

    private static MethodInfo Remove => field ??= Method(Observers.FieldType, "TryDeregister", 1);

    private static ConstructorInfo ObserverId =>
        field ??= Constructor(TypeOf("Core.Abstractions", "Runtime.ObserverGrainId"), typeof(GrainId));

    private static Func<object, object?[]> Buckets => field ??= Getter<object?[]>(Runtime, "MessageCenter", "grainBuckets");

    /// <summary>The function by which a client finds a hash code's bucket.</summary>
    private static Func<int, uint, uint> Modulo => field ??= Array.Find(
            TypeOf("Core", "Messaging.ClientMessageCenter").GetMethods(BindingFlags.Static | BindingFlags.NonPublic),
            method => method.Name.Contains("GetHashCodeModulo", StringComparison.Ordinal))?.CreateDelegate<Func<int, uint, uint>>()
        ?? throw Changed("how a client chooses a connection");

    /// <summary>Makes the <see cref="Details"/> of a client, with a chosen id.</summary>
    public static object DetailsWith(GrainId id, IServiceProvider client)
    {
        var details = ActivatorUtilities.CreateInstance(client, Details);
        Id.SetValue(details, ClientId.Invoke([id]));
        return details;
    }

    /// <summary>A client's table of observers.</summary>
    public static object ObserversOf(IServiceProvider client) => Observers.GetValue(client.GetRequiredService(Runtime))!;

    public static void Register(object table, GrainId id, IAddressable observer) =>
        Add.Invoke(table, [observer, ObserverId.Invoke([id])]);

    public static void Deregister(object table, GrainId id) => Remove.Invoke(table, [ObserverId.Invoke([id])]);

    /// <summary>The object that takes the events of all subscriptions of a client. Its first subscription makes it.</summary>
    public static IAddressable StreamConsumerOf(IServiceProvider client) => (IAddressable)typeof(IGrainExtensionBinder)
        .GetMethod(nameof(IGrainExtensionBinder.GetExtension))!.MakeGenericMethod(StreamInternals.ConsumerType)
        .Invoke(client.GetRequiredService<IGrainContextAccessor>().GrainContext, BindingFlags.DoNotWrapExceptions, null, null, null)!;

    /// <summary>The connection that a started client keeps for each bucket of grains.</summary>
    public static object?[] ConnectionsOf(IServiceProvider client) => Buckets(client.GetRequiredService(Runtime));

    public static int BucketOf(GrainId grain, int buckets) => (int)Modulo(grain.GetHashCode(), (uint)buckets);
}
