using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Client.World;
using ActiveActive.Operator.Stores;
using ActiveActive.Store;

namespace ActiveActive.Operator.Far;

/// <summary>The file of <see cref="LostState"/>s: one object of JSON on each line.</summary>
internal static class LostWritesFile
{
    /// <summary>Returns once the whole file is on disk, since the stores are overwritten next.</summary>
    /// <exception cref="UsageException">It exists, or cannot be written.</exception>
    /// <exception cref="ActiveActiveException">A store or the arbiter did not answer; no file is left.</exception>
    public static async Task<Summary> WriteAsync(
        string path, IReadOnlyList<StoreSet> sites, IArbiter far, FarState promoted, CancellationToken cancellationToken)
    {
        if (Path.Exists(path)) throw new UsageException($"'{path}' (--lost-writes) exists: name a new file.");
        var stores = new Dictionary<SiteId, ShardedStrongStore>();
        try
        {
            foreach (var site in sites) stores[site.Site] = await OpenAsync(site, far, promoted, cancellationToken).ConfigureAwait(false);
            var lost = new LostWrites(stores.ToDictionary(store => store.Key, IStrongStore (store) => store.Value), promoted);
            var states = await WriteAsync($"{path}.partial", lost.ListAsync(cancellationToken)).ConfigureAwait(false);
            File.Move($"{path}.partial", path);
            return new(lost.Entries, states, lost.UnknownGroups);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{path}' (--lost-writes) cannot be written: {error.Message}");
        }
        finally
        {
            foreach (var store in stores.Values) await store.DisposeAsync().ConfigureAwait(false);
            if (File.Exists($"{path}.partial")) File.Delete($"{path}.partial");
        }
    }

    private static async Task<ShardedStrongStore> OpenAsync(StoreSet site, IArbiter far, FarState promoted, CancellationToken stop)
    {
        try
        {
            return (await (site with { Needed = StoreDurability.PowerLoss }).ReadAsync(far, stop).ConfigureAwait(false))
                .OpenStrong(promoted.Cut!.Groups.Count, far);
        }
        catch (SiteUnavailableException error)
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
            using var document = TryParse(state.Value);
            if (document is not null) json.WritePropertyName("value");
            if (document is not null) document.WriteTo(json);
            else if (state.Value.IsEmpty) json.WriteBoolean("deleted", true);
            else json.WriteBase64String("bytes", state.Value.Span);
            json.WriteEndObject();
        }

        to.WriteByte((byte)'\n');
    }

    private static async Task<long> WriteAsync(string path, IAsyncEnumerable<LostState> states)
    {
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows()) options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        await using var file = new FileStream(path, options);
        var count = 0L;
        await foreach (var state in states.ConfigureAwait(false))
        {
            Write(file, state);
            count++;
        }

        file.Flush(flushToDisk: true);
        return count;
    }

    private static JsonDocument? TryParse(ReadOnlyMemory<byte> value)
    {
        try
        {
            return JsonDocument.Parse(value.Span switch
            {
                [StateCodec.Format, _, _, ..] => value[StateCodec.HeaderBytes..],
                [StorageForms.Format, StorageForms.OrleansJson, ..] => value[2..],
                _ => value,
            });
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="Writes">Log entries after the cut.</param>
    /// <param name="States">Lines of the file.</param>
    /// <param name="UnknownGroups">See <see cref="LostWrites.UnknownGroups"/>.</param>
    public sealed record Summary(long Writes, long States, int UnknownGroups);
}
