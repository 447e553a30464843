namespace ActiveActive;

/// <summary>What an installation knows about its data, kept at the arbiter (O8). Only silos with an arbiter have this service.</summary>
/// <remarks>Thread-safe. Every method may throw <see cref="ActiveActiveException"/>.</remarks>
internal interface IDataNotes
{
    /// <summary>Adds the notes on the kinds of states that it lacks, and returns all. The first note of a name stays.</summary>
    Task<Dictionary<string, string>> ExchangeKindsAsync(IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken);

    Task<IReadOnlySet<SiteId>> ReadRemovedAsync(CancellationToken cancellationToken);
}
