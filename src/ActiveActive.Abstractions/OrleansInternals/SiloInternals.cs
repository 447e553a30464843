using System.Collections;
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

    public delegate Task<bool> VoteAgainst(SiloAddress silo, SiloAddress? witness, CancellationToken cancellationToken);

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

    private static Type Caller => field ??= TypeOf("Runtime", "Runtime.InsideRuntimeClient");

    private static Func<object, IDictionary> OpenCalls => field ??= Getter<IDictionary>(Caller, "callbacks");

    private static Func<object, SiloAddress?> SiloOfCall =>
        field ??= Getter<SiloAddress?>(TypeOf("Core", "Runtime.CallbackData"), "Message", "TargetSilo");

    private static Func<object, bool> IsSystemCall =>
        field ??= Getter<bool>(TypeOf("Core", "Runtime.CallbackData"), "Message", "IsSystemMessage");

    private static FieldInfo[] Caches =>
    [
        Field(TypeOf("Runtime", "Runtime.GrainDirectory.LocalGrainDirectory"), "<DirectoryCache>k__BackingField"),
        Field(TypeOf("Runtime", "Runtime.GrainDirectory.CachedGrainLocator"), "cache"),
    ];

    private static Type Locators => field ??= TypeOf("Runtime", "Runtime.GrainDirectory.GrainLocatorResolver");

    private static Func<object, IDictionary<GrainType, IGrainLocator>> ChosenLocators =>
        field ??= Getter<IDictionary<GrainType, IGrainLocator>>(Locators, "resolvedLocators");

    private static FieldInfo ChooseLocator =>
        Field(Locators, "getLocatorInternal") is var choose && choose.FieldType == typeof(Func<GrainType, IGrainLocator>)
            ? choose : throw Changed("how it chooses a grain's directory");

    private static MethodInfo FindTarget => field ??= Method(TypeOf("Runtime", "Runtime.ActivationDirectory"), "FindTarget", 1);

    private static FieldInfo GrainOfReminder => field ??= Field(TypeOf("Reminders", "ReminderData"), nameof(GrainId));

    private static (MethodInfo Get, MethodInfo Set) Status =>
        (Method(TypeOf("Runtime", "Runtime.Silo"), "get_SystemStatus"), Method(TypeOf("Runtime", "Runtime.Silo"), "set_SystemStatus", 1));

    private static MethodInfo SinceLastMessage =>
        Method(TypeOf("Core", "Runtime.Messaging.ConnectionManager"), "GetElapsedSinceLastMessageReceived", 1);

    private static MethodInfo Suspect => Method(TypeOf("Runtime", "Runtime.MembershipService.IMembershipManager"), "TrySuspectSilo", 3);

    /// <summary>How long the open connections to another silo have been silent; null if none of them has ever had a message.</summary>
    public static Func<SiloAddress, TimeSpan?> SilenceOfPeers(IServiceProvider silo) =>
        SinceLastMessage.CreateDelegate<Func<SiloAddress, TimeSpan?>>(silo.GetRequiredService(SinceLastMessage.DeclaringType!));

    /// <summary>Casts one vote against a silo, as missed probes do. The public <c>TryKill</c> would need no second one.</summary>
    public static VoteAgainst VotesOf(IServiceProvider silo) =>
        Suspect.CreateDelegate<VoteAgainst>(silo.GetRequiredService(Suspect.DeclaringType!));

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

    /// <summary>The <c>IGrainDirectoryCache</c> of Orleans' own directory, and that of all others.</summary>
    public static IEnumerable<object?> AddressCaches(IServiceProvider silo) =>
        Caches.Select(cache => cache.GetValue(silo.GetRequiredService(cache.DeclaringType!)));

    /// <summary>Through what a silo asks the directory of each grain type.</summary>
    public static Func<GrainType, IGrainLocator> LocatorsOf(IServiceProvider silo) =>
        (Func<GrainType, IGrainLocator>)ChooseLocator.GetValue(silo.GetRequiredService(Locators))!;

    public static void ReplaceLocators(IServiceProvider silo, Func<GrainType, IGrainLocator> locators)
    {
        var resolver = silo.GetRequiredService(Locators);
        ChooseLocator.SetValue(resolver, locators);
        ChosenLocators(resolver).Clear();
    }

    /// <summary>Finds a grain's activation in a silo, also one that is beginning or ending.</summary>
    public static Func<GrainId, IGrainContext?> ActivationsOf(IServiceProvider silo) =>
        FindTarget.CreateDelegate<Func<GrainId, IGrainContext?>>(silo.GetRequiredService(FindTarget.DeclaringType!));

    /// <summary>Its unanswered grain calls.</summary>
    public static IEnumerable<OpenCall> OpenCallsOf(IServiceProvider silo) => OpenCalls(silo.GetRequiredService(Caller)).Values
        .Cast<object>().Where(call => !IsSystemCall(call)).Select(call => new OpenCall(call, SiloOfCall(call)));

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

    /// <summary>Removes an entry of the request context also for the code that is waiting for the running method.</summary>
    public static bool RemoveInPlace(string key) => RequestContext.Entries is Dictionary<string, object> entries && entries.Remove(key);

    /// <summary>Makes a silo that is starting take itself for running; returns whether it was starting.</summary>
    public static bool PretendStarted(object silo)
    {
        var (get, set) = Status;
        if (!Equals(get.Invoke(silo, null), Field(get.ReturnType, "Starting").GetValue(null))) return false;
        set.Invoke(silo, [Field(get.ReturnType, "Running").GetValue(null)]);
        return true;
    }
}
