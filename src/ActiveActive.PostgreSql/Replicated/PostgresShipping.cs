using System.Globalization;
using ActiveActive.Replication;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IShippingTables"/>
internal sealed class PostgresShipping(PostgresCalls store, IncarnationGuard guard) : IShippingTables
{
    public async Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(
        int partition, int most, CancellationToken cancellationToken) => await store.ReadAsync(
        "SELECT key, waits_since FROM aa.outbox WHERE partition = $1 ORDER BY waits_since LIMIT $2", [partition, most], Timed,
        cancellationToken).ConfigureAwait(false);

    public Task<bool[]?> MarkShippedAsync(IReadOnlyList<ShippedRequest> batch)
    {
        var shipped = batch.Select(request => new ShippedData(
            request.Partition, request.Confirmed, [.. request.Marks.Select(mark => new MarkData(Utf8(mark.Grain), mark.Life, mark.Dot))]));
        return guard.WriteAsync<bool[]>("SELECT aa.mark_shipped($1, $2)", [batch[0].Incarnation, shipped.ToArray()]);
    }

    public async Task<IReadOnlyList<InboxRecord>> ReadInboxesAsync(IReadOnlyList<InboxId> inboxes)
    {
        string[] names = [.. inboxes.Select(NameOf)];
        var found = (await store.ReadAsync(
            """
            SELECT id, incarnation, hub, hub_offset, chains, asked, answered, whole_under, owed, told, received
            FROM aa.inbox WHERE id = ANY ($1)
            """,
            [names],
            row => (row.GetString(0), new InboxRecord(
                row.GetString(1), row.GetString(2), row.GetInt64(3), row.GetString(4), row.GetInt64(5), row.GetInt64(6), row.GetString(7),
                row.GetInt64(8), row.GetInt64(9), row.GetString(10)))).ConfigureAwait(false)).ToDictionary();
        return Array.ConvertAll(names, name => found.GetValueOrDefault(name, InboxRecord.Unwritten));
    }

    public Task<bool> AdvanceAsync(IReadOnlyList<AdvanceRequest> batch)
    {
        var advances = batch.Select(r => new AdvanceData(NameOf(r.Inbox), r.Hub, r.Offset, r.Chains, [.. r.ShippedUnder]))
            .OrderBy(advance => advance.Id, StringComparer.Ordinal);
        return guard.WriteAsync("SELECT aa.advance_inboxes($1, $2)", [batch[0].Incarnation, advances.ToArray()]);
    }

    public Task<long?> NoteAsync(
        InboxId inbox, string incarnation, InboxNote note, long number, string text, CancellationToken cancellationToken) =>
        guard.WriteAsync<long?>(
            "SELECT aa.note_inbox($1, $2, $3, $4, $5)", [incarnation, NameOf(inbox), note.ToString(), number, text], cancellationToken);

    private static string NameOf(InboxId inbox) =>
        string.Create(CultureInfo.InvariantCulture, $"{inbox.Origin}/{(inbox.IsOfHub ? "hub" : "partition")}/{inbox.Partition}");
}
