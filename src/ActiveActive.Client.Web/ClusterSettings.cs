using System.ComponentModel;
using System.Globalization;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Membership;
using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Clusters;

/// <summary>Section <c>Clusters:{site}</c>: the Orleans cluster of one site.</summary>
public sealed class ClusterOptions
{
    /// <summary>Orleans cluster of that site. By default <c>{ServiceId}-{site}</c>, as its silos have it.</summary>
    [Description("Orleans cluster of that site; by default {ServiceId}-{site}, as in its silos")]
    public string ClusterId { get; set; } = "";

    /// <summary>Whether its silos are called without TLS despite a certificate, while sites switch over one at a time.</summary>
    [Description("call this site's silos without TLS although Tls is set; for moving to TLS one site at a time")]
    public bool PlainText { get; set; }

    /// <summary>Where the cluster lists its silos.</summary>
    public MembershipOptions Membership { get; set; } = new();
}

/// <summary>The validated settings of one site's cluster.</summary>
/// <param name="ClusterId">Orleans cluster id.</param>
/// <param name="Membership">Where its silos are listed; null when the application says how to reach them.</param>
internal sealed record ClusterSettings(string ClusterId, MembershipDatabase? Membership)
{
    /// <summary>Where Orleans' client reads its timeout.</summary>
    public const string ResponseTimeoutKey = "Orleans:Messaging:ResponseTimeout";

    private const int MaxNameLength = 150;

    /// <summary>The credentials for its silos; null for plain text.</summary>
    public WatchedFiles<TlsCredentials>? Tls { get; private init; }

    /// <summary>What a name may be, for messages.</summary>
    public const string NameRule = "1 to 150 characters without control characters.";

    private static string SiteRule => $"1 to {SiteId.MaxLength} characters of a-z, 0-9 and '-', beginning with a letter.";

    /// <summary>
    /// Reads all that calls need: the clusters and the caller's identity. Used by gateways and client-only applications, so that one
    /// settings file serves both.
    /// </summary>
    /// <param name="configuration">The root.</param>
    /// <param name="gateway">Section <c>Gateway</c>.</param>
    /// <param name="tls">Section <c>Tls</c>.</param>
    /// <param name="areListed">Whether silos are found in the clusters' membership databases.</param>
    /// <param name="problems">Collects the problems; if there are any, do not use the result.</param>
    public static Dictionary<SiteId, ClusterSettings> ReadAll(
        SettingsView configuration, GatewayOptions gateway, TlsSettings tls, bool areListed, ConfigurationProblems problems)
    {
        TakeOrleansSettings(configuration, gateway);
        problems.Require(SiteId.TryParse(gateway.Site, out var home), "Gateway:Site", gateway.Site, $"id of the own site, {SiteRule}");
        problems.Require(IsName(gateway.ServiceId), "Gateway:ServiceId", gateway.ServiceId, NameRule);
        ValidateTimes(gateway, problems);
        var clusters = new Dictionary<SiteId, ClusterSettings>();
        var names = new List<string>();
        foreach (var section in configuration.GetSection("Clusters").GetChildren())
        {
            var options = OptionsSection.Bind<ClusterOptions>(configuration, section.Path, problems);
            // An entry with none of our keys is the application's. An empty one names a site.
            var isEmpty = string.IsNullOrEmpty(section.Value) && !section.GetChildren().Any();
            if (!isEmpty && !configuration.IsPrefixed(section.Path) && !configuration.Has<ClusterOptions>(section.Path)) continue;

            // Environment variables may be upper case; site ids never are.
            var isSite = SiteId.TryParse(section.Key.ToLowerInvariant(), out var site);
            names.Add(isSite ? site.Value : section.Key);
            if (problems.Require(
                isSite, $"Clusters:{section.Key}", section.Key, $"the part after 'Clusters:' is a site id: {SiteRule}"))
                clusters[site] = Read(site, options, gateway.ServiceId, areListed, problems).Secure($"Clusters:{site}", options, tls);
        }

        problems.Require(
            names.Count > 0, "Clusters", null, "names no cluster; at least the own site's is needed, as Clusters:{site}:"
            + (areListed ? "Membership:ConnectionString." : "ClusterId."));
        if (!home.IsNone && names.Count > 0)
            problems.Require(
                clusters.ContainsKey(home), "Gateway:Site", home,
                $"there is no Clusters:{home}; configured are {string.Join(", ", names)}.");
        return clusters;
    }

    /// <summary>Whether a text can be a name.</summary>
    public static bool IsName(string value) => value.Length is > 0 and <= MaxNameLength && !value.Any(char.IsControl);

