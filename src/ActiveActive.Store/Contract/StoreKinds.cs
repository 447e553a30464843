using System.Text.RegularExpressions;

namespace ActiveActive.Store;

/// <summary>The names under which kinds of store are registered.</summary>
internal static partial class StoreKinds
{
    public const string ProviderKind = "Store";
    public const string Redis = "redis";
    public const string Postgres = "postgres";

    /// <summary>The kind that a connection string is for: a URL names it by its scheme.</summary>
    public static string Of(string connectionString) => OfPostgres().IsMatch(connectionString) ? Postgres
        : Scheme().Match(connectionString).Groups[1].Value.ToLowerInvariant() is not ("" or "rediss") and var scheme ? scheme : Redis;

    /// <returns>Null for Redis, which the libraries reach by themselves.</returns>
    /// <exception cref="FormatException">This program has no such provider.</exception>
    public static IStoreProvider? ProviderOf(string connectionString) =>
        Of(connectionString) is not Redis and var kind ? Create<IStoreProvider>(kind) : null;

    /// <exception cref="FormatException">This program has no such provider. The message completes a sentence about the string.</exception>
    public static T Create<T>(string kind) where T : class => NamedProviders.Create<T>(ProviderKind, kind) ?? throw new FormatException(
        kind switch
        {
            Redis => $"is for Redis: {Packages.Remedy(Packages.Redis)}",
            Postgres => $"is for PostgreSQL: {Packages.Remedy(Packages.PostgreSql)}",
            _ => "names a store for which this program has no provider: begin it with redis://, rediss:// or postgres://, "
                + "or add the provider (docs/reference/providers.md)",
        });

    [GeneratedRegex(@"^\s*(postgres(ql)?://|([a-z ]+=[^;]*;\s*)*(host|server)\s*=)", RegexOptions.IgnoreCase)]
    private static partial Regex OfPostgres();

    [GeneratedRegex(@"^\s*([a-z][a-z0-9+.-]{0,31})://", RegexOptions.IgnoreCase)]
    private static partial Regex Scheme();
}
