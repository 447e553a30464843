using ActiveActive.Store;
using Npgsql;
using static ActiveActive.PostgreSql.Columns;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IViewStore"/>
internal sealed class PostgresViews(PostgresStore store) : IViewStore
{
    public bool IsKeptOnDemand => false;

    public IViewTable Open(ViewDefinition view) => new PostgresView(store, view);

    public ValueTask DisposeAsync() => store.DisposeAsync();
}

/// <inheritdoc cref="IViewTable"/>
internal sealed class PostgresView(PostgresStore store, ViewDefinition view) : IViewTable
{
    private const string Write = "SELECT aa.write_view($1, $2, $3, $4, $5, $6, $7, $8)";

    /// <summary>Deletes the old rows first: a unique index is checked row by row, and states may have swapped their values.</summary>
    private const string Replace = Write + " FROM aa.write_view($1, $2, $3, $4, $5, $6, '{}', '{}')";

    private readonly Guid _keeper = Guid.NewGuid();

    public async Task<ViewRound?> BeginAsync(CancellationToken cancellationToken)
    {
        if ((await KeepAsync(PostgresCheck.DistrustBlindViews, [], First<string>, cancellationToken).ConfigureAwait(false))
            .Contains(view.Name))
            throw new StoreException(
                CallOutcome.NotApplied,
                $"its triggers are missing or do not run. Enable them, or run CALL {store.Schema.Name}.drop_view('{view.Name}').");
        var (isStrong, skipped, prefix, suffix) = view.Source;
        var begun = await KeepAsync(
            "SELECT * FROM aa.begin_round($1, $2, $3, $4, $5, $6, $7)",
            [view.Name, isStrong, skipped, Utf8(prefix), Utf8(suffix), view.Shape, _keeper],
            row => (new ViewRound(row.GetString(0), row.GetFieldValue<DateTimeOffset>(1)), row.GetBoolean(2)), cancellationToken)
            .ConfigureAwait(false);
        if (begun is not [var (round, mustFill)]) return null;
        if (!mustFill) return round;
        // States may have been deleted while no trigger ran. Nobody is answered from a view without a time.
        await RepeatAsync(
            $"""
            DELETE FROM aa.{view.Name}_rows WHERE id = ANY (ARRAY(SELECT id FROM aa.{view.Name}_rows
                WHERE (SELECT as_of IS NULL AND fill = ARRAY[]::text[] FROM aa.hold_round($1, $2)) LIMIT 4096)) RETURNING true
            """,
            [view.Name, round.Id], cancellationToken).ConfigureAwait(false);
        await RepeatAsync("SELECT aa.fill_view($1, $2)", [view.Name, round.Id], cancellationToken).ConfigureAwait(false);
        return round;
    }

    public async Task<IReadOnlyList<GroupHead>> ReadHeadsAsync(CancellationToken cancellationToken)
    {
        // A cell that a full copy lacks is noted only when the old generation is dropped.
        await RepeatAsync(
            "SELECT aa.drop_leftovers(grp) FROM (SELECT grp FROM aa.log WHERE aa.leftover(grp) IS NOT NULL LIMIT 1) l", [],
            cancellationToken).ConfigureAwait(false);
        return await KeepAsync(
            """
            SELECT grp, life, CASE WHEN is_being_copied OR aa.leftover(grp) IS NOT NULL THEN -1 ELSE base END, last,
                last > committed AND last_epoch <> epoch
            FROM aa.group_head
            """,
            [], row => new GroupHead(row.GetInt32(0), row.GetString(1), row.GetInt64(2), row.GetInt64(3), row.GetBoolean(4)),
            cancellationToken).ConfigureAwait(false);
    }

