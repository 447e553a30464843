using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// One group's reminders on its holder. They are stored in small tables, each a strong state of the group, so setting one rewrites only a
/// few. Ends with the hold; thread-safe.
/// </summary>
internal sealed class GroupReminders
{
    /// <summary>About 50 reminders. A smaller table costs less with each tick, and more when the group changes hands.</summary>
    public const int TableBytes = 8 << 10;

    /// <summary>How many tables are read at once.</summary>
    private const int ReadsAtOnce = 32;

    private const int ImportsAtOnce = 64;

    /// <summary>
    /// The first release keeps all reminders in the first table and knows no other. The excess moves to other tables once the upgrade no
    /// longer involves such silos.
    /// </summary>
    private static readonly TimeSpan UpgradeTime = TimeSpan.FromDays(1);

    private static readonly TimeSpan RetryEvery = TimeSpan.FromSeconds(1);

    private readonly IStateHost _engine;
    private readonly IStrongStateCodec _codec;
    private readonly StrongCell<ReminderIndex> _index;
    private readonly Lock _gate = new();
    private readonly ReminderAgenda _agenda = new();
    private readonly ReminderPlaces _places;
    private readonly List<Task<StrongCell<ReminderTable>>> _tables = [];

    private GroupReminders(IStateHost engine, IStrongStateCodec codec, StrongCell<ReminderIndex> index)
    {
        (_engine, _codec, _index) = (engine, codec, index);
        _places = new(Math.Min(TableBytes, engine.Options.MaxStateBytes / 2));
    }

    public HeldGroup Held => _index.Held;

    public ReminderIndex Index => _index.Value;

    public int Count
    {
        get
        {
            lock (_gate) return _places.Count;
        }
    }

    /// <summary>When the first is due, in Unix milliseconds; it may have been postponed since.</summary>
    public long NextAt
    {
        get
        {
            lock (_gate) return _agenda.NextAt;
        }
    }

    /// <summary>Reads the reminders of a group that this silo holds.</summary>
    /// <exception cref="ActiveActiveException">It does not, or the store does not answer, or they cannot be read.</exception>
    public static async Task<GroupReminders> OpenAsync(IStateHost engine, IStrongStateCodec codec, GroupId group)
    {
        var reminders = new GroupReminders(
            engine, codec, await engine.Cells.AttachAsync<ReminderIndex>(group, ReminderIndex.Cell, codec).ConfigureAwait(false));
        try
        {
            await reminders.ReadAsync().ConfigureAwait(false);
            return reminders;
        }
        catch
        {
            reminders.Close();
            throw;
        }
    }

    /// <summary>Releases the tables.</summary>
    public void Close()
    {
        foreach (var table in _tables.Where(t => t.IsCompletedSuccessfully)) table.Result.Release();
        _index.Release();
    }

    /// <summary>A reminder as it is stored; null when there is none.</summary>
    public StrongReminder? Find(string key)
    {
        lock (_gate) return _agenda.Find(key);
    }

    /// <summary>Names of a grain's reminders.</summary>
    public IReadOnlyList<string> NamesOf(string prefix)
    {
        lock (_gate)
        {
            // One that is being set or was removed may still be listed.
            return [.. _places.Keys.Where(k => k.StartsWith(prefix, StringComparison.Ordinal) && _agenda.Find(k) is not null)
                .Select(k => k[prefix.Length..])];
        }
    }

    /// <summary>Sets a reminder. Durable when it returns.</summary>
    /// <exception cref="OverloadedException">The group is at its limit.</exception>
    public Task SetAsync(string key, StrongReminder reminder)
    {
        lock (_gate)
        {
            var most = _engine.Options.MaxRemindersPerGroup;
            var count = _places.Count + 1;
            if (!_places.Has(key) && DataLimit.IsNear(count, most))
                DataLimit.Reminders.Report(
                    _engine.Metrics.Limits, count, most, $"group {Held.Group}, last for {ReminderTable.Read(key).Grain}");
            if (!_places.Has(key) && count > most)
                throw new OverloadedException(
                    $"group {Held.Group} has reached its limit of {most} reminders (Strong:MaxRemindersPerGroup); nothing was registered.",
                    TimeSpan.FromMinutes(1));
            var table = TableAt(_places.Enter(key, isOfFirstRelease: reminder is { Cron: null, Home: null }));
            return ChangeAsync(
                key, table, t => reminder.Cron is not null && reminder.HasSameScheduleAs(t.Reminders.GetValueOrDefault(key))
                    ? t // one that is due and has not come yet must not be forgotten
                    : t.With(key, reminder));
        }
    }

