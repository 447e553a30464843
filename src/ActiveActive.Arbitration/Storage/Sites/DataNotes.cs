using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <inheritdoc />
internal sealed class DataNotes(IArbiter arbiter) : IDataNotes
{
    /// <summary>Outside <see cref="OwnershipKeys.Root"/>, which every silo keeps listing.</summary>
    public const string Root = "notes/";

    private const string Kinds = Root + "kinds/";
    private const string Backups = Root + "backups/";
    private const int Attempts = 20;

    /// <summary>A name may have any length and any character, so the key has its digest, and the value has the name.</summary>
    /// <exception cref="JsonException">It is no note.</exception>
    public static (string Name, string Value) Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<string[]>(bytes) is [{ } name, { } value] ? (name, value) : throw new JsonException("it is no note.");

    public Task<Dictionary<string, string>> ExchangeKindsAsync(
        IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken) =>
        ExchangeAsync(Kinds, notes, replaces: false, cancellationToken);

    /// <summary>Records how a site shares some grain types, and returns that of all its types.</summary>
    public Task<Dictionary<string, string>> ExchangeSharingAsync(
        SiteId site, IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken) =>
        ExchangeAsync($"{Root}sharing/{site}/", notes, replaces: true, cancellationToken);

    /// <summary>Records that a backup of a site is whole.</summary>
    public Task RecordBackupAsync(string site, DateTimeOffset beganAt, CancellationToken cancellationToken) =>
        ExchangeAsync(Backups, new Dictionary<string, string> { [site] = $"{beganAt:O}" }, replaces: true, cancellationToken);

    /// <summary>When the newest of those began; null if there is none.</summary>
    public async Task<DateTimeOffset?> ReadLastBackupAsync(CancellationToken cancellationToken) =>
        Read((await arbiter.ListAsync(Backups, cancellationToken).ConfigureAwait(false)).RequireEntries()).Values
            .Max(text => DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var at) ? at : (DateTimeOffset?)null);

    public async Task<IReadOnlySet<SiteId>> ReadRemovedAsync(CancellationToken cancellationToken) => ListedSites.RemovedIn(
        (await arbiter.ListAsync(OwnershipKeys.Removals, cancellationToken).ConfigureAwait(false)).RequireEntries());

    private async Task<Dictionary<string, string>> ExchangeAsync(
        string prefix, IReadOnlyDictionary<string, string> notes, bool replaces, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var listed = (await arbiter.ListAsync(prefix, cancellationToken).ConfigureAwait(false)).RequireEntries();
            var (known, revisions) = (Read(listed), listed.ToDictionary(entry => entry.Key, entry => entry.Revision));
            var lacking = notes.Where(note => !known.TryGetValue(note.Key, out var value) || (replaces && value != note.Value)).ToArray();
            if (lacking.Length == 0) return known;
            foreach (var some in lacking.Chunk(ArbiterLimits.MaxKeys))
            {
                var change = ArbiterTransaction.Empty;
                foreach (var (name, value) in some)
                {
                    var key = prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 16);
                    change =
                        change.Put(key, revisions.GetValueOrDefault(key), JsonSerializer.SerializeToUtf8Bytes<string[]>([name, value]));
                }

                // The next listing shows what came of it: silos that start together write the same.
                await arbiter.CommitAsync(change, cancellationToken).ConfigureAwait(false);
            }
        }

        throw new OutcomeUnknownException($"the arbiter did not record the notes under {prefix}. It is safe to retry.");
    }

    private static Dictionary<string, string> Read(IEnumerable<ArbiterEntry> listed)
    {
        try
        {
            return listed.Select(entry => Decode(entry.Value.Span)).ToDictionary();
        }
        catch (JsonException error)
        {
            throw new ConflictException($"the arbiter has a damaged key under {Root} ({error.Message}): delete it.");
        }
    }
}
