using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>
/// A document that all sites agree on, kept at the arbiter under the grain's key. Of two concurrent changes, one is refused. Answered by
/// whichever silo the call reaches, in any site.
/// </summary>
[Alias("aa.IAgreedDocumentGrain")]
public interface IAgreedDocumentGrain : IGrainWithStringKey
{
    /// <summary>Largest content in bytes.</summary>
    const int MaxBytes = 480 * 1024;

    /// <summary>Reads it.</summary>
    /// <param name="known">The caller's revision, whose content is not resent; 0 for none.</param>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer.</exception>
    [Alias("Read"), ReadOnly]
    Task<AgreedDocument> ReadAsync(long known);

    /// <summary>Replaces it if unchanged since it was read.</summary>
    /// <param name="expected">The revision that was read; 0: there was none.</param>
    /// <param name="content">At most <see cref="MaxBytes"/>.</param>
    /// <returns>The new revision; null if another writer won and nothing changed.</returns>
    /// <exception cref="ArbiterUnreachableException">The arbiter does not answer; nothing changed.</exception>
    /// <exception cref="OutcomeUnknownException">It may have been replaced: read it.</exception>
    [Alias("Replace")]
    Task<long?> ReplaceAsync(long expected, byte[] content);
}

/// <summary>What the sites agree on.</summary>
/// <param name="Revision">Grows with every change; 0 when there is none.</param>
/// <param name="Content">The bytes; null if there are none or the caller has them.</param>
[GenerateSerializer, Immutable, Alias("aa.AgreedDocument")]
public sealed record AgreedDocument([property: Id(0)] long Revision, [property: Id(1)] byte[]? Content);

/// <summary>Where the arbiter has the agreed documents, each in numbered parts.</summary>
internal static class AgreedKeys
{
    public const string Root = "agreed/";
    public const string TrafficPolicy = "traffic-policy";

    public static string RootOf(string document) => $"{Root}{document}/";

    public static string PartOf(string document, int number) => $"{RootOf(document)}{number:d2}";
}
