using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Timers;

namespace ActiveActive.Arbitration;

/// <summary>Takes the place of Orleans' registry: shared grains get strong reminders, and all others the application's service.</summary>
internal sealed class StandInReminders(IReminderRegistry original, OrleansReminders strong, SharedReminders shared) : IReminderRegistry
{
    /// <summary>Covers Orleans' reminder service, if it has been registered by now. Safe to call again.</summary>
    /// <remarks>The registration of the table stays as it is, so the application can still decorate it, or cast it.</remarks>
    public static void Install(IServiceCollection services)
    {
        if (!services.Any(service => service.ServiceType == typeof(StrongReminders))) return;
        for (var i = services.Count - 1; i >= 0; i--)
        {
            if (services[i].RegisteredClass() is not { } type || type.Assembly != typeof(IReminderService).Assembly) continue;
            if (services[i].ServiceType == typeof(IReminderRegistry))
            {
                services[i] = ServiceDescriptor.Singleton<IReminderRegistry>(silo => new StandInReminders(
                    (IReminderRegistry)ActivatorUtilities.CreateInstance(silo, type), silo.GetRequiredService<OrleansReminders>(),
                    silo.GetRequiredService<SharedReminders>()));
            }
            else if (type.IsAssignableTo(typeof(IReminderService)))
            {
                services[i] = ServiceDescriptor.Singleton(
                    services[i].ServiceType,
                    silo => ActivatorUtilities.CreateInstance(silo, type, silo.GetRequiredService<StandInReminderTable>()));
                services.AddSingleton<SharedReminders>().AddSingleton<StandInReminderTable>().AddSingleton<ReminderImport>();
                services.AddSingleton<FormerReminders>();
                services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(silo => silo.GetRequiredService<FormerReminders>());
            }
        }
    }

    /// <inheritdoc/>
    public Task<IGrainReminder> RegisterOrUpdateReminder(GrainId callingGrainId, string reminderName, TimeSpan dueTime, TimeSpan period) =>
        RegisterOrUpdateReminder(callingGrainId, reminderName, dueTime, period, CancellationToken.None);

    /// <inheritdoc/>
    public Task<IGrainReminder> RegisterOrUpdateReminder(
        GrainId callingGrainId, string reminderName, TimeSpan dueTime, TimeSpan period, CancellationToken cancellationToken) =>
        For(callingGrainId).RegisterOrUpdateReminder(callingGrainId, reminderName, dueTime, period, cancellationToken);

    /// <inheritdoc/>
    public Task UnregisterReminder(GrainId callingGrainId, IGrainReminder reminder) =>
        UnregisterReminder(callingGrainId, reminder, CancellationToken.None);

    /// <inheritdoc/>
    public async Task UnregisterReminder(GrainId callingGrainId, IGrainReminder reminder, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(reminder);
        var grain = StrongGrainReminder.GrainOf(reminder) ?? callingGrainId;
        await (reminder is StrongGrainReminder ? strong : For(grain)).UnregisterReminder(grain, reminder, cancellationToken);
    }

    /// <inheritdoc/>
    public Task<IGrainReminder?> GetReminder(GrainId callingGrainId, string reminderName) =>
        GetReminder(callingGrainId, reminderName, CancellationToken.None);

    /// <inheritdoc/>
    public Task<IGrainReminder?> GetReminder(GrainId callingGrainId, string reminderName, CancellationToken cancellationToken) =>
        For(callingGrainId).GetReminder(callingGrainId, reminderName, cancellationToken);

    /// <inheritdoc/>
    public Task<List<IGrainReminder>> GetReminders(GrainId callingGrainId) => GetReminders(callingGrainId, CancellationToken.None);

    /// <inheritdoc/>
    public Task<List<IGrainReminder>> GetReminders(GrainId callingGrainId, CancellationToken cancellationToken) =>
        For(callingGrainId).GetReminders(callingGrainId, cancellationToken);

    /// <summary>In doubt, Orleans' service: its <see cref="StandInReminderTable"/> decides again.</summary>
    private IReminderRegistry For(GrainId grain) => shared.HaveLeft == true && shared.Includes(grain) ? strong : original;
}
