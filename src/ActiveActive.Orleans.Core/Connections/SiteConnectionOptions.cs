using Azure.Core;
using Npgsql;
using StackExchange.Redis;

namespace ActiveActive.Silo;

/// <summary>
/// How a silo logs in to its stores, its membership database and the hubs, where a connection string cannot say it. The settings still
/// give their addresses. Set it with <c>silo.Configure&lt;SiteConnectionOptions&gt;(…)</c>.
/// </summary>
public sealed class SiteConnectionOptions
{
    /// <summary>
    /// Gives the token or password for a Redis or a PostgreSQL whose settings have none; null if that server needs none. PostgreSQL asks
    /// for each new connection, and Redis every <see cref="PasswordRefreshInterval"/>. It may be called concurrently.
    /// </summary>
    public Func<SiteServer, CancellationToken, ValueTask<string?>>? GetPassword { get; set; }

    /// <summary>
    /// How often open connections to Redis log in again with what <see cref="GetPassword"/> gives: servers close those whose token has
    /// expired. Default 1 minute; 100 ms to 1 hour. Keep it below half of the time that a token has left when you give it out.
    /// </summary>
    public TimeSpan PasswordRefreshInterval { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Changes each data source that the silo builds for a PostgreSQL: a password provider, certificates, tracing. Leave its pooling and
    /// its command timeouts alone. The silo needs data sources of its own, for its types and their share of connections.
    /// </summary>
    public Action<SiteServer, NpgsqlDataSourceBuilder>? ConfigurePostgreSql { get; set; }

    /// <summary>
    /// Changes the options of each client that the silo makes for a Redis: a provider of defaults, certificates, a tunnel. The silo sets
    /// timeouts, the backlog and reconnection afterwards, since its guarantees depend on them.
    /// </summary>
    public Action<SiteServer, ConfigurationOptions>? ConfigureRedis { get; set; }

    /// <summary>The credential for hubs that have a <c>Namespace</c> and no key. Default: what their <c>Identity</c> names.</summary>
    public TokenCredential? EventHubsCredential { get; set; }
}

/// <summary>A server that a silo connects to.</summary>
/// <param name="Section">Its settings: <c>Store</c>, <c>Store:Shards:1</c>, <c>Membership</c> or <c>Replication:Hubs:a</c>.</param>
/// <param name="Host">The first host of its connection string; for the password of a PostgreSQL, the one that is asked.</param>
/// <param name="Port">That host's port.</param>
/// <param name="User">The user of its connection string; null for none.</param>
public sealed record SiteServer(string Section, string Host, int Port, string? User);
