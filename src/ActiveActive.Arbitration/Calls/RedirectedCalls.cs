using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>Follows one redirect within the cluster: by then the misplaced activation is gone, and placement knows the owner.</summary>
/// <remarks>A silo that runs a request in-process clears its arguments afterwards, so resending it would make a call with only default
/// values. The arguments are therefore saved and restored. A call without arguments allocates nothing here.</remarks>
internal sealed class RedirectedCalls(IGrainReferenceRuntime orleans, IServiceProvider services) : IGrainReferenceRuntime
{
    // Resolved late: both depend on the services that make references.
    private StrongStateRuntime Runtime => field ??= services.GetRequiredService<StrongStateRuntime>();

    private DirectCalls Direct => field ??= services.GetRequiredService<DirectCalls>();

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (DirectCalls.MayTake(request) && await Direct.TryCallAsync(reference, request, options).ConfigureAwait(false) is { } answer)
            return (T?)answer.Result;
        var arguments = Arguments(request);
        try
        {
            return await orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
        }
        catch (NotOwnerException owner) when (IsHere(reference, owner))
        {
            Restore(request, arguments);
        }

        return await orleans.InvokeMethodAsync<T>(reference, request, options).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (DirectCalls.MayTake(request) && await Direct.TryCallAsync(reference, request, options).ConfigureAwait(false) is not null)
            return;
        var arguments = Arguments(request);
        try
        {
            await orleans.InvokeMethodAsync(reference, request, options).ConfigureAwait(false);
            return;
        }
        catch (NotOwnerException owner) when (IsHere(reference, owner))
        {
            Restore(request, arguments);
        }

        await orleans.InvokeMethodAsync(reference, request, options).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        orleans.InvokeMethod(reference, request, options);

    /// <inheritdoc/>
    public object Cast(IAddressable grain, Type interfaceType) => orleans.Cast(grain, interfaceType);

    /// <summary>
    /// Records the owner; returns whether it owns the called grain and is in this cluster. A redirect for another group comes from a nested
    /// call.
    /// </summary>
    private bool IsHere(GrainReference called, NotOwnerException owner)
    {
        Runtime.Engine.Locator.Learn(owner);
        return owner.OwnerSite == Runtime.Engine.Site && owner.Group == Runtime.GroupOf(called.GrainId);
    }

    private static object?[]? Arguments(IInvokable request)
    {
        var count = request.GetArgumentCount();
        if (count == 0) return null;
        var arguments = new object?[count];
        for (var i = 0; i < count; i++) arguments[i] = request.GetArgument(i);
        return arguments;
    }

    private static void Restore(IInvokable request, object?[]? arguments)
    {
        for (var i = 0; i < arguments?.Length; i++) request.SetArgument(i, arguments[i]!);
    }
}
