using System.Text;
using ActiveActive.Store;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="ISiteStates"/>
internal sealed class PostgresSiteStates(PostgresStore store) : ISiteStates, ISiteRecords
{
    private const int NamesAtOnce = 1000;

    /// <summary>Each may have many megabytes.</summary>
    private const int StatesAtOnce = 16;

    public string Address => store.Name;

    public Task PingAsync() => store.PingAsync();

    public async Task<SiteState?> ReadAsync(string name) => (await store.ReadAsync(
        "SELECT etag, data FROM aa.site_state WHERE id = $1", [IdOf(name)],
        row => new SiteState(row.GetString(0), row.GetFieldValue<byte[]>(1))).ConfigureAwait(false)).FirstOrDefault();

    public async Task<bool> ReplaceAsync(string name, string expectedETag, SiteState? state) => (expectedETag, state) switch
    {
        ("", null) => await ReadAsync(name).ConfigureAwait(false) is null,
        (_, null) => await store.WriteAsync(
            "DELETE FROM aa.site_state WHERE id = $1 AND etag = $2 RETURNING 1", [IdOf(name), expectedETag]).ConfigureAwait(false),
        ("", _) => await store.WriteAsync(
            "INSERT INTO aa.site_state VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING RETURNING 1",
            [IdOf(name), Utf8(name), state.ETag, state.Data]).ConfigureAwait(false),
        _ => await store.WriteAsync(
            "UPDATE aa.site_state SET etag = $3, data = $4 WHERE id = $1 AND etag = $2 RETURNING 1",
            [IdOf(name), expectedETag, state.ETag, state.Data]).ConfigureAwait(false),
    };

    public async IAsyncEnumerable<string> ListAsync(string beginning, string end)
    {
        const string Page = "SELECT name FROM aa.site_state WHERE id > $1 ORDER BY id LIMIT $2";
        for (var after = Guid.Empty;
            await store.ReadAsync(Page, [after, NamesAtOnce], row => row.GetUtf8(0)).ConfigureAwait(false) is [.., var last] names;
            after = IdOf(last))
        {
            foreach (var name in names.Where(name => name.StartsWith(beginning, StringComparison.Ordinal)))
                if (name.AsSpan(beginning.Length).EndsWith(end, StringComparison.Ordinal)) yield return name;
        }
    }

    public async Task SaveAsync(IRecordWriter backup, CancellationToken cancellationToken)
    {
        for (var after = Guid.Empty; await PageAsync(after).ConfigureAwait(false) is [.., var last] page; after = IdOf(last.Name))
            foreach (var record in page) await backup.WriteAsync(record, cancellationToken).ConfigureAwait(false);

        Task<List<BackupRecord>> PageAsync(Guid after) => store.ReadAsync(
            "SELECT name, etag, data FROM aa.site_state WHERE id > $1 ORDER BY id LIMIT $2", [after, StatesAtOnce],
            row => new BackupRecord(
                BackupPart.Site, 0, row.GetUtf8(0), [new("etag", Utf8(row.GetString(1))), new("data", row.GetFieldValue<byte[]>(2))]),
            cancellationToken);
    }

    public Task RestoreAsync(BackupRecord record) => store.WriteAsync(
        "INSERT INTO aa.site_state VALUES ($1, $2, $3, $4) ON CONFLICT (id) DO UPDATE SET etag = $3, data = $4",
        [
            IdOf(record.Name), Utf8(record.Name),
            record.Find("etag") is { IsEmpty: false } etag ? Encoding.UTF8.GetString(etag.Span) : "restored",
            record.Find("data") ?? default,
        ]);

    public Task<List<(string Key, string Part, byte[] Value)>> ReadCheckpointsAsync() => store.ReadAsync(
        "SELECT key, part, value FROM aa.site_note WHERE part <> ''", [],
        row => (row.GetString(0), row.GetString(1), row.GetFieldValue<byte[]>(2)));

    public Task WriteCheckpointAsync(string key, string part, byte[] value) => WriteNoteAsync(key, part, value);

    public Task<byte[]?> ReadNoteAsync(string key, string part) =>
        store.ReadAsync<byte[]>("SELECT value FROM aa.site_note WHERE key = $1 AND part = $2", [key, part]);

    public Task WriteNoteAsync(string key, string part, ReadOnlyMemory<byte> value) => store.WriteAsync(
        "INSERT INTO aa.site_note VALUES ($1, $2, $3) ON CONFLICT (key, part) DO UPDATE SET value = $3", [key, part, value]);

    public Task DeleteNoteAsync(string key) => store.WriteAsync("DELETE FROM aa.site_note WHERE key = $1", [key]);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}
