using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace ActiveActive;

/// <summary>Runs the outgoing filters once around a whole call, with all its redirects and waits (S31).</summary>
internal sealed class FilteredCalls(
    IGrainReferenceRuntime calls, IOutgoingGrainCallFilter[] filters, IOutgoingGrainCallFilter[] ofOwnCalls, Func<IGrainContext?>? caller)
    : IGrainReferenceRuntime
{
    /// <summary>In a silo, the application's filters see none of our calls.</summary>
    public static IGrainReferenceRuntime InSilo(
        IGrainReferenceRuntime calls, IServiceProvider services, Func<IGrainContext?>? caller = null) =>
        services.GetServices<IOutgoingGrainCallFilter>().ToArray() is [_, ..] filters
            ? new FilteredCalls(calls, filters, Array.FindAll(filters, OwnCalls.AreSeenBy), caller)
            : calls;

    /// <summary>In a client they see ours too, so that they can add what the silos' incoming filters demand.</summary>
    public static IGrainReferenceRuntime InClient(IGrainReferenceRuntime calls, IServiceProvider services) =>
        services.GetServices<IOutgoingGrainCallFilter>().ToArray() is [_, ..] filters
            ? new FilteredCalls(calls, filters, filters, caller: null)
            : calls;

    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        (await RunAsync(reference, request, async () =>
            Response.FromResult(await calls.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false)))
            .ConfigureAwait(false)).GetResult<T>();

    public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        new(RunAsync(reference, request, async () =>
        {
            await calls.InvokeMethodAsync(reference, request, options).ConfigureAwait(false);
            return Response.Completed;
        }));

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        InvokeMethodAsync(reference, request, options).AsTask().Ignore();

    public object Cast(IAddressable grain, Type interfaceType) => calls.Cast(grain, interfaceType);

    private async Task<Response> RunAsync(GrainReference reference, IInvokable request, Func<Task<Response>> send)
    {
        var call = new OutgoingCall(reference, request, caller?.Invoke(), OwnCalls.Includes(request) ? ofOwnCalls : filters, send);
        await call.Invoke().ConfigureAwait(false);
        return call.Response!;
    }
}
