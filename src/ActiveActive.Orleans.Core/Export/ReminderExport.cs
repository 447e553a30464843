using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Export;

/// <summary>Makes this site's reminder table say what the strong reminders do. Thread-safe.</summary>
/// <remarks>Orleans' service fires none of these rows while the application runs here, and a group imports a table only once.</remarks>
internal sealed class ReminderExport(ExportRoutes routes, IStrongStateCodec codec, OrleansReminders strong, IServiceProvider services)
{
    /// <summary>The table is read in so many ranges of hashes, to keep each answer small.</summary>
    private const uint AllRanges = 64;

    private const string Place = "the reminder table";

    /// <summary>Some tables keep only whole seconds.</summary>
    private static readonly TimeSpan Precision = TimeSpan.FromSeconds(1);

    private readonly SharedReminders? _shared = services.GetService<SharedReminders>();
    private readonly IReminderTable? _table =
        services.GetService<FormerReminders>() is { IsVolatile: false } ? services.GetRequiredService<IReminderTable>() : null;

    public int Ranges => _table is null ? 0 : (int)AllRanges;

    public static bool IsTable(string cell) => cell.StartsWith(ReminderTable.CellOf(0), StringComparison.Ordinal)
        && cell != ReminderIndex.Cell && !cell.Contains('/', StringComparison.Ordinal);

    /// <summary>Writes the reminders of one cell.</summary>
    public async Task ExportAsync(ExportStep step, ListedCell cell)
    {
        foreach (var (key, reminder) in codec.Decode<ReminderTable>(cell.Stored).Reminders)
        {
            var (grain, name) = ReminderTable.Read(key);
            if (routes.IsOurs(grain.Type)) continue;
            var subject = $"{SharedReminders.TypeOf(grain.Type)}, reminders";
            if (reminder.Home is null)
                step.Leave(subject, $"'{name}' of {grain}", "plain Orleans lacks IStrongReminders: set it with RegisterOrUpdateReminder");
            else if (_table is null)
                step.Leave(subject, $"'{name}' of {grain}", "there is no reminder service with a database: register one in every silo");
            else await step.CarryAsync(subject, Place, $"'{name}' of {grain}", () => WriteAsync(step, grain, name, reminder));
        }
    }

    /// <summary>Removes the rows of reminders that were unregistered since their import.</summary>
    /// <returns>Null: a range is one page.</returns>
    public async Task<string?> RemoveStaleAsync(ExportStep step, int range)
    {
        const uint Width = (uint.MaxValue / AllRanges) + 1;
        var found = await _table!.ReadRows((uint)range * Width, (uint)(range + 1) % AllRanges * Width, step.Stopping);
        var rows = (found?.Reminders ?? []).Where(row => _shared!.Includes(row.GrainId) && ReminderTable.CanHold(row.ReminderName));
        await step.ForEachAsync(rows, row => step.CarryAsync(
            $"{SharedReminders.TypeOf(row.GrainId.Type)}, unregistered reminders", Place, $"'{row.ReminderName}' of {row.GrainId}",
            async () =>
            {
                // This completes the import first, or fails.
                if (await strong.GetReminder(row.GrainId, row.ReminderName) is not null) return null;
                if (step.Pass == ExportPass.Write) await _table.RemoveRow(row.GrainId, row.ReminderName, row.ETag!, step.Stopping);
                return step.NoteDifference(() => Describe(row.GrainId, row.ReminderName, row));
            }));
        return null;
    }

    private async Task<bool?> WriteAsync(ExportStep step, GrainId grain, string name, StrongReminder reminder)
    {
        if (ProviderLimits.RefuseReminder(_table!.GetType().Name, grain, name) is { } refusal)
            throw new StateNotKeptException(refusal);
        if (!step.UsesProviders) return false;
        var start = DateTimeOffset.FromUnixTimeMilliseconds(reminder.First ?? reminder.DueAt).UtcDateTime;
        var period = TimeSpan.FromMilliseconds(reminder.Period);
        var row = await _table!.ReadRow(grain, name, step.Stopping);
        // The row of a grain that is no longer shared is the newer.
        if (row is not null && (!_shared!.Includes(grain)
            || (ReminderBeat.PeriodOf(row.Period) == reminder.Period && (row.StartAt - start).Duration() < Precision)))
            return false;
        if (step.Pass == ExportPass.Write)
            await UpsertAsync(
                new() { GrainId = grain, ReminderName = name, StartAt = start, Period = period, ETag = row?.ETag! }, step.Stopping);
        return step.NoteDifference(() => Describe(grain, name, row));
    }

    private static string Describe(GrainId grain, string name, ReminderEntry? row) =>
        FormattableString.Invariant($"{Place}\n{grain}\n{name}\n{row?.StartAt.Ticks}\n{row?.Period.Ticks}");

    /// <summary>Tells a row that the table refuses from a table that fails, which <c>--partial</c> must not give up.</summary>
    private async Task UpsertAsync(ReminderEntry entry, CancellationToken stopping)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await _table!.UpsertRow(entry, stopping);
                return;
            }
            catch (Exception error) when (error is not (TimeoutException or OperationCanceledException or OutOfMemoryException))
            {
                await TryTableAsync(entry, stopping);
                if (attempt == 2) throw new StateNotKeptException($"{Place} refuses it: {error.Message} {ProviderWriter.GivenUp}");
            }
        }
    }

    /// <summary>Writes and removes a reminder of no grain, which is not due for a year.</summary>
    private async Task TryTableAsync(ReminderEntry like, CancellationToken stopping)
    {
        var nobody = GrainId.Create("aa.export", $"{Guid.NewGuid():n}");
        var start = services.GetRequiredService<TimeProvider>().GetUtcNow().UtcDateTime.AddYears(1);
        var eTag = await _table!.UpsertRow(
            new() { GrainId = nobody, ReminderName = TableTrial.Mark, StartAt = start, Period = like.Period }, stopping);
        await _table.RemoveRow(nobody, TableTrial.Mark, eTag!, stopping);
    }
}
