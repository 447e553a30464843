using System.ComponentModel;
using ActiveActive.Operations;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>Section <c>Store</c>: the Redis or PostgreSQL that keeps the grain state of the site.</summary>
public sealed class StoreOptions
{
    /// <summary>Required. For Redis as <see cref="StoreConnectionString"/> reads it; for PostgreSQL in Npgsql's syntax, or a URL.</summary>
    [Description("the site's store. Redis: host:port,option=value,… or redis://…; PostgreSQL: Host=…;Database=… or postgres://…")]
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// File with the password, if the connection string has none. Only the final line break is ignored. It may be replaced while the silo
    /// runs.
    /// </summary>
    [Description("file with the password, which may contain any character; instead of one in the connection string")]
    public string PasswordFile { get; set; } = "";

    /// <summary>
    /// How long one command may take before its outcome counts as unknown; 100 ms to 1 min, and less than <c>Silo:ResponseTimeout</c>, so
    /// that a grain can still report that to its caller.
    /// </summary>
    [Description("command timeout, after which the outcome is unknown")]
    public TimeSpan CommandTimeout { get; set; } = Stalls.Tolerance;

    /// <summary>
    /// Largest state of one grain in bytes, read or written; 1 KiB to 64 MiB. A state is rewritten as a whole with each change. The default
    /// is above what the shop's own limits allow: a lower one turns writes near those limits into errors.
    /// </summary>
    [Description("maximum state per grain, in bytes")]
    public int MaxStateBytes { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// What acknowledged writes survive, for a managed store that hides its settings or keeps writes without an append-only file. Default
    /// null: the server's settings decide. <see cref="StoreDurability.PowerLoss"/> also says that a failover loses nothing. A store whose
    /// settings contradict it is refused.
    /// </summary>
    [Description("what a managed store's acknowledged writes survive, if it does not show that: PowerLoss or ProcessDeath")]
    public StoreDurability? Durability { get; set; }

    /// <summary>The site's further stores, by their numbers from 1 to 15. <see cref="ConnectionString"/> is store 0.</summary>
    public Dictionary<string, ShardOptions> Shards { get; set; } = [];

    /// <summary>The kind of store that the connection string is for; null for Redis.</summary>
    internal IStoreProvider? Provider
    {
        get => field ?? StoreKinds.ProviderOf(ConnectionString);
        set;
    }

    /// <summary>Set once the site and the service are known.</summary>
    internal StoreClaim? Claim { get; set; }

    /// <exception cref="FormatException">The connection string cannot be used.</exception>
    internal StoreAddress ReadAddress() => Hosting.AddressOf(ConnectionString);

    /// <exception cref="FormatException">The application lacks the package for this kind of store.</exception>
    internal IStoreHosting Hosting =>
        Provider is { } provider ? new ProvidedStore(provider) : StoreKinds.Create<IStoreHosting>(StoreKinds.Redis);
}

/// <summary>Validates section <c>Store</c>.</summary>
internal static class StoreOptionsValidator
{
    public static void Validate(StoreOptions options, TimeSpan responseTimeout, ConfigurationProblems problems)
    {
        ValidateServer("Store", options, problems);
        SiloSettings.ValidateDuration(
            "Store:CommandTimeout", options.CommandTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1), problems);
        problems.Require(options.CommandTimeout < responseTimeout, "Store:CommandTimeout", options.CommandTimeout,
            $"not less than Silo:ResponseTimeout ({responseTimeout:c}): callers would give up before the grain knows. "
            + "Lower one or raise the other.");
        problems.Require(
            options.MaxStateBytes is >= 1024 and <= 64 * 1024 * 1024, "Store:MaxStateBytes", options.MaxStateBytes, "1024 to 67108864.");
    }

    /// <summary>The keys that each of a site's stores has.</summary>
    public static void ValidateServer(string key, StoreOptions options, ConfigurationProblems problems)
    {
        var example = StoreKinds.Of(options.ConnectionString) != StoreKinds.Postgres
            ? $"Example: 127.0.0.1:6379,password=… or, for passwords with a comma, {key}:PasswordFile."
            : $"Example: Host=127.0.0.1;Database=shop;Username=shop with {key}:PasswordFile.";
        if (string.IsNullOrWhiteSpace(options.ConnectionString))
        {
            problems.Add($"{key}:ConnectionString", null, $"the site's Redis or PostgreSQL. {example}");
        }
        else
        {
            try
            {
                if (options.ReadAddress().HasPassword)
                    problems.Require(
                        options.PasswordFile.Length == 0, $"{key}:PasswordFile", options.PasswordFile,
                        $"{key}:ConnectionString has a password, too: remove one of them.");
            }
            catch (FormatException error)
            {
                problems.AddSecret($"{key}:ConnectionString", options.ConnectionString, $"{error.Message}. {example}");
            }
        }

        problems.Require(
            options.Durability is not StoreDurability.None, $"{key}:Durability", options.Durability,
            "PowerLoss or ProcessDeath, or leave it out. A store whose writes survive nothing cannot be used.");
    }
}