    public async Task<IReadOnlyList<ChangedState>> ReadChangesAsync(Guid after, CancellationToken cancellationToken) => await KeepAsync(
        """
        SELECT id, name, grp, coalesce(version, 0), coalesce(state, ''), coalesce(patches, '{}'), stamp, is_being_copied IS TRUE,
            coalesce(schema, 0), coalesce(digest, 0)
        FROM aa.read_view_changes($1, $2, $3)
        """,
        [view.Name, view.Source.IsStrong, after],
        row => new ChangedState(
            row.GetGuid(0), row.GetUtf8(1), row.GetInt32(2), row.GetInt64(3), row.GetFieldValue<byte[]>(4),
            [.. row.GetFieldValue<byte[][]>(5)])
        {
            Stamp = row.GetInt64(6), IsBeingCopied = row.GetBoolean(7), Form = (row.GetInt32(8), row.GetInt64(9)),
        },
        cancellationToken).ConfigureAwait(false);

    public Task WriteAsync(ViewRound round, IReadOnlyList<ViewRow> rows, CancellationToken cancellationToken) =>
        WriteAsync(Write, round, rows, cancellationToken);

    private async Task WriteAsync(string statement, ViewRound round, IReadOnlyList<ViewRow> rows, CancellationToken cancellationToken)
    {
        try
        {
            await store.WriteAsync(
                statement,
                [
                    view.Name, round.Id, Each(row => row.Of.Id), Each(row => row.Of.Version), Each(row => row.Key),
                    Each(row => Utf8(row.Of.Name)), Each(row => row.Json), Each(row => row.IsFinal ? row.Of.Stamp : (long?)null),
                ],
                cancellationToken).ConfigureAwait(false);
        }
        catch (StoreException error) when (statement == Write && rows.Count > 1
            && error.InnerException is StoreRejectionException { Code: PostgresErrorCodes.UniqueViolation })
        {
            await WriteAsync(Replace, round, rows, cancellationToken).ConfigureAwait(false);
        }
        catch (StoreException error) when (PostgresFailures.IsOfARow(error))
        {
            throw new FormatException($"an index or a constraint of {view.Name}_rows rejects it: {error.InnerException!.Message}", error);
        }

        T[] Each<T>(Func<ViewRow, T> column) => [.. rows.Select(column)];
    }

    public Task EndAsync(ViewRound round, bool isWhole, DateTimeOffset? asOf, string? trouble, CancellationToken cancellationToken) =>
        store.WriteAsync(
            "SELECT aa.end_round($1, $2, $3, $4, $5)",
            [view.Name, round.Id, isWhole, (object?)asOf ?? DBNull.Value, (object?)trouble ?? DBNull.Value], cancellationToken);

    public async Task<ViewStanding> ReadStandingAsync(CancellationToken cancellationToken) => (await store.ReadAsync(
        "SELECT now(), as_of, coalesce(whole, '{}'), trouble FROM (SELECT) one LEFT JOIN aa.projection ON name = $1", [view.Name],
        row => new ViewStanding(
            row.GetFieldValue<DateTimeOffset>(0), row.GetFieldValue<DateTimeOffset?>(1), row.GetFieldValue<string[]>(2),
            row.IsDBNull(3) ? null : row.GetString(3)),
        cancellationToken).ConfigureAwait(false))[0];

    public Task<List<(Guid Id, string Name)>> FindAsync(ViewFilter filter, Guid after, int most, CancellationToken cancellationToken)
    {
        var (text, arguments) = FilterSql.Page($"{store.Schema.Name}.{view.Name}_rows", filter, after, most);
        return store.SendAsync<(Guid, string)>(
            new(text, arguments, row => (row.GetGuid(0), row.GetUtf8(1)), Writes: false) { IsAdHoc = true }, cancellationToken);
    }

    /// <summary>A round's reads take the pool's share for writes too, so that slow queries do not hold the view back.</summary>
    private Task<List<T>> KeepAsync<T>(
        string text, object[] arguments, Func<NpgsqlDataReader, T> read, CancellationToken cancellationToken) =>
        store.SendAsync(new Statement<T>(text, arguments, read, Writes: true), cancellationToken);

    private async Task RepeatAsync(string step, object[] arguments, CancellationToken cancellationToken)
    {
        for (var hasMore = true; hasMore;) hasMore = await store.WriteAsync<bool>(step, arguments, cancellationToken).ConfigureAwait(false);
    }
}
