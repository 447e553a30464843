using System.Buffers;
using ActiveActive.SiteLink;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;
using Orleans.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>
/// Runs calls that another site forwards because this site owns the state. Returns the grain's response, including exceptions; if the state
/// has moved again, the call is not forwarded a second time.
/// </summary>
/// <remarks>Grain call services are resolved on the first call: they need the link, which needs its handlers.</remarks>
internal sealed class StrongCallHandler(
    IServiceProvider services, Serializer<ForwardedCall> calls, Serializer<Response> responses) : ISiteLinkHandler
{
    private readonly Lazy<(IGrainFactory Grains, RedirectedCalls Calls, OtherSiteCalls OtherSites)> _orleans = new(() => (
        services.GetRequiredService<IGrainFactory>(), services.GetRequiredService<RedirectedCalls>(),
        services.GetRequiredService<OtherSiteCalls>()));

    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.call";

    private StrongStateRuntime Runtime => field ??= services.GetRequiredService<StrongStateRuntime>();

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var call = calls.Read(request, "call");
        if (call?.Request is not IInvokable invokable
            || _orleans.Value.Grains.GetGrain(call.Target, call.Interface) is not GrainReference target)
            throw new InvalidRequestException("payload", "the request is not a grain call.");
        foreach (var (key, value) in call.Context) RequestContext.Set(key, value);
        RequestContext.Set(StrongGroups.NotForwarded, call.Target);
        for (var i = 0; i < invokable.GetArgumentCount(); i++)
        {
            if (invokable.GetArgument(i) is CancellationToken) invokable.SetArgument(i, cancellationToken);
            if (invokable.GetArgument(i) is GrainReference argument)
                invokable.SetArgument(i, _orleans.Value.OtherSites.Translate(argument, request.From));
        }

        response.Write(Encode(await AnswerAsync(target, invokable)));
    }

    /// <summary>
    /// A result without a codec yields the serialization failure, as within one cluster. The call has ended, and its outcome is known.
    /// </summary>
    private byte[] Encode(Response answer)
    {
        try
        {
            return responses.SerializeToArray(answer);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return responses.SerializeToArray(Response.FromException(error));
        }
    }

    private async Task<Response> AnswerAsync(GrainReference target, IInvokable invokable)
    {
        Runtime.HandOvers.OnForwarded(1);
        try
        {
            var options = invokable is RequestBase made ? made.Options : InvokeMethodOptions.None;
            if ((options & InvokeMethodOptions.OneWay) != 0)
            {
                if (!Runtime.IsStrong(target.GrainId))
                {
                    _orleans.Value.Calls.InvokeMethod(target, invokable, options);
                    return Response.Completed;
                }

                // If the group has moved, the sender has to follow it: this silo may be stopping.
                options &= ~InvokeMethodOptions.OneWay;
                StrongRedirects.SendAwaited();
            }

            // A stopping silo could not activate the relay that would say so.
            if (Runtime.FindLeft(target.GrainId) is { } left) return StrongRefusals.ResponseTo(invokable, left);
            if (invokable is TransactionRequestBase { TransactionInfo: { } attempt })
                return await JoinAsync(target, invokable, options, attempt);
            return Response.FromResult(await _orleans.Value.Calls.InvokeMethodAsync<object>(target, invokable, options));
        }
        catch (Exception error)
        {
            return Response.FromException(error);
        }
        finally
        {
            Runtime.HandOvers.OnForwarded(-1);
        }
    }

    /// <summary>Locks that the call acquires are returned with its response.</summary>
    private async Task<Response> JoinAsync(
        GrainReference target, IInvokable invokable, InvokeMethodOptions options, TransactionInfo attempt)
    {
        NotOwnerException? redirect = null;
        var answer = await TransactionScope.RunAsync(services, attempt, async () =>
        {
            try
            {
                return await _orleans.Value.Calls.InvokeMethodAsync<object>(target, invokable, options);
            }
            catch (NotOwnerException moved)
            {
                // Thrown here, it would abort the transaction, which only has to follow it.
                redirect = moved;
                return null;
            }
            catch (Exception error) when (TransactionCalls.AsOrleans(invokable, error) is var told && told != error)
            {
                throw told;
            }
        });
        return redirect is null ? answer : TransactionResponse.Create(Response.FromException(redirect), attempt);
    }
}
