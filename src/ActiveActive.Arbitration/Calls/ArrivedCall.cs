using Orleans;
using Orleans.CodeGeneration;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>A call that has reached a grain with strong state, or its relay.</summary>
/// <param name="Context">The call.</param>
/// <param name="Request">Its request.</param>
/// <param name="Stays">Whether it must not be forwarded to another site.</param>
/// <param name="Resent">For a one-way call, how often a silo has sent it again.</param>
internal readonly record struct ArrivedCall(IIncomingGrainCallContext Context, IRequest Request, bool Stays, int Resent)
{
    public bool IsOneWay => (Request.Options & InvokeMethodOptions.OneWay) != 0 && Resent != StrongRedirects.Awaited;

    /// <summary>Whether a grain has made it, or other code in a silo: Orleans names that client after the silo that hosts it.</summary>
    public bool IsFromSilo => Context.SourceId is not { } source || !source.IsClient() || source.Key.AsSpan().StartsWith("hosted-"u8);

    /// <summary>Whether a grain's turn or a transaction's locks may last until it is answered.</summary>
    public bool KeepsOthersBusy => !IsOneWay && (WorkAge.IsNoted || Request is TransactionRequestBase { TransactionInfo: not null });

    /// <summary>Whether its sender follows redirects, as silos and gateways do; Orleans' plain client does not.</summary>
    public bool IsRepeated => !IsOneWay && (Stays || IsFromSilo);
}
