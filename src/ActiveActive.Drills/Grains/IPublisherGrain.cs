using Orleans.Concurrency;

namespace ActiveActive.Drills.Grains;

/// <summary>Publishes through the outbox, for black-box tests. Keys that are equal up to their last dash share a subscriber.</summary>
[Alias("test.IPublisherGrain")]
internal interface IPublisherGrain : IGrainWithStringKey
{
    /// <summary>Appends a number to its state and publishes it; in a transaction if it is a multiple of 3.</summary>
    /// <exception cref="NotFoundException">There is no outbox yet.</exception>
    [Alias("Publish")]
    Task Publish(long number, OperationId operation, CancellationToken cancellationToken);

    [ReadOnly, Alias("Get")]
    Task<PublishedNumbers> Get(CancellationToken cancellationToken);
}

/// <summary>What has become of one publisher's events.</summary>
/// <param name="Published">Those in its state.</param>
/// <param name="Applied">Those in its subscriber's state.</param>
/// <param name="Streamed">Those that have also passed through a shared stream; null if there is none.</param>
[GenerateSerializer, Immutable, Alias("test.PublishedNumbers")]
internal sealed record PublishedNumbers(
    [property: Id(0)] long[] Published, [property: Id(1)] long[] Applied, [property: Id(2)] long[]? Streamed = null)
{
    /// <summary>Whether the subscribers have the last event.</summary>
    public bool HaveCaughtUp() => Published is not [.., var last] || (Applied.Contains(last) && Streamed?.Contains(last) != false);
}
