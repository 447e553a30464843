using System.Buffers;
using System.Collections.Concurrent;
using ActiveActive.SiteLink;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.CodeGeneration;
using Orleans.Metadata;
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
internal sealed partial class StrongCallHandler(
    IServiceProvider services, Serializer<ForwardedCall> calls, Serializer<Response> responses) : ISiteLinkHandler
{
    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.call";

    private readonly ConcurrentDictionary<GrainType, bool> _mismatched = new();
    private readonly SharedExceptions _shared = new();

    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    private GracefulStop Stop => field ??= services.GetRequiredService<GracefulStop>();

    private StrongGrains Strong => field ??= services.GetRequiredService<StrongGrains>();

    private VersionedReferences References => field ??= services.GetRequiredService<VersionedReferences>();

    private DeployedClasses Classes => field ??= services.GetRequiredService<DeployedClasses>();

    private GrainPropertiesResolver Types => field ??= services.GetRequiredService<GrainPropertiesResolver>();

    private ObserverIds Observers => field ??= services.GetRequiredService<ObserverIds>();

    /// <summary>The application's outgoing filters have run in the caller's site.</summary>
    private RedirectedCalls Unfiltered => field ??= services.GetRequiredService<RedirectedCalls>();

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken) =>
        response.Write(await AnswerAsync(request, cancellationToken));

    /// <param name="request">The call. As in Orleans, only its caller cancels the grain's token.</param>
    /// <param name="cancellationToken">Ends the wait for a call that has a token, which may be a long poll.</param>
    public async Task<byte[]> AnswerAsync(SiteLinkRequest request, CancellationToken cancellationToken)
    {
        ForwardedCall? call;
        try
        {
            using (ObserverIds.ReadFrom(request.From)) call = calls.Deserialize(request.Payload);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            var unread = services.GetRequiredService<SiteLinkCalls>().FindAddressee(request);
            return unread is { } elsewhere && !Classes.RunsHere(elsewhere)
                ? await PassOnAsync(request, elsewhere, invokable: null, cancellationToken)
                : Encode(Response.FromException(ExplainUnread(error, unread)));
        }

        if (call?.Request is not IInvokable invokable) throw new InvalidRequestException("payload", "the request is not a grain call.");
        var addressee = call.Addressee;
        if (call.Kind == CallTarget.SingleInstance && !Classes.RunsHere(addressee))
            return await PassOnAsync(request, addressee, invokable, cancellationToken);
        var target = References.To(addressee);
        call.ImportContext();
        var isOneWay = invokable is IRequest made && (made.Options & InvokeMethodOptions.OneWay) != 0;
        if (call.Kind != CallTarget.Observer) RequestContext.Set(StrongGroups.NotForwarded, call.Target);
        for (var i = 0; i < invokable.GetArgumentCount(); i++)
            if (invokable.GetArgument(i) is CancellationToken)
                invokable.SetArgument(i, isOneWay ? CancellationToken.None : request.CancelledByCaller);
        Observers.TranslateArguments(invokable, request.From, call.Target);
        var sender = call.Kind == CallTarget.Unstated ? FilteredCalls.InSilo(Unfiltered, services) : Unfiltered;
        if (FindMismatch(call, request.From) is { } refusal) return Encode(StrongRefusals.ResponseTo(invokable, refusal));

        using var passing = Stop.Pass();
        var patience = invokable.IsCancellable && !isOneWay ? cancellationToken : CancellationToken.None;
        return Encode(await AnswerAsync(sender, target, invokable).WaitAsync(patience));
    }

    /// <summary>As in Orleans, the caller gets the exception of an argument's codec. A type that is not known needs advice.</summary>
    private Exception ExplainUnread(Exception error, Addressee? call) => error is TypeLoadException or SerializerException
        ? new InvalidRequestException(
            "payload", $"site {Engine.Site} cannot read the call to {call?.ToString() ?? "an observer"}. If its method or a type is new, "
            + $"raise the [Version] of {call?.Interface.ToString() ?? "its interface"}, or deploy it there first. {error.Message}")
        : error;

    /// <summary>This silo would drop the members of arguments that its version does not know, so the bytes go on as they are.</summary>
    private async Task<byte[]> PassOnAsync(
        SiteLinkRequest request, Addressee call, IInvokable? invokable, CancellationToken cancellationToken)
    {
        using var passing = Stop.Pass();

        // One that was passed on has no sender's name, and goes no further.
        if (request.FromName is not "" && Array.FindAll(Classes.InSite, silo => Classes.Runs(silo, call)) is [_, ..] able)
            return await services.GetRequiredService<SiloServices<IDeploymentService>>()
                .At(able[call.Grain.GetUniformHashCode() % able.Length].Name)
                .CallAsync(request.From, request.Payload.ToArray(), request.CancelledByCaller).WaitAsync(cancellationToken);
        var missing = services.GetRequiredService<MissingClasses>();
        await missing.AskAsync(call);
        var refusal = Engine.Locator.Redirect(Engine.GroupOf(call.Grain)) is NotOwnerException owner
            && owner.OwnerSite != Engine.Site
            ? owner.BeforeCall()
            : missing.Refusal(call);
        return Encode(invokable is null ? Response.FromException(refusal) : StrongRefusals.ResponseTo(invokable, refusal));
    }

    /// <summary>The call would run without a lease, on this site's own state. Not a refusal that a gateway would retry here.</summary>
    private ConflictException? FindMismatch(ForwardedCall call, SiteId from)
    {
        if (call.Kind != CallTarget.SingleInstance || !Types.TryGetGrainProperties(call.Target.Type, out var type) || type.HasStrongState())
            return null;
        var reason = $"the Sharing settings differ: grain type '{call.Target.Type}' has one activation across the sites in site {from}, "
            + $"but is site-local in site {Engine.Site}. Give all silos the same Sharing settings and grain classes.";
        // The caller of a one-way method hears nothing.
        if (_mismatched.TryAdd(call.Target.Type, true)) LogMismatch(services.GetRequiredService<ILogger<StrongCallHandler>>(), reason);
        return new(reason);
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

    private async Task<Response> AnswerAsync(IGrainReferenceRuntime sender, GrainReference target, IInvokable invokable)
    {
        try
        {
            var options = invokable is RequestBase made ? made.Options : InvokeMethodOptions.None;
            if ((options & InvokeMethodOptions.OneWay) != 0)
            {
                if (!Strong.IsStrong(target.GrainId)) return await NotifyAsync(sender, target, invokable, options);
                // Otherwise the sender keeps it: this silo may be stopping.
                var (locator, group) = (Engine.Locator, Engine.GroupOf(target.GrainId));
                if (locator.Reachable(group) != Engine.Site)
                    return Response.FromException(
                        locator.Redirect(group) is var why && why is NotOwnerException to ? to.BeforeCall() : why);
            }

            // A stopping silo could not activate the relay that would say so.
            if (Stop.HasBegun && Strong.IsStrong(target.GrainId)
                && Engine.Locator.Redirect(Engine.GroupOf(target.GrainId)) is NotOwnerException owner && owner.OwnerSite != Engine.Site)
                return StrongRefusals.ResponseTo(invokable, owner.BeforeCall());
            if (invokable is TransactionRequestBase { TransactionInfo: { } attempt })
                return await JoinAsync(sender, target, invokable, options, attempt);
            return TypedResults.Of(invokable, await sender.InvokeMethodAsync<object>(target, invokable, options));
        }
        catch (TimeoutException late) when (late.InnerException?.GetType().Namespace == "Polly.Timeout")
        {
            // Orleans' placement has timed out, with a cause that it cannot serialize.
            return Response.FromException(new TimeoutException(late.Message));
        }
        catch (Exception error)
        {
            _shared.Rewind(error);
            return Response.FromException(error);
        }
    }

    /// <summary>Sends a one-way call to an observer, or tells the other site that it has to look elsewhere.</summary>
    private Task<Response> NotifyAsync(
        IGrainReferenceRuntime sender, GrainReference target, IInvokable invokable, InvokeMethodOptions options)
    {
        var clients = services.GetRequiredService<ClientLocations>();
        if (!target.GrainId.IsClient() || clients.IsKnownHere(target.GrainId)) return Send(true);
        clients.Forget(target.GrainId);
        return clients.CallAsync(target.GrainId, Send);

        Task<Response> Send(bool isHere)
        {
            if (!isHere) throw new SiteUnavailableException($"the client of {target.GrainId} is not connected to site {Engine.Site}.");
            sender.InvokeMethod(target, invokable, options);
            return Task.FromResult(Response.Completed);
        }
    }

    /// <summary>Locks that the call acquires are returned with its response.</summary>
    private async Task<Response> JoinAsync(
        IGrainReferenceRuntime sender, GrainReference target, IInvokable invokable, InvokeMethodOptions options, TransactionInfo attempt)
    {
        NotOwnerException? redirect = null;
        var answer = await TransactionScope.RunAsync(services, attempt, async () =>
        {
            try
            {
                return await sender.InvokeMethodAsync<object>(target, invokable, options);
            }
            catch (NotOwnerException moved)
            {
                // Thrown here, it would abort the transaction, which only has to follow it.
                redirect = moved;
                return null;
            }
            catch (Exception error)
            {
                _shared.Rewind(error);
                if (TransactionCalls.AsOrleans(invokable, error) is var told && told != error) throw told;
                throw;
            }
        });
        if (redirect is not null) return TransactionResponse.Create(Response.FromException(redirect), attempt);
        return answer is TransactionResponse ended && ended.GetException() is null
            ? TransactionResponse.Create(TypedResults.Of(invokable, ended.Result), attempt)
            : answer;
    }

    [LoggerMessage(1, LogLevel.Error, "Refusing calls from another site, because {Reason}")]
    private static partial void LogMismatch(ILogger logger, string reason);
}
