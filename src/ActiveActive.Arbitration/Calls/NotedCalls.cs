using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.GrainReferences;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes the silo's grain calls as Orleans does, and records when a call to a grain with strong state calls another grain.
/// </summary>
/// <remarks>Costs one ambient value lookup on every call; an outgoing call filter would allocate.</remarks>
internal sealed class NotedCalls(IGrainReferenceRuntime orleans) : IGrainReferenceRuntime
{
    /// <summary>
    /// Makes references use it. The silo's <see cref="IGrainReferenceRuntime"/> stays Orleans' own, because Orleans' <c>IGrainFactory</c>
    /// accepts no other.
    /// </summary>
    /// <param name="references">Services that create Orleans' references and supply their runtime.</param>
    public static void MakeReferences(IServiceCollection references)
    {
        for (var i = 0; i < references.Count; i++)
            if (references[i] is { IsKeyedService: false, ImplementationType: { } orleans } made
                && made.ServiceType == typeof(IGrainReferenceActivatorProvider))
                references[i] = ServiceDescriptor.Singleton(
                    provider => (IGrainReferenceActivatorProvider)ActivatorUtilities.CreateInstance(new Services(provider), orleans));
    }

    /// <inheritdoc/>
    public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        Note(options);
        return orleans.InvokeMethodAsync<T>(reference, request, options);
    }

    /// <inheritdoc/>
    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        Note(options);
        return orleans.InvokeMethodAsync(reference, request, options);
    }

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        Note(options);
        orleans.InvokeMethod(reference, request, options);
    }

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => orleans.Cast(grain, interfaceType);

    /// <summary>Notes a call.</summary>
    public static void Note(InvokeMethodOptions options)
    {
        if ((options & InvokeMethodOptions.ReadOnly) == 0) StrongCallScope.Current?.MarkApplied();
    }

    private sealed class Services(IServiceProvider services) : IServiceProvider
    {
        public object? GetService(Type serviceType) =>
            serviceType == typeof(IGrainReferenceRuntime) ? services.GetRequiredService<NotedCalls>()
            : serviceType == typeof(IServiceProvider) ? this
            : services.GetService(serviceType);
    }
}
