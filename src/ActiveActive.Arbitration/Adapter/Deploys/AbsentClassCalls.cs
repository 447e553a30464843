using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>Calls grains of a class that this silo lacks. If its whole site does, Orleans cannot even place a relay (S30).</summary>
internal sealed class AbsentClassCalls(IGrainReferenceRuntime calls, IServiceProvider services) : IGrainReferenceRuntime
{
    // Resolved late: they depend on the services that make references.
    private DeployedClasses Classes => field ??= services.GetRequiredService<DeployedClasses>();

    private MissingClasses Missing => field ??= services.GetRequiredService<MissingClasses>();

    public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        await TryCallElsewhereAsync(reference, request, options) is { } answer
            ? (T?)answer.Result
            : await calls.InvokeMethodAsync<T>(reference, request, options);

    public async ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        if (await TryCallElsewhereAsync(reference, request, options) is null) await calls.InvokeMethodAsync(reference, request, options);
    }

    public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
        InvokeMethodAsync(reference, request, options).AsTask().Ignore();

    public object Cast(IAddressable grain, Type interfaceType) => calls.Cast(grain, interfaceType);

    /// <returns>Null if it is for Orleans to place the call, or to refuse it.</returns>
    private async ValueTask<Response?> TryCallElsewhereAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
    {
        var call = Addressee.Of(reference);
        if (Classes.RunsInSite(call)) return null;
        await services.GetRequiredService<PeerClasses>().RefreshAsync();
        var bounds = services.GetRequiredService<WaitingWork>();
        var (began, limit) = (bounds.Time.GetTimestamp(), (request.GetDefaultResponseTimeout() ?? bounds.Patience) * 0.9);
        for (var tries = 0; !Classes.RunsInSite(call); tries++)
        {
            if (!IsSharedElsewhere(call)) return Missing.IsDelivery(call) ? throw Missing.Refusal(call) : null;
            try
            {
                if (await services.GetRequiredService<DirectCalls>().TryCallOwnerAsync(reference, request, options) is { } answer)
                    return answer;
            }
            catch (ActiveActiveException refusal) when (refusal.Awaited == call.Grain)
            {
                // That site is moving the group.
            }

            await Missing.AskAsync(call);
            if (Missing.IsDelivery(call) || bounds.Time.GetElapsedTime(began) >= limit) throw Missing.Refusal(call).Awaiting(default);
            await Task.Delay(RedirectedCalls.Backoff.After(tries), bounds.Time, request.GetCancellationToken());
        }

        return null;
    }

    private bool IsSharedElsewhere(Addressee call) => Classes.Elsewhere.Values.SelectMany(site => site)
        .Any(silo => Classes.Runs(silo, call) && silo.Find(call.Grain.Type)!.HasStrongState());
}
