using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Stands in for a grain on a silo that may not run it: it has the grain's interfaces but none of its code. So the real grain is
/// created, and its <c>OnActivateAsync</c> runs, only where its state can be read. No call reaches it: <see cref="StrongIncomingFilter"/>
/// forwards them.
/// </summary>
internal class StrongRelay : DispatchProxy
{
    private static int _modules;

    /// <summary>Creates one stand-in, shared by all grains of a class.</summary>
    public static object Of(Type grainClass, RegisteredExtensions extensions)
    {
        // Orleans refuses a broadcast to a class without that interface, before any filter can forward it.
        Type[] interfaces = [.. grainClass.GetInterfaces().Where(
            own => own.IsAssignableTo(typeof(IAddressable)) || own.FullName == "Orleans.BroadcastChannel.IOnBroadcastChannelSubscribed")];
        // Dashboards and the like list grains by the names of their classes.
        var name = (grainClass.IsGenericType ? grainClass.GetGenericTypeDefinition() : grainClass).FullName!;
        var relay = Create(Join([.. interfaces.Union(extensions.Interfaces)], name), typeof(StrongRelay)).GetType();
        var type = DefineModule().DefineType(name, TypeAttributes.Public, relay);
        type.DefineConstructor(MethodAttributes.Private, CallingConventions.Standard, Type.EmptyTypes).GetILGenerator().Emit(OpCodes.Ret);
        return RuntimeHelpers.GetUninitializedObject(type.CreateType());
    }

    /// <summary>
    /// Makes an action that lets the calls of one activation interleave. A relay that took its grain's turns would hold up a call back to
    /// the grain, and calls that the grain lets interleave.
    /// </summary>
    /// <remarks>Orleans offers this for whole classes only, so the relay borrows the component of a reentrant one.</remarks>
    public static Action<IGrainContext> Interleaving(IServiceProvider services)
    {
        var type = SiloInternals.CanInterleave;
        var always = services.GetRequiredService<GrainTypeSharedContextResolver>().GetComponents(GroupLocator.GroupGrain)
            .GetComponent(type);
        var set = typeof(IGrainContext).GetMethod(nameof(IGrainContext.SetComponent))!.MakeGenericMethod(type);
        return relay => set.Invoke(relay, [always]);
    }

    /// <summary>A stand-in for an extension that the real grain would have provided; null where the real grain runs.</summary>
    public static IGrainExtension? ExtensionOf(IGrainContext? activation, Type extension) =>
        activation?.GrainInstance is StrongRelay ? (IGrainExtension)Create(extension, typeof(StrongRelay)) : null;

    /// <inheritdoc/>
    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
        throw new InvalidOperationException($"{targetMethod?.Name} was called where the grain's state is not owned.");

    /// <summary>Combines them into one interface: a proxy takes only one.</summary>
    private static Type Join(Type[] interfaces, string name)
    {
        var module = DefineModule();
        // Grain interfaces and their types may be internal.
        var access = typeof(IgnoresAccessChecksToAttribute).GetConstructor([typeof(string)])!;
        foreach (var owner in interfaces.SelectMany(PartsOf).Select(t => t.Assembly.GetName().Name).Distinct())
            ((AssemblyBuilder)module.Assembly).SetCustomAttribute(new CustomAttributeBuilder(access, [owner]));
        const TypeAttributes Interface = TypeAttributes.Public | TypeAttributes.Interface | TypeAttributes.Abstract;
        return module.DefineType(name, Interface, null, interfaces).CreateType();
    }

    private static IEnumerable<Type> PartsOf(Type type) =>
        type.HasElementType ? PartsOf(type.GetElementType()!) : type.GetGenericArguments().SelectMany(PartsOf).Append(type);

    /// <summary>A proxy finds its interface by assembly and name, and all instantiations of a generic class have one name.</summary>
    private static ModuleBuilder DefineModule()
    {
        var name = $"{nameof(StrongRelay)}{Interlocked.Increment(ref _modules)}";
        return AssemblyBuilder.DefineDynamicAssembly(new(name), AssemblyBuilderAccess.Run).DefineDynamicModule(name);
    }
}

/// <summary>The application's grain extensions. A relay has their interfaces itself, or Orleans would make them for it.</summary>
internal sealed class RegisteredExtensions(IServiceCollection services)
{
    public IEnumerable<Type> Interfaces => services.Select(service => service.ServiceKey as Type ?? service.ServiceType).Where(type =>
        type is { IsInterface: true, ContainsGenericParameters: false } && type.IsAssignableTo(typeof(IGrainExtension))
        && !type.IsAssignableTo(typeof(ISiteExtension)) && !OwnCalls.IsOurs(type) && !OrleansRegistrations.IsOrleans(type.Assembly));
}
