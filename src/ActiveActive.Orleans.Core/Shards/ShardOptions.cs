using System.ComponentModel;
using System.Globalization;
using ActiveActive.Operations;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>Section <c>Store:Shards:{n}</c>: a further store of the site, of either kind.</summary>
public sealed class ShardOptions
{
    /// <inheritdoc cref="StoreOptions.ConnectionString"/>
    [Description("a further store of the site, numbered from 1 to 15; as Store:ConnectionString, which is store 0")]
    public string ConnectionString { get; set; } = "";

    /// <inheritdoc cref="StoreOptions.PasswordFile"/>
    [Description("file with its password")]
    public string PasswordFile { get; set; } = "";

    /// <inheritdoc cref="StoreOptions.Durability"/>
    [Description("as Store:Durability, for this store")]
    public StoreDurability? Durability { get; set; }

    /// <summary>Replaces the one that the connection string names.</summary>
    internal IStoreProvider? Provider { get; set; }

    internal StoreOptions AsStore() =>
        new() { ConnectionString = ConnectionString, PasswordFile = PasswordFile, Durability = Durability, Provider = Provider };
}

/// <summary>Validates section <c>Store:Shards</c>.</summary>
internal static class ShardOptionsValidator
{
    public static void Validate(StoreOptions store, ArbiterOptions arbiter, ReplicationSection replication, ConfigurationProblems problems)
    {
        foreach (var (name, shard) in store.Shards)
        {
            problems.Require(
                int.TryParse(name, CultureInfo.InvariantCulture, out var number) && number is > 0 and < StoreLayout.MostStores
                && name == $"{number}", $"Store:Shards:{name}", name,
                $"further stores are numbered from 1 to {StoreLayout.MostStores - 1}; Store:ConnectionString is store 0.");
            StoreOptionsValidator.ValidateServer($"Store:Shards:{name}", shard.AsStore(), problems);
        }

        problems.Require(
            store.Shards.Count == 0 || (arbiter.Kind.Length > 0 && replication.Enabled), "Store:Shards", store.Shards.Count,
            "several stores need an arbiter and replication: set Arbiter:Kind and Replication:Enabled.");
    }
}
