using System.ComponentModel;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>
/// Section <c>Membership</c>: where the silos of the site find each other, and how fast they notice that one is gone.
/// </summary>
/// <remarks>
/// A silent silo is declared dead after about <see cref="ProbeTimeout"/> × <see cref="MissedProbes"/>, and one that refuses connections at
/// once. The application's own <c>ClusterMembershipOptions</c> win over these.
/// </remarks>
public sealed class MembershipOptions
{
    /// <summary>Kind of database: <c>Npgsql</c>, or <c>System.Data.SQLite</c> for one machine.</summary>
    [Description("Npgsql (PostgreSQL) or System.Data.SQLite (a file, one machine only)")]
    public string Invariant { get; set; } = MembershipDialect.PostgreSql;

    /// <summary>Connection string of the site's SQL database. Required. Pool and timeouts are capped unless it says otherwise.</summary>
    [Description("connection string of the site's SQL database")]
    public string ConnectionString { get; set; } = "";

    /// <summary>Probe timeout; 100 ms to 1 min. Also the limit to which a probe can be extended.</summary>
    [Description("timeout for a liveness probe")]
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Missed probes in a row after which a silo is suspected; 1 to 10.</summary>
    [Description("consecutive missed probes before a silo is suspected")]
    public int MissedProbes { get; set; } = 3;

    /// <summary>Votes needed to declare a silo dead; 1 to 10. Fewer suffice if the cluster has too few other silos.</summary>
    [Description("votes needed to declare a silo dead")]
    public int Votes { get; set; } = 2;

    /// <summary>
    /// How often a silo reads the table; 500 ms to 5 min. Bounds how long a partitioned silo takes to notice that it was declared dead.
    /// </summary>
    [Description("how often a silo reads the membership table")]
    public TimeSpan TableRefresh { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How often a silo writes its heartbeat into the table; 500 ms to 5 min. A joining silo ignores members that missed three.
    /// </summary>
    [Description("how often a silo writes its heartbeat into the membership table")]
    public TimeSpan Heartbeat { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Age at which rows of departed silos are deleted; at least 10 heartbeats. Values below 10 min count as 10 min: a silo that is slow to
    /// join needs its row to learn that it was declared dead.
    /// </summary>
    [Description("age at which the rows of dead silos are deleted")]
    public TimeSpan DefunctAfter { get; set; } = TimeSpan.FromHours(1);

    /// <summary>How long the start waits for the database to answer; 0 to 10 min.</summary>
    [Description("how long to wait for the database at start-up")]
    public TimeSpan StartTimeout { get; set; } = TimeSpan.FromSeconds(30);
}

/// <summary>Validates section <c>Membership</c>, and its values against each other.</summary>
internal static class MembershipOptionsValidator
{
    private const int HeartbeatsBeforeDefunct = 10;

    public static void Validate(MembershipOptions options, bool needsDatabase, ConfigurationProblems problems)
    {
        if (needsDatabase) ValidateDatabase(options, problems);
        SiloSettings.ValidateDuration(
            "Membership:ProbeTimeout", options.ProbeTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromMinutes(1), problems);
        problems.Require(options.MissedProbes is >= 1 and <= 10, "Membership:MissedProbes", options.MissedProbes, "1 to 10.");
        problems.Require(options.Votes is >= 1 and <= 10, "Membership:Votes", options.Votes, "1 to 10.");
        SiloSettings.ValidateDuration(
            "Membership:TableRefresh", options.TableRefresh, TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(5), problems);
        SiloSettings.ValidateDuration(
            "Membership:Heartbeat", options.Heartbeat, TimeSpan.FromMilliseconds(500), TimeSpan.FromMinutes(5), problems);
        SiloSettings.ValidateDuration("Membership:StartTimeout", options.StartTimeout, TimeSpan.Zero, TimeSpan.FromMinutes(10), problems);
        problems.Require(
            options.DefunctAfter >= HeartbeatsBeforeDefunct * options.Heartbeat, "Membership:DefunctAfter", options.DefunctAfter,
            $"less than {HeartbeatsBeforeDefunct} × Membership:Heartbeat ({options.Heartbeat:c}); rows of live silos "
            + $"could be deleted. Raise it.");
    }

    private static void ValidateDatabase(MembershipOptions options, ConfigurationProblems problems)
    {
        if (!problems.Require(
            options.Invariant is MembershipDialect.PostgreSql or MembershipDialect.Sqlite, "Membership:Invariant", options.Invariant,
                $"'{MembershipDialect.PostgreSql}' or '{MembershipDialect.Sqlite}'.")) return;
        try
        {
            MembershipDialect.Create(options.Invariant, options.ConnectionString);
        }
        catch (ArgumentException error)
        {
            problems.AddSecret("Membership:ConnectionString", options.ConnectionString,
                $"not a connection string of {options.Invariant}: {error.Message} Example: "
                + (options.Invariant == MembershipDialect.Sqlite
                    ? "Data Source=membership.db" : "Host=localhost;Database=orleans;Username=orleans;Password=…"));
        }
    }
}
