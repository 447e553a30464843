using System.ComponentModel;
using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Adds strong state to the silo, on the site's store, the sites' link and the arbiter.</summary>
internal static class StrongHosting
{
    public static ISiloBuilder AddStrong(this ISiloBuilder silo, SiloSettings settings)
    {
        if (settings.Arbiter.Kind.Length == 0)
            return silo.RefuseStrongState("this silo has no arbiter, so nobody owns strong state here: set Arbiter:Kind.");
        var section = settings.Strong;
        settings.FarSite.AddTo(silo);
        if (section.WaitsForSaves)
            silo.Services.AddOptions<StrongStateOptions>()
                .Configure<IOptions<GrainCollectionOptions>>((options, orleans) => options.SaveTimeout = orleans.Value.DeactivationTimeout);
        return silo.UseStrongState(options =>
        {
            options.Groups = section.Groups;
            options.Sites.Add(settings.Site);
            foreach (var peer in settings.Peers) options.Sites.Add(peer);
            if (section.Affinity.Length > 0) options.Affinity = section.Affinity;
            if (section.HomeSite.Length > 0 && settings.Peers.Count > 0) options.HomeSite = SiteId.Parse(section.HomeSite);
            options.Timings = Timings(section, settings.Arbiter);
            options.MaxStateBytes = section.MaxStateBytes;
            options.Format = section.Format;
            options.ResultFilterBytes = section.ResultFilterBytes;
            options.MaxKeptDeletions = section.MaxKeptDeletions;
            options.ScrubStatesPerSecond = section.ScrubStatesPerSecond;
            options.MaxResultBytes = section.MaxResultBytes;
            options.MaxResultsPerState = section.MaxResultsPerState;
            options.MaxRemindersPerGroup = section.MaxRemindersPerGroup;
            options.MaxTransactionStates = section.MaxTransactionStates;
            options.TransactionTimeout = section.TransactionTimeout;
            options.ResultRetention = section.ResultRetention;
            options.DeactivationTimeout = section.DeactivationTimeout;
            options.MaxWaitingBytes = section.MaxWaitingBytes;
            options.MaxOutboxBytes = section.MaxOutboxBytes;
            options.ParkEventsAfter = section.ParkEventsAfter;
            options.HandOverTimeout = section.HandOverTimeout ?? options.HandOverTimeout;
        })
        .AddStrongStore(settings.Store);
    }

    /// <summary>The lease timings; those without an option keep the library's defaults.</summary>
    public static LeaseTimings Timings(StrongSection section, ArbiterOptions arbiter) => new()
    {
        Duration = section.LeaseDuration,
        PeerSilence = section.PeerSilence,
        SiteGrace = section.SiteGrace,
        ArbiterTimeout = arbiter.RequestTimeout,
    };
}

/// <summary>
/// Section <c>Strong</c>: state that one site owns at a time. The arbiter of section <c>Arbiter</c> records ownership; configure both or
/// neither.
/// </summary>
public sealed class StrongSection
{
    /// <summary>Number of ownership groups, as they were created: 1 to 1024. The same at every silo, for the life of the data.</summary>
    [Description("number of ownership groups that were created; the same in both sites")]
    public int Groups { get; set; } = 64;

    /// <inheritdoc cref="Arbitration.StrongStateOptions.Affinity"/>
    [Description("which grains share a site: key, prefix:SEPARATOR or pattern:REGEX; the same in both sites, for the life of the data")]
    public string Affinity { get; set; } = "";

    /// <summary>The site that should own all groups, the same at every silo; empty, and the sites share them.</summary>
    [Description("site that should own all groups, so that no call between grains crosses; empty: the sites share them")]
    public string HomeSite { get; set; } = "";

