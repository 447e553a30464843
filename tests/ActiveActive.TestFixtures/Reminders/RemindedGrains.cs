using System.Collections.Concurrent;
using ActiveActive.Replication;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Reminders;

/// <summary>Uses Orleans' own reminders, and records their ticks.</summary>
public abstract class Reminded : Scripted, IRemindable, IIncomingGrainCallFilter
{
    private static readonly ConcurrentQueue<Ring> Rings = [];

    private bool _isFromOrleans;

    internal static Ring[] RingsOf(string key, string name) => [.. Rings.Where(ring => ring.Key == key && ring.Name == name)];

    internal static async Task<Ring> RingAsync(string key, string name, int number = 1)
    {
        await Until.TrueAsync($"tick {number} of '{name}'", () => RingsOf(key, name).Length >= number);
        return RingsOf(key, name)[number - 1];
    }

    internal async Task<string> NamesAsync() => string.Join(' ', (await this.GetReminders()).Select(r => r.ReminderName).Order());

    internal async Task CancelAsync(string name) => await this.UnregisterReminder((await this.GetReminder(name))!);

    public Task Invoke(IIncomingGrainCallContext context)
    {
        _isFromOrleans = context.SourceId is { } source && source.IsSystemTarget() && !source.Type.AsSpan().StartsWith("sys.svc.aa."u8);
        return context.Invoke();
    }

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        var key = this.GetPrimaryKeyString();
        Rings.Enqueue(new(key, reminderName, Services.GetRequiredService<ISiteIdentity>().Site, status, _isFromOrleans));
        return Ticks.TryRemove(key, out var once) ? once(this) : Task.CompletedTask;
    }

    internal sealed record Ring(string Key, string Name, SiteId Site, TickStatus Status, bool IsFromOrleans);
}

[GrainType($"test.{nameof(RemindedPlain)}")]
public sealed class RemindedPlain : Reminded;

[GrainType($"test.{nameof(RemindedLocal)}"), SiteLocal]
public sealed class RemindedLocal : Reminded;

[GrainType($"test.{nameof(RemindedMerging)}")]
public sealed class RemindedMerging([ReplicatedState("sheet")] IReplicatedState<SheetOfSets> sheet) : Reminded
{
    internal IReplicatedState<SheetOfSets> Sheet => sheet;
}

[Alias("test.IRemindedOf`1")]
public interface IRemindedOf<T> : IGrainWithStringKey;

public sealed class RemindedOf<T> : Reminded, IRemindedOf<T>;

/// <summary>An application's database of reminders, which outlives its silos.</summary>
internal sealed class VolatileReminderTable : IReminderTable
{
    public ConcurrentDictionary<(GrainId Grain, string Name), ReminderEntry> Rows { get; } = [];

    public bool IsDown { get; set; }

    public void Add<TGrain>(string key, string name, DateTime start, TimeSpan period) =>
        Add(GrainId.Create($"test.{typeof(TGrain).Name}", key), name, start, period);

    public void Add(GrainId grain, string name, DateTime start, TimeSpan period) =>
        Rows[(grain, name)] = new() { GrainId = grain, ReminderName = name, StartAt = start, Period = period, ETag = "1" };

    public Task<ReminderTableData> ReadRows(GrainId grainId) => ReadAsync(grain => grain == grainId);

    public Task<ReminderTableData> ReadRows(uint begin, uint end) => ReadAsync(grain =>
        grain.GetUniformHashCode() is var hash && (begin < end ? hash > begin && hash <= end : hash > begin || hash <= end));

    public Task<ReminderEntry?> ReadRow(GrainId grainId, string reminderName) =>
        Task.FromResult(Rows.GetValueOrDefault((grainId, reminderName)));

    public Task<string?> UpsertRow(ReminderEntry entry)
    {
        Add(entry.GrainId, entry.ReminderName, entry.StartAt, entry.Period);
        return Task.FromResult<string?>("1");
    }

    public Task<bool> RemoveRow(GrainId grainId, string reminderName, string eTag) =>
        Task.FromResult(Rows.TryRemove((grainId, reminderName), out _));

    public Task TestOnlyClearTable() => throw new NotSupportedException();

    private Task<ReminderTableData> ReadAsync(Func<GrainId, bool> isWanted) => IsDown
        ? throw new IOException("the database is down.")
        : Task.FromResult(new ReminderTableData(Rows.Values.Where(row => isWanted(row.GrainId))));
}
