using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Client.World;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Operator.Far;

/// <summary>The file of <see cref="LostState"/>s: one object of JSON on each line.</summary>
internal static class LostWritesFile
{
    /// <summary>Returns once the whole file is on disk, since the stores are overwritten next.</summary>
    /// <exception cref="UsageException">It exists, or cannot be written.</exception>
    /// <exception cref="ActiveActiveException">A store or the arbiter did not answer; no file is left.</exception>
    public static async Task<Summary> WriteAsync(
        string path, GivenStores sites, IArbiter far, FarState promoted, CancellationToken cancellationToken)
    {
        var taken = new UsageException($"'{path}' (--lost-writes) exists: name a new file.");
        var stores = new Dictionary<SiteId, ShardedStrongStore>();
        try
        {
            // An interrupted run may have left this very list.
            if (Path.Exists(path) && File.ReadLines(path).FirstOrDefault()?.StartsWith("{\"grain\":", StringComparison.Ordinal) == false)
                throw taken;
            using var file = new WholeFile(path);
            foreach (var site in sites.All)
                stores[site.Site] = await OpenAsync(sites, site, far, promoted, cancellationToken).ConfigureAwait(false);
            var lost = new LostWrites(stores.ToDictionary(store => store.Key, IStrongStore (store) => store.Value), promoted)
            {
                Affinity = RecordedAffinity.In((await far.ViewAsync(cancellationToken).ConfigureAwait(false)).Listing).Rule,
            };
            var states = 0L;
            await foreach (var state in lost.ListAsync(cancellationToken).ConfigureAwait(false))
            {
                Write(file.Stream, state);
                states++;
            }

            if (!Path.Exists(path)) file.Finish(replaces: false);
            else if (!file.IsThereAlready()) throw taken;
            return new(lost.Entries, states, lost.UnknownGroups);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' (--lost-writes) cannot be written: {error.Message}");
        }
        finally
        {
            foreach (var store in stores.Values) await store.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static async Task<ShardedStrongStore> OpenAsync(
        GivenStores given, StoreSet site, IArbiter far, FarState promoted, CancellationToken stop)
    {
        try
        {
            await given.RequireAsync(site.Site.Value, stop).ConfigureAwait(false);
            return (await (site with { Needed = StoreDurability.PowerLoss }).ReadAsync(far, stop).ConfigureAwait(false))
                .OpenStrong(promoted.Cut!.Groups.Count, far);
        }
        catch (ActiveActiveException error) when (error is SiteUnavailableException or StoreException { InnerException: not null })
        {
            throw new SiteUnavailableException(
                $"the store of site {site.Site} does not answer. Start it, correct --store, or add --without {site.Site} if it does not "
                + $"return. Nothing was changed. Cause: {error.Message}", error);
        }
    }

    /// <summary>Writes one line.</summary>
    public static void Write(Stream to, LostState state)
    {
        using (var json = new Utf8JsonWriter(to))
        {
            var bar = state.Cell.LastIndexOf('|');
            json.WriteStartObject();
            json.WriteString("grain", bar < 0 ? state.Cell : state.Cell[..bar]);
            json.WriteString("state", bar < 0 ? "" : Uri.UnescapeDataString(state.Cell[(bar + 1)..]));
            json.WriteNumber("group", state.Group.Value);
            json.WriteNumber("position", state.Place);
            json.WriteBoolean("certain", state.IsCertain);
            if (state.Transaction is { } transaction) json.WriteString("transaction", transaction);
            using var document = CellContent.TryParse(state.Value);
            if (document is not null) json.WritePropertyName("value");
            if (document is not null) document.WriteTo(json);
            else if (state.Value.IsEmpty) json.WriteBoolean("deleted", true);
            else json.WriteBase64String("bytes", state.Value.Span);
            json.WriteEndObject();
        }

        to.WriteByte((byte)'\n');
    }

    /// <param name="Writes">Log entries after the cut.</param>
    /// <param name="States">Lines of the file.</param>
    /// <param name="UnknownGroups">See <see cref="LostWrites.UnknownGroups"/>.</param>
    public sealed record Summary(long Writes, long States, int UnknownGroups);
}
