using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Reminders;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// The application's table as Orleans' reminder service sees it. Once the <see cref="SharedReminders"/> have left, the service finds none
/// of them to fire, and whatever it is still asked about them goes to the strong ones. Thread-safe.
/// </summary>
internal sealed class StandInReminderTable(
    IReminderTable original, [FromKeyedServices(ReminderTimeProviderNames.Reminders)] TimeProvider time, IServiceProvider services)
    : IReminderTable
{
    private volatile bool _hasShown;
    private volatile bool _hasHidden;
    private int _rangesRead;

    public int RangesRead => Volatile.Read(ref _rangesRead);

    /// <summary>Whether the service fires shared reminders and must stop, or the reverse.</summary>
    public bool IsServiceOutdated => Shared.HaveLeft == false ? _hasHidden : _hasShown;

    // Resolved late: Orleans makes its service before grains can be called.
    private SharedReminders Shared => field ??= services.GetRequiredService<SharedReminders>();

    private OrleansReminders Strong => field ??= services.GetRequiredService<OrleansReminders>();

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken) => original.StartAsync(cancellationToken);

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => original.StopAsync(cancellationToken);

    /// <inheritdoc/>
    public async Task<ReminderTableData> ReadRows(uint begin, uint end, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _rangesRead);
        var rows = await original.ReadRows(begin, end, cancellationToken);
        var shows = Shared.HaveLeft == false;
        if (shows) _hasShown = true;
        else _hasHidden = true;
        return shows || rows is null ? rows! : new(rows.Reminders.Where(row => !Shared.Includes(row.GrainId)));
    }

    /// <summary>The service has read all its rows again.</summary>
    /// <param name="haveLeft"><see cref="SharedReminders.HaveLeft"/> before it began.</param>
    public void OnReread(bool haveLeft)
    {
        if (haveLeft) _hasShown = false;
        else _hasHidden = false;
    }

    /// <inheritdoc/>
    public async Task<ReminderTableData> ReadRows(GrainId grainId, CancellationToken cancellationToken) => await IsStrongAsync(grainId)
        ? new((await Strong.GetReminders(grainId)).Select(reminder => RowOf(grainId, reminder)))
        : await original.ReadRows(grainId, cancellationToken);

    /// <inheritdoc/>
    public async Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName, CancellationToken cancellationToken) =>
        !await IsStrongAsync(grainId) ? await original.ReadRow(grainId, reminderName, cancellationToken)
        : await Strong.GetReminder(grainId, reminderName) is { } reminder ? RowOf(grainId, reminder) : null;

    /// <inheritdoc/>
    public async Task<string?> UpsertRow(ReminderEntry entry, CancellationToken cancellationToken)
    {
        if (!await IsStrongAsync(entry.GrainId))
        {
            var written = await original.UpsertRow(entry, cancellationToken);
            if (Shared.Includes(entry.GrainId)) _hasShown = true;
            if (written is null || !await MayMissImportAsync(entry.GrainId)) return written;
        }

        var dueIn = entry.StartAt - time.GetUtcNow().UtcDateTime;
        var handle = await Strong.SetAsync(entry.GrainId, entry.ReminderName, dueIn > TimeSpan.Zero ? dueIn : TimeSpan.Zero, entry.Period);
        entry.StartAt = DateTime.MaxValue; // the service goes on to schedule this very object
        return StrongGrainReminder.ETagOf(handle);
    }

    /// <inheritdoc/>
    public async Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag, CancellationToken cancellationToken)
    {
        if (!await IsStrongAsync(grainId))
        {
            var isRemoved = await original.RemoveRow(grainId, reminderName, eTag, cancellationToken);
            if (!await MayMissImportAsync(grainId)) return isRemoved;
        }

        await Strong.UnregisterReminder(grainId, new StrongGrainReminder(reminderName) { Version = StrongGrainReminder.VersionIn(eTag) });
        return true;
    }

    Task<ReminderTableData> IReminderTable.ReadRows(uint begin, uint end) => ReadRows(begin, end, CancellationToken.None);

    Task<ReminderTableData> IReminderTable.ReadRows(GrainId grainId) => ReadRows(grainId, CancellationToken.None);

    Task<ReminderEntry?> IReminderTable.ReadRow(GrainId grainId, string reminderName) =>
        ReadRow(grainId, reminderName, CancellationToken.None);

    Task<string?> IReminderTable.UpsertRow(ReminderEntry entry) => UpsertRow(entry, CancellationToken.None);

    Task<bool> IReminderTable.RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        RemoveRow(grainId, reminderName, eTag, CancellationToken.None);

    Task IReminderTable.TestOnlyClearTable() => original.TestOnlyClearTable();

    /// <summary>The service only makes a handle of it.</summary>
    private static ReminderEntry RowOf(GrainId grain, IGrainReminder handle) =>
        new() { GrainId = grain, ReminderName = handle.ReminderName, ETag = StrongGrainReminder.ETagOf(handle) };

    private async Task<bool> IsStrongAsync(GrainId grain) => Shared.Includes(grain) && await Shared.HaveLeftAsync();

    /// <summary>Whether the table may have been read for the import just before a change, which must then be repeated.</summary>
    private async Task<bool> MayMissImportAsync(GrainId grain)
    {
        try
        {
            return await IsStrongAsync(grain);
        }
        catch (ArbiterUnreachableException error)
        {
            throw new OutcomeUnknownException($"a reminder of {grain} may have been changed: {error.Message}");
        }
    }
}
