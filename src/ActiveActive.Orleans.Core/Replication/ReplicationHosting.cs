using System.Reflection;
using ActiveActive.EventHubs;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace ActiveActive.Silo;

/// <summary>Adds replicated state to the silo, on the site's store and the sites' hubs.</summary>
internal static class ReplicationHosting
{
    public static ISiloBuilder AddReplication(this ISiloBuilder silo, SiloSettings settings)
    {
        if (!settings.Replication.Enabled)
        {
            silo.Services.TryAddSingleton<IAttributeToFactoryMapper<ReplicatedStateAttribute>, RefusedReplicatedState>();
            return silo;
        }

        var section = settings.Replication;
        var keys = settings.Memory?.World.Keys ?? ReadKeys(section);
        var reach = settings.Memory is { } memory ? memory.Reach : Reach(section);
        var peers = settings.Memory?.Others ?? [.. section.Hubs.Keys.Select(SiteId.Parse).Where(site => site != settings.Site)];
        silo.Services.AddOptions<ReplicationOptions>().PostConfigure<SiloSettings, SiteConnections>((options, settled, connections) =>
        {
            options.Store.ServiceId = settled.Silo.ServiceId;
            options.Hub += hub => connections.Configure(settings.Site, hub);
            foreach (var peer in peers) options.Peers[peer] += hub => connections.Configure(peer, hub);
        });
        return silo.UseReplicatedState(peers, options =>
        {
            options.Store.Partitions = section.Partitions;
            options.Store.Connection.ConnectionString = settings.Store.ConnectionString;
            options.Store.Connection.CallTimeout = settings.Store.CommandTimeout;
            // Anything weaker loses acknowledged writes if its process dies. Risk from power loss must be declared.
            options.Store.Connection.Needed = StoreDurability.ProcessDeath;
            options.Store.MaxDirtyGrains = section.MaxDirtyGrains;
            options.Store.MaxParked = section.MaxParked;
            options.Store.MaxConflicts = section.MaxConflicts;
            options.Conflicts = options.Conflicts with { PerGrain = section.ConflictsPerGrain, RecordsCombined = section.RecordCombined };
            options.AntiEntropy.Period = section.ComparePeriod;
            options.AntiEntropy.SettleTime = section.CompareSettleTime;
            options.AntiEntropy.ScrubStatesPerSecond = section.ScrubStatesPerSecond;
            options.AntiEntropy.ScrubBytesPerSecond = section.ScrubBytesPerSecond;
            options.AntiEntropy.TombstonesPerSecond = section.TombstonesPerSecond;
            options.AntiEntropy.GrainsPerSecond = section.RepairGrainsPerSecond;
            options.AntiEntropy.BytesPerSecond = section.RepairBytesPerSecond;
            options.Keys = keys;
            options.MaxStateBytes = section.MaxStateBytes;
            options.MaxClockAhead = section.MaxClockAhead;
            options.StateClassFormat = section.StateClassFormat;
            options.ShipInterval = section.ShipInterval;
            options.BusyShipInterval = section.BusyShipInterval;
            options.TombstoneAge = section.TombstoneAge;
            options.MaxMemoryAge = section.MaxMemoryAge;
            options.MaxGrainsKeptRecent = section.MaxGrainsKeptRecent;
            options.SlowStart = section.SlowStart;
            options.RemoteAckTimeout = section.RemoteAckTimeout;
            options.StartTimeout = section.StartTimeout;
            options.Hub = hub => Describe(settings.Site, hub);
            foreach (var peer in peers) options.Peers[peer] = hub => Describe(peer, hub);
        });

        void Describe(SiteId site, EventHubStreamOptions hub)
        {
            reach(site, hub);
            hub.Owner = () => new($"{settings.Silo.ServiceId}/{site}", settings.Store.Claim?.Label.Installation);
        }
    }

    private static Action<SiteId, EventHubStreamOptions> Reach(ReplicationSection section)
    {
        var passwords = section.Hubs.ToDictionary(h => h.Key, h => FollowPassword(h.Key, h.Value), StringComparer.Ordinal);
        return (site, hub) => HubReach.Apply(section.Hubs[site.Value], passwords[site.Value], hub);
    }

    private static EnvelopeKeys ReadKeys(ReplicationSection section)
    {
        try
        {
            return EnvelopeKeys.Read(section.KeyFile, section.SecondKeyFile);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new ConfigurationException("Replication:KeyFile", section.KeyFile, error.Message);
        }
    }

    internal static Func<string>? FollowPassword(string site, HubSection section) =>
        PasswordFile.Follow($"Replication:Hubs:{site}:PasswordFile", section.PasswordFile, "the hub");
}

/// <summary>In a silo without replication: fails the activation of a grain with replicated state, and names the remedy.</summary>
internal sealed class RefusedReplicatedState : IAttributeToFactoryMapper<ReplicatedStateAttribute>
{
    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, ReplicatedStateAttribute metadata) =>
        _ => throw new StateNotKeptException(
            $"{parameter.Member.DeclaringType} has the replicated state '{metadata.Name}', and Replication:Enabled is false in this silo. "
            + "If the state is new, start the launcher again, or write the deployment again; else set it to true in all silos.");
}
