using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;

namespace ActiveActive.Silo;

/// <summary>
/// Finds out whether a class asks which silos there are: through its constructor, in its own code, or through a service of the application.
/// Each site is a cluster of its own, so the answer lacks the other sites' silos.
/// </summary>
internal sealed class MembershipUse(IServiceCollection services)
{
    private const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly HashSet<Type> Sources =
    [
        typeof(IClusterMembershipService), typeof(ISiloStatusOracle), typeof(IMembershipTable), typeof(IClusterManifestProvider),
        typeof(Orleans.Messaging.IGatewayListProvider), typeof(Orleans.Runtime.MembershipService.SiloMetadata.ISiloMetadataCache),
    ];

    private static readonly ConditionalWeakTable<Type, MemberInfo[]> Mentions = new();

    /// <summary>What it asks, in words; null if nothing.</summary>
    public string? Find(Type type) => Find(type, []);

    private static bool IsApplications(Type type) => !GrainSharing.IsOfRuntime(type)
        && type.Assembly.GetName().Name?.Split('.')[0] is not ("System" or "Microsoft");

    /// <summary>The types that it is given or asks for, and the methods of Orleans' management grain that list silos.</summary>
    private static MemberInfo[] MentionsOf(Type type) =>
    [
        .. type.GetConstructors().SelectMany(constructor => constructor.GetParameters()).Select(parameter => parameter.ParameterType),
        .. CallsIn(type).SelectMany(AskedBy),
    ];

    private static MemberInfo[] AskedBy(MethodBase called)
    {
        if (called.DeclaringType == typeof(IManagementGrain) && called.Name.EndsWith("Hosts", StringComparison.Ordinal)) return [called];
        if (called.DeclaringType is { } owner && Sources.Contains(owner)) return [owner];
        return called.IsGenericMethod && called.Name.EndsWith("Service", StringComparison.Ordinal) ? [.. called.GetGenericArguments()] : [];
    }

    /// <summary>Lambdas and asynchronous methods are in nested classes.</summary>
    private static IEnumerable<MethodBase> CallsIn(Type type) =>
        type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared)).SelectMany(CallsOf)
            .Concat(type.GetNestedTypes(Declared).Where(nested => nested.Name.StartsWith('<')).SelectMany(CallsIn));

    /// <summary>An operand that looks like a call costs only a failed lookup, so the other instructions are not decoded.</summary>
    private static IEnumerable<MethodBase> CallsOf(MethodBase method)
    {
        const byte MemberReference = 0x0A, GenericMethod = 0x2B;
        var code = Try(() => method.GetMethodBody()?.GetILAsByteArray()) ?? [];
        var (ofType, ofMethod) = (method.DeclaringType!.GetGenericArguments(), method.IsGenericMethod ? method.GetGenericArguments() : []);
        for (var i = 0; i + 4 < code.Length; i++)
        {
            if ((code[i] != OpCodes.Call.Value && code[i] != OpCodes.Callvirt.Value)
                || code[i + 4] is not (MemberReference or GenericMethod)) continue;
            var token = BinaryPrimitives.ReadInt32LittleEndian(code.AsSpan(i + 1));
            if (Try(() => method.Module.ResolveMethod(token, ofType, ofMethod)) is { } called) yield return called;
        }
    }

    /// <summary>Code that needs an assembly which is not deployed never runs.</summary>
    private static T? Try<T>(Func<T?> read) where T : class
    {
        try
        {
            return read();
        }
        catch (Exception error) when (
            error is ArgumentException or BadImageFormatException or IOException or TypeLoadException or MissingMemberException)
        {
            return null;
        }
    }

    private string? Find(Type type, HashSet<Type> seen)
    {
        if (!IsApplications(type) || !seen.Add(type)) return null;
        foreach (var mention in Mentions.GetValue(type, one => Try(() => MentionsOf(one)) ?? []))
        {
            if (mention is not Type service) return $"{nameof(IManagementGrain)}.{mention.Name}";
            if (Sources.Contains(service)) return service.Name;
            foreach (var registered in services.Where(one => one.ServiceType == service))
                if (registered.LikelyClass() is var used && Find(used, seen) is { } asked) return $"{asked} through {used.Name}";
        }

        return type.BaseType is { } parent ? Find(parent, seen) : null;
    }
}
