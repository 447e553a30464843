using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Arbitration;

/// <summary>
/// Keeps the grains that take part in transactions active when another silo ends (S12). Orleans would deactivate those whose directory
/// entries that silo had, with their locks. The roster already rules out a second activation, so they are only registered again.
/// </summary>
internal sealed class DirectoryEntries(ActiveGroups active, IServiceProvider services)
{
    private const int AtOnce = 32;

    /// <summary>Call it in the activation's turns, before its first lock. Other directories keep their entries.</summary>
    public static void Outlive(IGrainContext grain)
    {
        if (grain.GetComponent<StrongActivation>() is not { IsRelay: false, OutlivesItsEntry: false } activation) return;
        if (SiloInternals.LocatorsOf(grain.ActivationServices)(grain.GrainId.Type).GetType() != SiloInternals.DefaultLocator) return;
        activation.OutlivesItsEntry = true;

        // Orleans asks this component only when it looks for the activations to end. It registers and unregisters by the class's.
        grain.SetComponent<PlacementStrategy>(SystemTargetPlacementStrategy.Instance);
    }

    public async Task KeepAllAsync(CancellationToken stop)
    {
        HashSet<SiloAddress> before = [];
        var members = services.GetRequiredService<IClusterMembershipService>();
        await foreach (var now in members.MembershipUpdates.WithCancellation(stop).ConfigureAwait(false))
        {
            var ended = now.Members.Values.Where(one => one.Status.IsTerminating()).Select(one => one.SiloAddress).ToHashSet();
            if (!before.IsSupersetOf(ended)) await RegisterAllAsync(now.Version, stop).ConfigureAwait(false);
            before = ended;
        }
    }

    private async Task RegisterAllAsync(MembershipVersion members, CancellationToken stop)
    {
        var directory = SiloInternals.LocatorsOf(services);
        var kept = active.Residents.Values.Concat(active.Placed.Values).SelectMany(group => group.Find(one => one.OutlivesItsEntry));

        // Those with locks come first: their transactions are about to call them again.
        await Parallel.ForEachAsync(
            kept.OrderByDescending(one => one.HasLocks), new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = stop },
            async (activation, _) =>
            {
                if (activation.IsGone) return;
                var own = activation.Context.Address;

                // The version makes each silo on the way hear of the end first, or the entry could go to the silo that has ended.
                var address = new GrainAddress
                {
                    GrainId = own.GrainId,
                    ActivationId = own.ActivationId,
                    SiloAddress = own.SiloAddress,
                    MembershipVersion = members,
                };

                // Without an entry it is still found in its own silo, and ends if its grain is activated in another.
                await ((Task)directory(own.GrainId.Type).Register(address, null)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }).ConfigureAwait(false);
    }
}
