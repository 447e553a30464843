using System.Collections.Immutable;
using System.Text.Json;

namespace ActiveActive.Silo.Import;

/// <summary>
/// What a site knows of the old data in its providers (S37). It keeps this in its store, and sends it to the other sites: do not change
/// names or types.
/// </summary>
internal sealed record SiteImport
{
    private static readonly JsonSerializerOptions Json = new() { RespectNullableAnnotations = true };

    /// <summary>Whether the silo that tells has tried to mark its databases, and has looked for empty ones.</summary>
    public bool HasLooked { get; init; }

    /// <summary>For each provider, the id of the <see cref="DatabaseMark"/> that the site has written there.</summary>
    public ImmutableSortedDictionary<string, Guid> Marks { get; init; } = ImmutableSortedDictionary<string, Guid>.Empty;

    /// <summary>By <see cref="KeyOf"/>, or by a provider's name for all that it has.</summary>
    public ImmutableSortedDictionary<string, ImportRecord> Records { get; init; } = ImmutableSortedDictionary<string, ImportRecord>.Empty;

    public static string KeyOf(string provider, GrainType grain, string state) => $"{provider}\n{grain}\n{state}";

    /// <exception cref="JsonException">It is none.</exception>
    public static SiteImport Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<SiteImport>(bytes, Json) is { } read && read.Records.Values.All(record => record is not null)
            ? read : throw new JsonException("it is no record of an import.");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, Json);

    /// <summary>Whether the site's provider has no such state that strong state lacks.</summary>
    public bool IsComplete(string provider, GrainType grain, string state) =>
        Records.GetValueOrDefault(provider)?.IsComplete == true
        || (Records.GetValueOrDefault(KeyOf(provider, grain, state))
            ?? Records.GetValueOrDefault(KeyOf(SiteProviders.Undeclared, grain, SiteProviders.Undeclared)))?.IsComplete == true;

    public SiteImport With(string key, ImportRecord record) => this with { Records = Records.SetItem(key, record) };

    /// <summary>A provider that has lost its mark leads to another database, of which nothing is known.</summary>
    public SiteImport Without(string provider) => this with
    {
        Marks = Marks.Remove(provider),
        Records = Records.RemoveRange(
            Records.Keys.Where(key => key.Split('\n')[0] is var owner && (owner == provider || owner == SiteProviders.Undeclared))),
    };
}
