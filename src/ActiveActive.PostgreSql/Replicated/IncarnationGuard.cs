using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.PostgreSql;

/// <summary>Writes that run only under one incarnation (G5), and what follows when it has ended. Thread-safe.</summary>
internal sealed class IncarnationGuard(PostgresStore store, Incarnations incarnations)
{
    public static PostgresAdmission Admitting(Incarnations incarnations, int partitions) => async (server, calls, cancellationToken) =>
    {
        // The schema has the usual ones.
        if (partitions > ReplicatedKeys.Partitions)
            await calls.WriteAsync(
                """
                WITH made AS (INSERT INTO aa.partition (number) SELECT generate_series(0, $1 - 1) ON CONFLICT DO NOTHING RETURNING number)
                INSERT INTO aa.lives (partition) SELECT number FROM made
                """,
                [partitions], cancellationToken).ConfigureAwait(false);
        // The data decides, whatever the server says of itself.
        await HasAllAsync(incarnations, calls, cancellationToken).ConfigureAwait(false);
        var (found, refusal) = await incarnations.FindAsync(asked => calls.WriteAsync<string[]>(
            "SELECT aa.admit($1, $2, $3, $4, $5, $6, $7)",
            [
                server.Run, server.History, server.Continues, server.Settings.FlushesFirst, asked.Fresh, asked.Damaged,
                asked.Restored,
            ],
            cancellationToken)).ConfigureAwait(false);
        if (found is not null) incarnations.Settle(found);
        return refusal;
    };

    public async Task AuditAsync(CancellationToken cancellationToken)
    {
        if (!await HasAllAsync(incarnations, store, cancellationToken).ConfigureAwait(false))
            await store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <returns>The default if the incarnation has ended.</returns>
    public Task<T?> WriteAsync<T>(string text, object[] arguments, CancellationToken cancellationToken = default) =>
        UnlessEndedAsync(store.WriteAsync<T>(text, arguments, cancellationToken), cancellationToken);

    /// <returns>False if the incarnation has ended.</returns>
    public Task<bool> WriteAsync(string text, object[] arguments, CancellationToken cancellationToken = default) =>
        UnlessEndedAsync(store.WriteAsync(text, arguments, cancellationToken), cancellationToken);

    /// <summary>
    /// Writes only to a store that has everything it acknowledged to this silo. <c>$1</c> is the <see cref="WriterData"/>.
    /// </summary>
    /// <returns>Null if the incarnation has ended.</returns>
    public async Task<long[]?> WriteCountedAsync(
        string incarnation, bool isCommit, string text, object[] arguments, CancellationToken cancellationToken = default)
    {
        var (counts, count) = (incarnations.CountsOf(incarnation), 0L);
        var (slot, acknowledged) = counts.Begin(0, isCommit);
        try
        {
            var statement = new Statement<(long, long[]?)>(
                text, [new WriterData(incarnation, incarnations.Writer, slot + 1, acknowledged), .. arguments],
                row => (row.GetInt64(0), row.GetFieldValue<long[]>(1)), Writes: true)
            {
                IsUrgent = isCommit,
            };
            var rows = await UnlessEndedAsync(store.SendAsync(statement, cancellationToken), cancellationToken).ConfigureAwait(false);
            (count, var answer) = rows?[0] ?? default;
            return answer;
        }
        catch (StoreException error) when (error.InnerException is StoreRejectionException { Code: PostgresFailures.Behind })
        {
            incarnations.Condemn(counts);
            await store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
            return null;
        }
        finally
        {
            counts.End(0, slot, count);
        }
    }

    private static Task<bool> HasAllAsync(Incarnations incarnations, PostgresCalls calls, CancellationToken cancellationToken) =>
        incarnations.HasAllAsync(async _ => await calls.ReadAsync<long[]>(
            "SELECT counts FROM aa.write_count WHERE writer = $1", [incarnations.Writer], cancellationToken).ConfigureAwait(false)
            ?? new long[WriteCounts.Slots]);

    private async Task<T?> UnlessEndedAsync<T>(Task<T> write, CancellationToken cancellationToken)
    {
        try
        {
            return await write.ConfigureAwait(false);
        }
        catch (StoreException error) when (error.InnerException is StoreRejectionException { Code: PostgresFailures.OtherIncarnation })
        {
            // Of the many calls made under the old incarnation, only the first has to admit the store again.
            if (!error.InnerException.Message.EndsWith($" {incarnations.Current.Value}", StringComparison.Ordinal))
                await store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
            return default;
        }
    }
}
