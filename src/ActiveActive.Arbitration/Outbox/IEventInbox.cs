using ActiveActive.Transactions;

namespace ActiveActive.Arbitration;

/// <summary>How the holder of a group calls a subscriber.</summary>
[Alias("aa.IEventInbox")]
internal interface IEventInbox : IGrainExtension
{
    /// <param name="group">Their publishers'.</param>
    /// <param name="events">At least one, from the first that it has not acknowledged.</param>
    [Alias("Take")]
    Task<InboxAnswer> TakeAsync(int group, [Immutable] OutboxEvent[] events);
}

/// <summary>What a subscriber has made of a delivery.</summary>
/// <param name="Taken">How many events it acknowledges.</param>
/// <param name="Failure">Why not the next, as text, since not every exception can be sent; null if it has not tried.</param>
/// <param name="IsPassing">Whether something could not be reached, so that the event is not to blame.</param>
[GenerateSerializer, Immutable, Alias("aa.InboxAnswer")]
internal sealed record InboxAnswer(
    [property: Id(0)] int Taken, [property: Id(1)] string? Failure = null, [property: Id(2)] bool IsPassing = false)
{
    public static InboxAnswer Of(int taken, Exception error) =>
        new(taken, $"{error.GetType().Name}: {error.Message}", CallEffects.InvitesRetry(TransactionFailures.Translate(error)));
}
