using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.GrainReferences;

namespace ActiveActive;

/// <summary>
/// Recognises services by how Orleans registers them, without making them: a provider may connect when it is made. A silo tries each of
/// these on a sample when it starts.
/// </summary>
internal static class OrleansRegistrations
{
    public static Type OutgoingTraces => OrleansMembers.TypeOf("Core", "Runtime.ActivityPropagationOutgoingGrainCallFilter");

    public static Type IncomingTraces => OrleansMembers.TypeOf("Core", "Runtime.ActivityPropagationIncomingGrainCallFilter");

    /// <summary>The hosted service that runs a silo.</summary>
    public static Type SiloHost => field ??= OrleansMembers.TypeOf("Runtime", "Hosting.SiloHostedService");

    /// <summary>Whether an assembly is Orleans' own. Other people's libraries have such names, too.</summary>
    public static bool IsOrleans(Assembly assembly) => assembly.GetName().Name!.StartsWith("Orleans.", StringComparison.Ordinal)
        && assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product == "Microsoft Orleans";

    /// <summary>The class of a service that is registered by its class, so that we can make it with other arguments; else null.</summary>
    public static Type? RegisteredClass(this ServiceDescriptor service) =>
        service.IsKeyedService ? service.KeyedImplementationType : service.ImplementationType;

    /// <summary>The class whose code has registered a service by a factory; null for any other service.</summary>
    public static Type? Registrar(this ServiceDescriptor service) =>
        FactoryOf(service)?.Method.DeclaringType is { } type ? type.DeclaringType ?? type : null;

    /// <summary>Orleans registers closures: that of a provider is generic over its class, that of a grain service holds it.</summary>
    public static Type LikelyClass(this ServiceDescriptor service)
    {
        if (FactoryOf(service) is not { } factory)
            return service.RegisteredClass()
                ?? (service.IsKeyedService ? service.KeyedImplementationInstance : service.ImplementationInstance)!.GetType();
        if (factory.Target?.GetType() is not { } closure || !IsOrleans(closure.Assembly)) return factory.Method.ReturnType;
        return closure.GenericTypeArguments.Concat(HeldBy(factory).OfType<Type>())
            .FirstOrDefault(service.ServiceType.IsAssignableFrom, factory.Method.ReturnType);
    }

    /// <summary>For a stream provider's component Orleans registers a closure over its <c>Create</c>. This is what that returns.</summary>
    public static IEnumerable<Type> CreatedClasses(this ServiceDescriptor service) =>
        HeldBy(FactoryOf(service)).OfType<Delegate>().Select(create => create.Method.ReturnType);

    /// <summary>A second one of Orleans' runtime for references, with only these outgoing filters.</summary>
    public static IGrainReferenceRuntime CallsWith(IServiceProvider services, params List<IOutgoingGrainCallFilter> filters) =>
        (IGrainReferenceRuntime)ActivatorUtilities.CreateInstance(
            services, OrleansMembers.TypeOf("Core", "Runtime.GrainReferenceRuntime"), filters);

    /// <summary>
    /// Gives Orleans' references another runtime. The registered <see cref="IGrainReferenceRuntime"/> stays Orleans' own, because Orleans'
    /// <c>IGrainFactory</c> accepts no other.
    /// </summary>
    public static void CallThrough(IServiceCollection services, Func<IServiceProvider, IGrainReferenceRuntime> runtime)
    {
        for (var i = 0; i < services.Count; i++)
            if (services[i] is { IsKeyedService: false } made && made.RegisteredClass() is { } orleans
                && made.ServiceType == typeof(IGrainReferenceActivatorProvider))
                services[i] = ServiceDescriptor.Singleton(provider =>
                    (IGrainReferenceActivatorProvider)ActivatorUtilities.CreateInstance(new WithRuntime(provider, runtime), orleans));
    }

    /// <summary>Where a storage provider may keep its serializer.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type? provider) => provider is null ? []
        : provider.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic).Concat(FieldsOf(provider.BaseType));

    private static Delegate? FactoryOf(ServiceDescriptor service) =>
        service.IsKeyedService ? service.KeyedImplementationFactory : service.ImplementationFactory;

    private static IEnumerable<object?> HeldBy(Delegate? closure) =>
        closure?.Target?.GetType().GetFields().Select(held => held.GetValue(closure.Target)) ?? [];

    private sealed class WithRuntime(IServiceProvider services, Func<IServiceProvider, IGrainReferenceRuntime> runtime) : IServiceProvider
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IGrainReferenceRuntime) ? runtime(services)
            : serviceType == typeof(IServiceProvider) ? this
            : services.GetService(serviceType);
    }
}
