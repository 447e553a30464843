using System.ComponentModel;
using ActiveActive.EventHubs;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>Section <c>Streams</c>: events of the application, which Orleans' own provider carries.</summary>
public sealed class StreamsSection
{
    /// <summary>Name of a hub in each site's Event Hubs namespace; empty for none.</summary>
    [Description("hub for application events, in the same Event Hubs namespaces as replication; empty for none")]
    public string Hub { get; set; } = "";

    /// <summary>Its partition count; 1 to 2000.</summary>
    [Description("its partition count")]
    public int Partitions { get; set; } = 4;

    /// <summary>The consumer group this site reads in.</summary>
    [Description("this site's consumer group; with more than two sites, give each its own")]
    public string ConsumerGroup { get; set; } = "$Default";

    /// <summary>What one shared stream keeps, in bytes; default 64 MiB, at least 64 KiB.</summary>
    [Description("bytes of events that one shared stream keeps for its subscribers")]
    public int MaxBacklogBytes { get; set; } = 64 << 20;
}

/// <summary>Validates section <c>Streams</c>.</summary>
internal static class StreamsSectionValidator
{
    public static void Validate(StreamsSection section, ReplicationSection replication, ConfigurationProblems problems)
    {
        problems.Require(section.MaxBacklogBytes >= 64 << 10, "Streams:MaxBacklogBytes", section.MaxBacklogBytes, "at least 65536.");
        if (section.Hub.Length == 0) return;
        problems.Require(section.Partitions is >= 1 and <= 2000, "Streams:Partitions", section.Partitions, "1 to 2000, matching the hub.");
        problems.Require(section.ConsumerGroup.Length > 0, "Streams:ConsumerGroup", section.ConsumerGroup, "the name of a consumer group.");
        problems.Require(replication.Enabled, "Streams:Hub", section.Hub,
            "the hubs are found under Replication:Hubs, and Replication:Enabled is false: leave one of them out.");
        foreach (var (site, hub) in replication.Hubs)
        {
            problems.Require(!hub.IsRedis, "Streams:Hub", section.Hub,
                $"Orleans' provider needs Azure Event Hubs, and Replication:Hubs:{site}:Protocol is Redis: leave Streams:Hub out.");
            problems.Require(hub.Namespace.Length > 0 || hub.ConnectionString.Length > 0, "Streams:Hub", section.Hub,
                $"Orleans' provider needs Azure Event Hubs: set Replication:Hubs:{site}:Namespace or :ConnectionString, "
                + $"or leave Streams:Hub out.");
            problems.Require(hub.Namespace.Length > 0 || !IsForOneHub(hub.ConnectionString), "Streams:Hub", section.Hub,
                $"Replication:Hubs:{site}:ConnectionString is for another hub (EntityPath): use the namespace's connection string.");
        }
    }

    private static bool IsForOneHub(string connectionString)
    {
        try
        {
            return connectionString.Length > 0 && EventHubStreamOptions.HubOf(connectionString) is not null;
        }
        catch (FormatException)
        {
            return false; // a mistake of its own, which is told
        }
    }
}
