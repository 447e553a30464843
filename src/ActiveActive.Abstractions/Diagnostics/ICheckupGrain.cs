using System.Text.Json.Serialization;
using Orleans;
using Orleans.Concurrency;

namespace ActiveActive;

/// <summary>Asks every silo of a site what concerns it, for <c>client doctor</c>. Any key.</summary>
[Alias("aa.ICheckupGrain")]
internal interface ICheckupGrain : IGrainWithIntegerKey
{
    /// <summary>The grain type. A silo whose manifest lacks it runs an earlier release.</summary>
    const string Type = "aa.checkup";

    /// <summary>Answers within a few seconds, however many silos do not.</summary>
    [ReadOnly, Alias("Get")]
    Task<ProcessCheckup[]> GetAsync();
}

/// <summary>What is known of one silo or gateway.</summary>
/// <param name="Name">Its name; empty for what concerns the whole site.</param>
/// <param name="At">Its clock when it answered; null if it did not.</param>
/// <param name="Concerns">What is wrong with it, or was lately.</param>
[GenerateSerializer, Immutable, Alias("aa.ProcessCheckup")]
internal sealed record ProcessCheckup(
    [property: Id(0)] string Name, [property: Id(1)] DateTimeOffset? At, [property: Id(2)] Concern[] Concerns)
{
    /// <summary>What a silo has counted since its start; null from anything else, and from an earlier release.</summary>
    [Id(3), JsonIgnore]
    public CallsBetween[]? Calls { get; init; }

    /// <summary>The first to end of the certificates that it knows; null if it knows none.</summary>
    [Id(4), JsonIgnore]
    public CertificateEnd? FirstCertificate { get; init; }

    /// <summary>Only in the entry of the whole site, and not from an earlier release.</summary>
    [Id(5), JsonIgnore]
    public SiteFacts? Site { get; init; }
}

/// <summary>When a certificate ends.</summary>
/// <param name="Of">Whose it is, and what for.</param>
/// <param name="At">When.</param>
[GenerateSerializer, Immutable, Alias("aa.CertificateEnd")]
internal sealed record CertificateEnd([property: Id(0)] string Of, [property: Id(1)] DateTimeOffset At);

/// <summary>What the doctor needs of a site besides its concerns.</summary>
/// <param name="GrainTypes">Those that any of its silos can run.</param>
/// <param name="KnowsBackups">Whether the arbiter, where backups are recorded, has answered.</param>
/// <param name="LastBackup">When the newest good backup of any site began; null if there is none.</param>
[GenerateSerializer, Immutable, Alias("aa.SiteFacts")]
internal sealed record SiteFacts(
    [property: Id(0)] string[] GrainTypes, [property: Id(1)] bool KnowsBackups, [property: Id(2)] DateTimeOffset? LastBackup);

/// <summary>How often the grains of one type have called the shared grains of another, and how often that left the site.</summary>
[GenerateSerializer, Immutable, Alias("aa.CallsBetween")]
internal sealed record CallsBetween(
    [property: Id(0)] string From, [property: Id(1)] string To, [property: Id(2)] long Calls, [property: Id(3)] long Crossed);

/// <summary>Something that is wrong with a process, or was lately.</summary>
/// <remarks>It travels in words, so that an older gateway can show what a newer silo has learned to notice.</remarks>
/// <param name="Kind">Its stable name, as in <c>docs/reference/doctor.md</c>.</param>
/// <param name="Subject">What tells two of a kind apart, e.g. the other site; may be empty.</param>
/// <param name="What">Completes a sentence whose subject is the process.</param>
/// <param name="Remedy">What to do.</param>
/// <param name="IsCurrent">False if it is over, or needs no action.</param>
/// <param name="Age">How long it has lasted; if it is not current, how long ago it last happened.</param>
[GenerateSerializer, Immutable, Alias("aa.Concern")]
internal sealed record Concern(
    [property: Id(0)] string Kind, [property: Id(1)] string Subject, [property: Id(2)] string What, [property: Id(3)] string Remedy,
    [property: Id(4)] bool IsCurrent, [property: Id(5)] TimeSpan Age)
{
    /// <summary>Stands for the concerns of what cannot tell any.</summary>
    public static Concern OfEarlierRelease { get; } = new(
        "EarlierRelease", "", "runs an earlier release, which does not report on itself", "finish the update", IsCurrent: false, default);
}