    /// <summary>How long a renewed lease is good for; the same at every silo. A lost owner is replaced a little later than this.</summary>
    [Description("lease duration; a lost owner is replaced shortly after this; the same in both sites")]
    public TimeSpan LeaseDuration { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>How long the other site's store may leave a write unanswered before it is taken out of the in-sync set.</summary>
    [Description("how long a write waits for the other site's store before writes continue without it")]
    public TimeSpan PeerSilence { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Extra time the other site waits while the owner's site has live silos that could take over.</summary>
    [Description("extra time the other site waits while the owner's site has live silos")]
    public TimeSpan SiteGrace { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>The newest format to write, 1 or 2. Format 1 keeps the way back to older releases, and their limits.</summary>
    [Description("newest format of strong state to write; 1 keeps the way back to older releases, and their limits")]
    public int Format { get; set; } = 2;

    /// <summary>Largest encoded strong state of one grain in bytes; 64 to 16 MiB.</summary>
    [Description("maximum strong state per grain, in bytes")]
    public int MaxStateBytes { get; set; } = 4 << 20;

    /// <summary>Largest encoded result of an operation with an id in bytes; 0 to 65536.</summary>
    [Description("maximum result of an operation with an id, in bytes")]
    public int MaxResultBytes { get; set; } = 64 << 10;

    /// <summary>Maximum results remembered per state, 100 to 1,000,000, or 0 for no limit; a result counts once per started KiB.</summary>
    [Description("maximum results kept per state, each counting once per started KiB; 0 for no limit")]
    public int MaxResultsPerState { get; set; }

    /// <summary>Memory per group for telling new operation ids without a read, two bytes an id: 1 KiB to 256 MiB.</summary>
    [Description("memory per group for telling new operation ids without a read of the store, two bytes an id")]
    public int ResultFilterBytes { get; set; } = 1 << 20;

    /// <summary>How many deleted states of a group are remembered for a store that is away: 0 to 100,000,000.</summary>
    [Description("deleted states per group that are remembered for a store that is away; one that missed more gets a full copy")]
    public int MaxKeptDeletions { get; set; } = 100_000;

    /// <summary>How many records a silo compares between the stores each second, in the background: 0 to 1,000,000.</summary>
    [Description("records of strong state that a silo compares between the stores each second; 0 turns the scrub off")]
    public int ScrubStatesPerSecond { get; set; } = 250;

    /// <summary>Maximum reminders per group: 1 to 1,000,000. Each takes about 500 bytes of its holder's memory.</summary>
    [Description("maximum reminders per ownership group")]
    public int MaxRemindersPerGroup { get; set; } = 100_000;

    /// <summary>Maximum states in one transaction's commit: 1 to 1,000.</summary>
    [Description("maximum states in one transaction")]
    public int MaxTransactionStates { get; set; } = 256;

    /// <summary>Timeout for a transaction to commit, and for any lock wait: 1 s to 10 min.</summary>
    [Description("timeout for a transaction, and for any lock wait")]
    public TimeSpan TransactionTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long results are remembered by operation id; 1 min to 30 days.</summary>
    [Description("how long operation results are kept, so that a retry takes effect once")]
    public TimeSpan ResultRetention { get; set; } = TimeSpan.FromHours(24);

    /// <summary>How long a planned handover goes on while no grain deactivates; 0 to 1 min.</summary>
    [Description("how long a planned handover goes on while no grain deactivates; 20 s with Sharing:Default=Strong")]
    public TimeSpan DeactivationTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Memory for the writes and calls that wait in a silo; at least 1 MiB, or 0 for a quarter of the process's.</summary>
    [Description("bytes of writes and calls that may wait in a silo; 0 for a quarter of its memory")]
    public long MaxWaitingBytes { get; set; }

    /// <summary>How many bytes of events a group keeps for one subscriber before it refuses more; at least 1 KiB.</summary>
    [Description("bytes of the outbox's events that a group keeps for one subscriber before it refuses more")]
    public long MaxOutboxBytes { get; set; } = 64 << 20;

    /// <summary>How long a subscriber may keep failing on one event of the outbox before it is parked; 0 to 30 days.</summary>
    [Description("how long a subscriber may keep failing on one event of the outbox before it is parked")]
    public TimeSpan ParkEventsAfter { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>Derived from <c>Silo:ShutdownTimeout</c>, if that is set.</summary>
    internal TimeSpan? HandOverTimeout { get; set; }

    /// <summary>Whether <c>OnDeactivateAsync</c> gets Orleans' own timeout: unless <c>Strong:DeactivationTimeout</c> is set.</summary>
    internal bool WaitsForSaves { get; set; }
}

/// <summary>Validates section <c>Strong</c>, which is ignored without an arbiter.</summary>
internal static class StrongSectionValidator
{
    /// <summary>A site without peers, as on a developer's machine, owns everything whatever it is called.</summary>
    public static void ValidateHomeSite(SiloSettings settings, ConfigurationProblems problems)
    {
        if (settings.Strong.HomeSite is not { Length: > 0 } home || settings.Peers.Count == 0) return;
        string[] near = [.. settings.Peers.Append(settings.Site).Order().Select(site => site.Value).Except([settings.FarSite.Site])];
        problems.Require(near.Contains(home), "Strong:HomeSite", home, $"one of the sites {string.Join(", ", near)}, or empty for none.");
    }

    public static void Validate(StrongSection section, ArbiterOptions arbiter, ConfigurationProblems problems)
    {
        if (arbiter.Kind.Length == 0) return;
        problems.Require(
            section.Groups is >= 1 and <= StrongGroups.Max, "Strong:Groups", section.Groups,
            $"1 to {StrongGroups.Max}, the number the groups were created with.");
        problems.Require(
            section.MaxStateBytes is >= 64 and <= 16 << 20, "Strong:MaxStateBytes", section.MaxStateBytes, $"64 to {16 << 20}.");
        if (AffinityRule.FindProblem(section.Affinity) is { } problem) problems.Add("Strong:Affinity", section.Affinity, problem);
        problems.Require(section.Format is 1 or 2, "Strong:Format", section.Format, "1 or 2.");
        problems.Require(
            section.ResultFilterBytes is >= 1 << 10 and <= 256 << 20, "Strong:ResultFilterBytes", section.ResultFilterBytes,
            $"1024 to {256 << 20}.");
        problems.Require(
            section.MaxKeptDeletions is >= 0 and <= 100_000_000, "Strong:MaxKeptDeletions", section.MaxKeptDeletions, "0 to 100000000.");
        problems.Require(
            section.ScrubStatesPerSecond is >= 0 and <= 1_000_000, "Strong:ScrubStatesPerSecond", section.ScrubStatesPerSecond,
            "1 to 1000000, or 0 for no scrub.");
        problems.Require(
            section.MaxResultBytes is >= 0 and <= 64 << 10, "Strong:MaxResultBytes", section.MaxResultBytes, $"0 to {64 << 10}.");
        problems.Require(
            section.MaxResultsPerState is 0 or (>= 100 and <= 1_000_000), "Strong:MaxResultsPerState", section.MaxResultsPerState,
            "100 to 1000000, or 0 for no limit.");
        problems.Require(
            section.MaxRemindersPerGroup is >= 1 and <= 1_000_000, "Strong:MaxRemindersPerGroup", section.MaxRemindersPerGroup,
            "1 to 1000000.");
        problems.Require(
            section.MaxTransactionStates is >= 1 and <= 1_000, "Strong:MaxTransactionStates", section.MaxTransactionStates, "1 to 1000.");
        SiloSettings.ValidateDuration(
            "Strong:TransactionTimeout", section.TransactionTimeout, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(10), problems);
        SiloSettings.ValidateDuration(
            "Strong:LeaseDuration", section.LeaseDuration, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5), problems);
        SiloSettings.ValidateDuration(
            "Strong:PeerSilence", section.PeerSilence, TimeSpan.FromMilliseconds(300), TimeSpan.FromMinutes(1), problems);
        SiloSettings.ValidateDuration("Strong:SiteGrace", section.SiteGrace, TimeSpan.Zero, TimeSpan.FromMinutes(5), problems);
        SiloSettings.ValidateDuration(
            "Strong:ResultRetention", section.ResultRetention, TimeSpan.FromMinutes(1), TimeSpan.FromDays(30), problems);
        SiloSettings.ValidateDuration(
            "Strong:DeactivationTimeout", section.DeactivationTimeout, TimeSpan.Zero, TimeSpan.FromMinutes(1), problems);
        problems.Require(
            section.MaxWaitingBytes is 0 or >= 1 << 20, "Strong:MaxWaitingBytes", section.MaxWaitingBytes,
            $"at least {1 << 20}, or 0 for a quarter of the silo's memory.");
        problems.Require(section.MaxOutboxBytes >= 1 << 10, "Strong:MaxOutboxBytes", section.MaxOutboxBytes, "at least 1024.");
        SiloSettings.ValidateDuration("Strong:ParkEventsAfter", section.ParkEventsAfter, TimeSpan.Zero, TimeSpan.FromDays(30), problems);
        if (arbiter.RequestTimeout <= TimeSpan.Zero || arbiter.RequestTimeout > TimeSpan.FromSeconds(10))
            return; // a mistake of its own, which is told
        try
        {
            StrongHosting.Timings(section, arbiter).Validate();
        }
        catch (ArgumentException error)
        {
            problems.Add("Strong:LeaseDuration", section.LeaseDuration, error.Message);
        }
    }
}
