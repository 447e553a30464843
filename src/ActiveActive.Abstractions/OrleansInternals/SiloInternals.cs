using System.Linq.Expressions;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using Orleans.Versions.Compatibility;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What silos use of the internals of Orleans' runtime and reminders.</summary>
internal static class SiloInternals
{
    public delegate bool TryFindClient(GrainId client, out List<GrainAddress>? gateways);

    /// <summary>The interface by which a caller cancels a call.</summary>
    public static Type CallCancellation => field ??= TypeOf("Core", "Runtime.IGrainCallCancellationExtension");

    /// <summary>The component that says which of an activation's calls interleave.</summary>
    public static Type CanInterleave => field ??= TypeOf("Runtime", "Runtime.GrainCanInterleave");

    public static Func<object, IGrainReferenceRuntime> RuntimeOfReference =>
        field ??= Getter<IGrainReferenceRuntime>(typeof(GrainReference), "Runtime");

    public static Func<object, IRingRange?> RangeOfService =>
        field ??= Getter<IRingRange?>(TypeOf("Runtime", "Runtime.GrainService"), "RingRange");

    /// <summary>The locator of Orleans' default directory, whose entries end with the silo that has them.</summary>
    public static Type DefaultLocator => field ??= TypeOf("Runtime", "Runtime.GrainDirectory.DhtGrainLocator");

    private static Type Invoker => field ??= TypeOf("Core", "Runtime.GrainMethodInvoker");

    private static Func<object, ushort> VersionOfInvoker => field ??= Getter<ushort>(Invoker, "message", "InterfaceVersion");

    private static Func<object, object> MessageOfInvoker => field ??= Getter<object>(Invoker, "message");

    private static MethodInfo AddInvalidAddress => field ??= Method(TypeOf("Core", "Runtime.Message"), "AddToCacheInvalidationHeader", 2);

    private static MethodInfo GetDirector =>
        field ??= Method(TypeOf("Runtime", "Runtime.Versions.Compatibility.CompatibilityDirectorManager"), "GetDirector", 1);

    private static Type Clients => TypeOf("Runtime", "Runtime.GrainDirectory.ILocalClientDirectory");

    private static (MethodInfo Local, MethodInfo Anywhere) ClientLookups =>
        (Method(Clients, "TryLocalLookup", 2), Method(Clients, "Lookup", 1));

    public static Type Locators => field ??= TypeOf("Runtime", "Runtime.GrainDirectory.GrainLocatorResolver");

    public static FieldInfo ChooseLocator =>
        Field(Locators, "getLocatorInternal") is var choose && choose.FieldType == typeof(Func<GrainType, IGrainLocator>)
            ? choose : throw Changed("how it chooses a grain's directory");

    private static MethodInfo FindTarget => field ??= Method(TypeOf("Runtime", "Runtime.ActivationDirectory"), "FindTarget", 1);

    private static FieldInfo GrainOfReminder => field ??= Field(TypeOf("Reminders", "ReminderData"), nameof(GrainId));

    private static FieldInfo ETagOfReminder => field ??= Field(TypeOf("Reminders", "ReminderData"), "ETag");

    /// <summary>The version of the interface that its caller has.</summary>
    public static ushort VersionOf(IIncomingGrainCallContext call) =>
        call.GetType() == Invoker ? VersionOfInvoker(call) : throw Changed("the context of a call");

    /// <summary>Makes the answer to a call remove the called activation from the address cache of the silo that it goes to.</summary>
    public static void InvalidateAddress(IIncomingGrainCallContext call) =>
        AddInvalidAddress.Invoke(MessageOfInvoker(call), [call.TargetContext.Address, null]);

    /// <summary>By the settings, and by what <c>IManagementGrain</c> has changed since.</summary>
    public static Func<GrainInterfaceType, ICompatibilityDirector> Compatibility(IServiceProvider silo) =>
        GetDirector.CreateDelegate<Func<GrainInterfaceType, ICompatibilityDirector>>(silo.GetRequiredService(GetDirector.DeclaringType!));

    public static (TryFindClient Local, Func<GrainId, ValueTask<List<GrainAddress>>> Anywhere) ClientDirectory(IServiceProvider silo) => (
        ClientLookups.Local.CreateDelegate<TryFindClient>(silo.GetRequiredService(Clients)),
        ClientLookups.Anywhere.CreateDelegate<Func<GrainId, ValueTask<List<GrainAddress>>>>(silo.GetRequiredService(Clients)));

    /// <summary>Through what a silo asks the directory of each grain type.</summary>
    public static Func<GrainType, IGrainLocator> LocatorsOf(IServiceProvider silo) =>
        (Func<GrainType, IGrainLocator>)ChooseLocator.GetValue(silo.GetRequiredService(Locators))!;

    /// <summary>Finds a grain's activation in a silo, also one that is beginning or ending.</summary>
    public static Func<GrainId, IGrainContext?> ActivationsOf(IServiceProvider silo) =>
        FindTarget.CreateDelegate<Func<GrainId, IGrainContext?>>(silo.GetRequiredService(FindTarget.DeclaringType!));

    /// <summary>Makes references of a generated class.</summary>
    public static Func<GrainReferenceShared, IdSpan, GrainReference> FactoryOf(Type proxy)
    {
        ParameterExpression[] parameters = [Expression.Parameter(typeof(GrainReferenceShared)), Expression.Parameter(typeof(IdSpan))];
        return Expression.Lambda<Func<GrainReferenceShared, IdSpan, GrainReference>>(
            Expression.New(Constructor(proxy, typeof(GrainReferenceShared), typeof(IdSpan)), parameters), parameters).Compile();
    }

    /// <summary>Whose reminder one of Orleans' own handles is for; null for any other handle.</summary>
    public static GrainId? GrainOf(object reminder) =>
        reminder.GetType() == GrainOfReminder.DeclaringType && GrainOfReminder.GetValue(reminder) is GrainId { IsDefault: false } grain
            ? grain
            : null;

    /// <summary>The ETag in one of Orleans' own handles; null for any other handle.</summary>
    public static string? ETagOf(object reminder) =>
        reminder.GetType() == ETagOfReminder.DeclaringType ? (string?)ETagOfReminder.GetValue(reminder) : null;

    /// <summary>Removes an entry of the request context also for the code that is waiting for the running method.</summary>
    public static bool RemoveInPlace(string key) => RequestContext.Entries is Dictionary<string, object> entries && entries.Remove(key);
}
