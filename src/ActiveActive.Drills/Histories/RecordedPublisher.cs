using ActiveActive.Drills.Grains;

namespace ActiveActive.Drills.Histories;

/// <summary>The history of one <see cref="IPublisherGrain"/>.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Calls">What its callers were told.</param>
/// <param name="Found">What it and its subscribers had in the end; null if they did not answer.</param>
internal sealed record RecordedPublisher(string Key, IReadOnlyList<RecordedEvent> Calls, PublishedNumbers? Found = null);

/// <summary>One number that a caller has tried to publish.</summary>
internal sealed record RecordedEvent(long Number, RecordedOutcome Outcome, long ReturnedAt);