    /// <summary>Removes a reminder. Durable when it returns.</summary>
    /// <param name="key">The reminder.</param>
    /// <param name="version">That of the caller's handle; null for any.</param>
    /// <exception cref="ReminderException">The handle is outdated, and the reminder stays.</exception>
    public Task RemoveAsync(string key, int? version = null)
    {
        lock (_gate)
        {
            return _places.Has(key)
                ? ChangeAsync(key, TableAt(_places.Enter(key, isOfFirstRelease: true)), Remove)
                : Task.CompletedTask;
        }

        ReminderTable Remove(ReminderTable table)
        {
            if (table.Reminders.GetValueOrDefault(key)?.Outdates(version) != true) return table.Without(key);
            var (grain, name) = ReminderTable.Read(key);
            throw new ReminderException(
                $"reminder '{name}' of {grain} stays: it was registered again after this handle was made. Use GetReminder for a new one.");
        }
    }

    /// <summary>Keeps a pending import from adding a reminder. Must precede its removal.</summary>
    public Task BarImportAsync(string key, Func<ReminderIndex, bool> isPending) =>
        isPending(Index) ? RunAsync(_index, index => isPending(index) ? index.WithRemoved(key) : index) : Task.CompletedTask;

    /// <summary>
    /// Adds those that have been neither set nor removed here, and then records the import. The group's limit does not apply: they exist
    /// already. Not to be called concurrently.
    /// </summary>
    public async Task ImportAsync(IEnumerable<KeyValuePair<string, StrongReminder>> rows, Func<ReminderIndex, ReminderIndex> record)
    {
        foreach (var some in rows.Chunk(ImportsAtOnce))
            await Task.WhenAll(some.Select(row => AddAsync(row.Key, row.Value))).ConfigureAwait(false);
        await RunAsync(_index, record).ConfigureAwait(false);

        Task AddAsync(string key, StrongReminder reminder)
        {
            // Decided in the table's turn: a removal that is not barred by then comes after it.
            lock (_gate)
                return ChangeAsync(
                    key, TableAt(_places.Enter(key, isOfFirstRelease: false)),
                    table => table.Reminders.ContainsKey(key) || Index.Removed?.Contains(key) == true ? table : table.With(key, reminder));
        }
    }

    /// <summary>Takes due reminders; each is in flight until <see cref="ArrivedAsync"/> or <see cref="PutOff"/>.</summary>
    public IReadOnlyList<ReminderTick> Take(long now, int most)
    {
        lock (_gate) return _agenda.Take(now, most);
    }