    /// <summary>Requires a duration to be within bounds.</summary>
    public static void ValidateDuration(string key, TimeSpan value, TimeSpan least, TimeSpan most, ConfigurationProblems problems) =>
        problems.Require(value >= least && value <= most, key, value, $"a duration from {least:c} to {most:c}.");

    private static ClusterSettings Read(
        SiteId site, ClusterOptions options, string serviceId, bool isListed, ConfigurationProblems problems)
    {
        var (key, membership) = ($"Clusters:{site}", options.Membership);
        problems.Require(options.ClusterId.Length == 0 || IsName(options.ClusterId), $"{key}:ClusterId", options.ClusterId, NameRule);
        var clusterId = options.ClusterId.Length == 0 ? $"{serviceId}-{site}" : options.ClusterId;
        if (!isListed && membership.ConnectionString.Length == 0) return new ClusterSettings(clusterId, null);
        try
        {
            return new ClusterSettings(clusterId, membership.Read());
        }
        catch (ArgumentException error)
        {
            problems.AddSecret($"{key}:Membership:ConnectionString", membership.ConnectionString,
                $"not a connection string of {membership.Invariant}: {error.Message} Example: "
                + (membership.Invariant == MembershipDatabase.Sqlite
                    ? "Data Source=membership.db" : "Host=localhost;Database=orleans;Username=orleans;Password=…"));
            return new ClusterSettings(clusterId, null);
        }
    }

    private ClusterSettings Secure(string key, ClusterOptions options, TlsSettings tls)
    {
        if (Membership is { } members)
            MembershipDatabase.Check(tls.Rule, $"{key}:Membership:ConnectionString", members.Invariant, members.ConnectionString);
        // Silo addresses are known only at run time. Each silo checks its own against the rule.
        if (options.PlainText) tls.Rule.Check($"{key}:PlainText", "true", ["silos"], isTls: false, "remove it once the silos have TLS");
        return this with { Tls = options.PlainText ? null : tls.Own };
    }

    /// <summary>What the application has told Orleans' client holds where section <c>Gateway</c> is silent.</summary>
    private static void TakeOrleansSettings(SettingsView configuration, GatewayOptions gateway)
    {
        if (string.IsNullOrWhiteSpace(configuration["Gateway:ServiceId"]) && configuration["Orleans:ServiceId"] is { Length: > 0 } id)
            gateway.ServiceId = id;
        if (!string.IsNullOrWhiteSpace(configuration["Gateway:CallTimeout"])
            || !TimeSpan.TryParse(configuration[ResponseTimeoutKey], CultureInfo.InvariantCulture, out var timeout)) return;
        gateway.CallTimeout = timeout;
        if (gateway.AttemptTimeout > timeout) gateway.AttemptTimeout = timeout;
    }

    private static void ValidateTimes(GatewayOptions gateway, ConfigurationProblems problems)
    {
        foreach (var (key, value, least, most) in new[]
        {
            ("Gateway:AttemptTimeout", gateway.AttemptTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(5)),
            ("Gateway:ProbeTimeout", gateway.ProbeTimeout, TimeSpan.FromMilliseconds(50), TimeSpan.FromMinutes(1)),
            ("Gateway:CallTimeout", gateway.CallTimeout, gateway.AttemptTimeout, TimeSpan.FromMinutes(5)),
        })
            ValidateDuration(key, value, least, most, problems);
        problems.Require(gateway.BusyLimit is >= 0.1 and <= 1, "Gateway:BusyLimit", gateway.BusyLimit, "0.1 to 1.");
    }
}

/// <summary>Section <c>Clusters:{site}:Membership</c>.</summary>
public sealed class MembershipOptions
{
    /// <summary>Kind of database: <c>Npgsql</c>, or <c>System.Data.SQLite</c> for one machine.</summary>
    [Description("Npgsql (PostgreSQL) or System.Data.SQLite (a file, one machine only)")]
    public string Invariant { get; set; } = MembershipDatabase.PostgreSql;

    /// <summary>Connection string of the site's SQL database. Required.</summary>
    [Description("connection string of the site's SQL database")]
    public string ConnectionString { get; set; } = "";

    /// <summary>
    /// Reads them. The list of silos is read every two seconds, so few connections suffice; and a lost site must not delay routing to the
    /// other.
    /// </summary>
    /// <exception cref="ArgumentException">They are invalid; the message says why, without repeating the connection string.</exception>
    internal MembershipDatabase Read() =>
        MembershipDatabase.Read(Invariant, ConnectionString, "activeactive-gateway", maxPoolSize: 4, timeoutSeconds: 3);
}
