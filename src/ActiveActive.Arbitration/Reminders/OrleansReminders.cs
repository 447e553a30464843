using Orleans;
using Orleans.Metadata;
using Orleans.Runtime;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>
/// Implements Orleans' own reminders (<see cref="IRemindable"/>, <c>RegisterOrUpdateReminder</c>) as strong ones, so migrated grains need
/// no changes. Not used if the application has configured an Orleans reminder service.
/// </summary>
internal sealed class OrleansReminders(StrongStateRuntime runtime, IGrainFactory grains, GrainPropertiesResolver types) : IReminderRegistry
{
    /// <summary>As long as Orleans' tables allow.</summary>
    private const int MaxNameLength = 150;

    private readonly string?[] _keys = new string?[runtime.Groups];

    /// <inheritdoc/>
    public async Task<IGrainReminder> RegisterOrUpdateReminder(
        GrainId callingGrainId, string reminderName, TimeSpan dueTime, TimeSpan period)
    {
        CheckName(reminderName);
        if (dueTime < TimeSpan.Zero || dueTime > DateTime.MaxValue - runtime.Engine.Clock.GetUtcNow().UtcDateTime)
            throw new ArgumentOutOfRangeException(
                nameof(dueTime), dueTime, "a reminder's due time must be zero or more, and before the year 10000.");
        if (period < TimeSpan.FromSeconds(1))
            throw new ArgumentException($"reminder '{reminderName}' has the period {period}: use 1 s or more.", nameof(period));
        // A grain with strong state has one owner, which is called wherever it is.
        var isStrong = types.TryGetGrainProperties(callingGrainId.Type, out var found)
            && found.HasStrongState();
        await GroupOf(callingGrainId).SetAsync(
            callingGrainId, reminderName, dueTime, period, isStrong ? string.Empty : runtime.Site.Value);
        return new StrongGrainReminder(reminderName);
    }

    /// <inheritdoc/>
    public Task UnregisterReminder(GrainId callingGrainId, IGrainReminder reminder)
    {
        ArgumentNullException.ThrowIfNull(reminder);
        return GroupOf(callingGrainId).RemoveAsync(callingGrainId, reminder.ReminderName);
    }

    /// <inheritdoc/>
    public async Task<IGrainReminder?> GetReminder(GrainId callingGrainId, string reminderName)
    {
        CheckName(reminderName);
        return await GroupOf(callingGrainId).FindAsync(callingGrainId, reminderName) is [var name] ? new StrongGrainReminder(name) : null;
    }

    /// <inheritdoc/>
    public async Task<List<IGrainReminder>> GetReminders(GrainId callingGrainId) =>
        [.. (await GroupOf(callingGrainId).FindAsync(callingGrainId, null)).Select(name => new StrongGrainReminder(name))];

    private static void CheckName(string name)
    {
        if (string.IsNullOrWhiteSpace(name) || name.Length > MaxNameLength || name.Any(char.IsControl))
            throw new ArgumentException(
                $"a reminder's name has 1 to {MaxNameLength} characters, and no control characters.", nameof(name));
    }

    private IGroupRemindersGrain GroupOf(GrainId grain)
    {
        var group = runtime.GroupOf(grain);
        return grains.GetGrain<IGroupRemindersGrain>(_keys[group.Value] ??= GroupRemindersGrain.KeyOf(group, runtime.Groups));
    }
}

/// <summary>A grain's handle to its reminder.</summary>
/// <param name="ReminderName">The reminder's name.</param>
[GenerateSerializer, Immutable, Alias("aa.StrongGrainReminder")]
internal sealed record StrongGrainReminder([property: Id(0)] string ReminderName) : IGrainReminder;

/// <summary>Orleans' own reminders in a silo that has no strong state: refused at the first call, by name.</summary>
internal sealed class RefusedReminders(string reason) : IReminderRegistry
{
    /// <inheritdoc/>
    public Task<IGrainReminder> RegisterOrUpdateReminder(
        GrainId callingGrainId, string reminderName, TimeSpan dueTime, TimeSpan period) => throw Refusal(callingGrainId);

    /// <inheritdoc/>
    public Task UnregisterReminder(GrainId callingGrainId, IGrainReminder reminder) => throw Refusal(callingGrainId);

    /// <inheritdoc/>
    public Task<IGrainReminder?> GetReminder(GrainId callingGrainId, string reminderName) => throw Refusal(callingGrainId);

    /// <inheritdoc/>
    public Task<List<IGrainReminder>> GetReminders(GrainId callingGrainId) => throw Refusal(callingGrainId);

    private ArbiterUnreachableException Refusal(GrainId grain) =>
        new(
            $"the reminders of {grain} are strong state: {reason} Or set up a reminder service of Orleans, whose reminders belong to one "
            + $"site.");
}