    /// <summary>Records a delivered tick so it is not repeated. Until that succeeds, the reminder does not fire here.</summary>
    public async Task ArrivedAsync(ReminderTick tick)
    {
        while (true)
        {
            try
            {
                await ReplaceAsync(tick.Key, tick.After).ConfigureAwait(false);
                break;
            }
            catch (ActiveActiveException) when (!Held.IsClosed)
            {
                await Task.Delay(RetryEvery, _engine.Clock, Held.OwnershipLost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        lock (_gate) _agenda.End(tick.Key);
    }

    /// <summary>Reschedules an undelivered tick.</summary>
    public void PutOff(string key, long now)
    {
        lock (_gate) _agenda.End(key, now);
    }

    /// <summary>Adapts the reminders to the current clock: another silo wrote them, or it was set back.</summary>
    /// <param name="now">Unix time in milliseconds.</param>
    /// <param name="leaveOut">Gets each that cannot be evaluated here, and why.</param>
    public void Adopt(long now, Action<string, string> leaveOut)
    {
        IReadOnlyList<(string Key, StrongReminder Kept, StrongReminder Adopted)> changes;
        lock (_gate) changes = _agenda.Adopt(now, leaveOut);
        foreach (var (key, kept, adopted) in changes) _ = KeepAsync(key, kept, adopted);

        async Task KeepAsync(string key, StrongReminder kept, StrongReminder adopted)
        {
            // If unanswered, the next holder recomputes it.
            await ReplaceAsync(key, current => current == kept ? adopted : current).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task ReplaceAsync(string key, Func<StrongReminder, StrongReminder> change)
    {
        lock (_gate)
        {
            return _places.Has(key)
                ? ChangeAsync(
                    key, TableAt(_places.Enter(key, isOfFirstRelease: true)),
                    table => table.Reminders.TryGetValue(key, out var kept) && change(kept) is var changed && changed != kept
                        ? table.With(key, changed) : table)
                : Task.CompletedTask;
        }
    }

    private async Task ChangeAsync(string key, Task<StrongCell<ReminderTable>> table, Func<ReminderTable, ReminderTable> change)
    {
        StrongCell<ReminderTable>? cell = null;
        try
        {
            cell = await table.ConfigureAwait(false);
            await RunAsync(cell, change).ConfigureAwait(false);
        }
        finally
        {
            Follow(key, cell);
        }
    }

    /// <summary>Uses the table's current content: a later change may have got here before this one.</summary>
    private void Follow(string key, StrongCell<ReminderTable>? table)
    {
        lock (_gate)
        {
            var kept = table?.Value.Reminders.GetValueOrDefault(key);
            _places.Leave(key, isThere: kept is not null);
            if (kept is not null) _agenda.Keep(key, kept);
            else _agenda.Forget(key);
        }
    }

    /// <summary>Runs outside the calling grain's turns: others wait for the same batch.</summary>
    private static Task<bool> RunAsync<T>(StrongCell<T> cell, Func<T, T> change) where T : class, new() => Task.Run(
        () => cell.RunAsync(
            new StrongOperation<T, bool>(default, state => (change(state), true), changesInPlace: false), CancellationToken.None));

    private Task<StrongCell<ReminderTable>> TableAt(int table)
    {
        if (table == _tables.Count) _tables.Add(Task.Run(() => BeginAsync(table)));
        else if (_tables[table].IsFaulted) _tables[table] = Task.Run(() => BeginAsync(table));
        return _tables[table];
    }

    /// <summary>Starts a table: the group's next holder must be able to find it before it has any content.</summary>
    private async Task<StrongCell<ReminderTable>> BeginAsync(int table)
    {
        await RunAsync(_index, index => index.Last < table ? index with { Last = table } : index).ConfigureAwait(false);
        return await AttachAsync(table).ConfigureAwait(false);
    }

    private async Task<StrongCell<ReminderTable>> AttachAsync(int table)
    {
        var cell = await _engine.Cells.AttachAsync<ReminderTable>(Held.Group, ReminderTable.CellOf(table), ReminderTableCodec.For(_codec))
            .ConfigureAwait(false);
        if (cell.Held == Held) return cell;
        cell.Release();
        throw _engine.Locator.Refusal(Held.Group);
    }

    private async Task ReadAsync()
    {
        var cells = new Task<StrongCell<ReminderTable>>[_index.Value.Last + 1];
        await Parallel.ForAsync(0, cells.Length, new ParallelOptions { MaxDegreeOfParallelism = ReadsAtOnce }, async (table, _) =>
        {
            cells[table] = AttachAsync(table);
            await ((Task)cells[table]).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // looked at below
        }).ConfigureAwait(false);
        _tables.AddRange(cells);
        for (var table = 0; table < cells.Length; table++)
        {
            var cell = await cells[table].ConfigureAwait(false);
            if (_places.Load(table, cell.Value.Reminders.Keys) is { Count: > 0 } twice)
                await RunAsync(cell, reminders => reminders.Without(twice)).ConfigureAwait(false);
        }

        await SpreadAsync().ConfigureAwait(false);
        foreach (var table in _tables)
            foreach (var (key, reminder) in (await table.ConfigureAwait(false)).Value.Reminders)
                _agenda.Keep(key, reminder);
    }

    /// <summary>
    /// Spreads the first release's single table over several. Each reminder is added there before it is removed here; if the holder is
    /// lost in between, the next one finds it in both. Nobody else changes them yet.
    /// </summary>
    private async Task SpreadAsync()
    {
        var first = await _tables[0].ConfigureAwait(false);
        var now = _engine.Clock.GetUtcNow();
        if (!_places.IsCrowded) return;
        if (_index.Value.CrowdedSince is not { } since)
        {
            await RunAsync(_index, index => index with { CrowdedSince = now.ToUnixTimeMilliseconds() }).ConfigureAwait(false);
            return;
        }

        if (now - DateTimeOffset.FromUnixTimeMilliseconds(since) < UpgradeTime) return;
        var all = first.Value.Reminders;
        foreach (var (table, keys) in _places.Spread().OrderBy(move => move.Key))
        {
            var moved = keys.ToDictionary(key => key, key => all[key]);
            await RunAsync(await TableAt(table).ConfigureAwait(false), reminders => reminders.With(moved)).ConfigureAwait(false);
            await RunAsync(first, reminders => reminders.Without(keys)).ConfigureAwait(false);
        }
    }
}
