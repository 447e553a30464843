using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainDirectory;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What lets a stopping silo lose no call of the others. One of the <see cref="OptionalHooks"/>.</summary>
internal static class StopInternals
{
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

    private static Func<object, IDictionary<GrainType, IGrainLocator>> ChosenLocators =>
        field ??= Getter<IDictionary<GrainType, IGrainLocator>>(SiloInternals.Locators, "resolvedLocators");

    /// <summary>The <c>IGrainDirectoryCache</c> of Orleans' own directory, and that of all others.</summary>
    public static IEnumerable<object?> AddressCaches(IServiceProvider silo) =>
        Caches.Select(cache => cache.GetValue(silo.GetRequiredService(cache.DeclaringType!)));

    public static void ReplaceLocators(IServiceProvider silo, Func<GrainType, IGrainLocator> locators)
    {
        var resolver = silo.GetRequiredService(SiloInternals.Locators);
        SiloInternals.ChooseLocator.SetValue(resolver, locators);
        ChosenLocators(resolver).Clear();
    }

    /// <summary>Its unanswered grain calls.</summary>
    public static IEnumerable<OpenCall> OpenCallsOf(IServiceProvider silo) => OpenCalls(silo.GetRequiredService(Caller)).Values
        .Cast<object>().Where(call => !IsSystemCall(call)).Select(call => new OpenCall(call, SiloOfCall(call)));
}
