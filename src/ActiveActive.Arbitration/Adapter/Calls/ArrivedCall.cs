using ActiveActive.Protocol.Ownership;
using ActiveActive.Transactions;
using Orleans.CodeGeneration;

namespace ActiveActive.Arbitration;

/// <summary>A call that has reached a grain with strong state, or its relay.</summary>
/// <param name="Context">The call.</param>
/// <param name="Request">Its request.</param>
/// <param name="Caller">Who waits for it.</param>
/// <param name="Resent">For a one-way call, how often a silo has sent it again.</param>
internal readonly record struct ArrivedCall(IIncomingGrainCallContext Context, IRequest Request, Caller Caller, int Resent)
{
    public const string ResentKey = "aa.strong.resent";

    /// <summary>In place of a count: the method is one-way, but a silo of release 4 waits for the call.</summary>
    private const int Awaited = -1;

    /// <summary>Whether the running call has any of the marks that <see cref="Receive"/> takes.</summary>
    public static bool IsMarked => RequestContext.Get(StrongGroups.NotForwarded) is not null || RequestContext.Get(ResentKey) is not null;

    public bool AlwaysInterleaves => (Request.Options & InvokeMethodOptions.AlwaysInterleave) != 0;

    /// <summary>Who has made it in this site. Orleans names the silo for a call that has had to wait for its turn.</summary>
    public GrainId? Sender { get; private init; }

    /// <summary>Takes its marks from the request context: they are not meant for the calls that the grain makes.</summary>
    public static ArrivedCall Receive(IIncomingGrainCallContext context, IRequest request)
    {
        var stays = StrongGroups.IsNotForwarded(context.TargetId) && RequestContext.Remove(StrongGroups.NotForwarded);
        var resent = RequestContext.Get(ResentKey) is int count && RequestContext.Remove(ResentKey) ? count : 0;
        var caller = (request.Options & InvokeMethodOptions.OneWay) != 0 && resent != Awaited ? Caller.Nobody
            : stays ? Caller.Router
            : CallSource.IsInSilo(context.SourceId) ? Caller.Silo : Caller.Client;
        return new(context, request, caller, resent)
        {
            Sender = stays || resent != 0 ? context.SourceId : CallSource.Of(context),
        };
    }

    public CallFacts ReadFacts(StrongActivations activations) => new(Context.TargetId, Caller)
    {
        Method = Request.GetMethodName(),
        WorkBegan = Caller == Caller.Nobody ? null : WorkAge.Of(Request) ?? WorkAge.OfUnaged(CallSource.Of(Context), activations),
        IsOfProtocol = TransactionCalls.IsOfProtocol(Request),
        IsToParticipant = Request.GetTarget() is ITransactionParticipant,
        AlwaysInterleaves = AlwaysInterleaves,
        IsFromItself = Sender == Context.TargetId,
        IsFromSilo = CallSource.IsInSilo(Context.SourceId),
    };
}
