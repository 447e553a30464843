using System.Globalization;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>
/// Implements Orleans' own reminders (<see cref="IRemindable"/>, <c>RegisterOrUpdateReminder</c>) as strong ones, so migrated grains need
/// no changes. Beside a reminder service of the application, <see cref="StandInReminders"/> chooses for each grain.
/// </summary>
internal sealed class OrleansReminders(ISiloContext engine, StrongGrains strong, IGrainFactory grains, IServiceProvider services)
    : IReminderRegistry
{
    private readonly IGroupRemindersGrain?[] _groups = new IGroupRemindersGrain?[engine.Groups];
    private readonly TimeSpan _shortest = ShortestPeriod(services);

    /// <inheritdoc/>
    public async Task<IGrainReminder> RegisterOrUpdateReminder(
        GrainId callingGrainId, string reminderName, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime < TimeSpan.Zero || dueTime > DateTime.MaxValue - engine.Clock.GetUtcNow().UtcDateTime)
            throw new ArgumentOutOfRangeException(
                nameof(dueTime), dueTime, "a reminder's due time must be zero or more, and before the year 10000.");
        ArgumentOutOfRangeException.ThrowIfLessThan(period, TimeSpan.Zero);
        if (period < _shortest)
            throw new ArgumentException(
                $"reminder '{reminderName}' has the period {period}: use {_shortest} or more (ReminderOptions.MinimumReminderPeriod).",
                nameof(period));
        return await SetAsync(callingGrainId, reminderName, dueTime, period);
    }

    /// <summary>Sets a reminder, however short its period.</summary>
    public async Task<StrongGrainReminder> SetAsync(GrainId grain, string reminderName, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(period, TimeSpan.Zero);
        CheckName(reminderName);
        // A count would begin again after a removal, and match an old handle.
        var version = RandomNumberGenerator.GetInt32(StrongReminder.NoVersion + 1, int.MaxValue);
        await GroupOf(grain).SetAsync(grain, reminderName, dueTime, period, HomeOf(grain), version);
        return new(reminderName) { Grain = grain.ToString(), Version = version };
    }

    /// <summary>The <see cref="StrongReminder.Home"/> of what a grain sets in this site.</summary>
    public string HomeOf(GrainId grain) => strong.IsStrong(grain) ? string.Empty : engine.Site.Value;

    /// <inheritdoc/>
    public Task UnregisterReminder(GrainId callingGrainId, IGrainReminder reminder)
    {
        ArgumentNullException.ThrowIfNull(reminder);
        CheckName(reminder.ReminderName);
        var grain = StrongGrainReminder.GrainOf(reminder) ?? callingGrainId;
        return GroupOf(grain).RemoveAsync(grain, reminder.ReminderName, StrongGrainReminder.VersionOf(reminder));
    }

    /// <inheritdoc/>
    public async Task<IGrainReminder?> GetReminder(GrainId callingGrainId, string reminderName)
    {
        CheckName(reminderName);
        return (await FindAsync(callingGrainId, reminderName)).SingleOrDefault();
    }

    /// <inheritdoc/>
    public async Task<List<IGrainReminder>> GetReminders(GrainId callingGrainId) => [.. await FindAsync(callingGrainId, null)];

    private async Task<IEnumerable<StrongGrainReminder>> FindAsync(GrainId grain, string? name) =>
        (await GroupOf(grain).FindAsync(grain, name, withVersions: true)).Select(listed => StrongGrainReminder.FromListed(grain, listed));

    private static void CheckName(string reminderName)
    {
        if (!ReminderTable.CanHold(reminderName))
            throw new ArgumentException(
                $"a reminder's name has 1 to {ReminderTable.MaxNameLength} characters, and no U+001F.", nameof(reminderName));
    }

    /// <summary>What the application has set. The default is Orleans' minute beside its service, and a second without it.</summary>
    private static TimeSpan ShortestPeriod(IServiceProvider services)
    {
        if (services.GetService<SharedReminders>() is not null)
            return services.GetRequiredService<IOptions<ReminderOptions>>().Value.MinimumReminderPeriod;
        var second = new ConfigureOptions<ReminderOptions>(options => options.MinimumReminderPeriod = TimeSpan.FromSeconds(1));
        return new OptionsFactory<ReminderOptions>(
            [second, .. services.GetServices<IConfigureOptions<ReminderOptions>>()],
            services.GetServices<IPostConfigureOptions<ReminderOptions>>()).Create(Options.DefaultName).MinimumReminderPeriod;
    }

    public IGroupRemindersGrain GroupOf(GrainId grain)
    {
        var group = engine.GroupOf(grain);
        return _groups[group.Value] ??= grains.GetGrain<IGroupRemindersGrain>(GroupRemindersGrain.KeyOf(group, engine.Groups));
    }
}

/// <summary>A grain's handle to its reminder. Orleans' JSON stores the name of this class in grain state, so that must stay.</summary>
/// <param name="ReminderName">The reminder's name.</param>
[GenerateSerializer, Immutable, Alias("aa.StrongGrainReminder")]
internal sealed record StrongGrainReminder([property: Id(0)] string ReminderName) : IGrainReminder
{
    private const string ETagPrefix = "strong";

    /// <summary>The id of its grain; null in the handles of older releases.</summary>
    [Id(1)]
    public string? Grain { get; init; }

    /// <summary>See <see cref="StrongReminder.Version"/>. Null in the handles of 0.3.0, which unregister any version.</summary>
    [Id(2)]
    public int? Version { get; init; }

    /// <summary>A reminder's name with its version, as the holder lists it. A holder of 0.3.0 lists the name alone.</summary>
    public static string Listed(string name, int? version) =>
        string.Create(CultureInfo.InvariantCulture, $"{name}{ReminderTable.Separator}{version ?? StrongReminder.NoVersion}");

    public static StrongGrainReminder FromListed(GrainId grain, string listed)
    {
        var parts = listed.Split(ReminderTable.Separator);
        return new(parts[0]) { Grain = grain.ToString(), Version = parts is [_, var version] ? ParseVersion(version) : null };
    }

    /// <summary>What Orleans' service puts into its own handle for the same reminder.</summary>
    public static string ETagOf(IGrainReminder handle) => string.Create(CultureInfo.InvariantCulture, $"{ETagPrefix}{VersionOf(handle)}");

    /// <summary>The version of one of our handles, or of Orleans'; null if it has none.</summary>
    public static int? VersionOf(IGrainReminder handle) =>
        handle is StrongGrainReminder own ? own.Version : VersionIn(SiloInternals.ETagOf(handle));

    /// <summary>An ETag of the application's table stands for the reminder as it was imported.</summary>
    public static int? VersionIn(string? eTag)
    {
        if (eTag is null) return null;
        return eTag.StartsWith(ETagPrefix, StringComparison.Ordinal) ? ParseVersion(eTag[ETagPrefix.Length..]) : StrongReminder.NoVersion;
    }

    /// <summary>Whose reminder a handle is for, if it says so: any grain may use it. Orleans' own class is internal.</summary>
    public static GrainId? GrainOf(IGrainReminder handle) =>
        handle is StrongGrainReminder { Grain: { } own } ? GrainId.Parse(own)
        : SiloInternals.GrainOf(handle);

    private static int? ParseVersion(string text) => int.TryParse(text, CultureInfo.InvariantCulture, out var version) ? version : null;
}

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
