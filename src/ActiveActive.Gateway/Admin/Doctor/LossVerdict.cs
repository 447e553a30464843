using System.Text.Json.Serialization;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>Whether the application would go on by itself if a site were lost now (O12).</summary>
/// <param name="Site">The site.</param>
/// <param name="Loss">The answer.</param>
/// <param name="Reasons">Why it is not safe, in sentences.</param>
internal sealed record LossVerdict(string Site, LossSafety Loss, IReadOnlyList<string> Reasons)
{
    /// <summary>Kinds that stop every takeover, or its safety, wherever they are seen.</summary>
    private static readonly string[] OfAll =
    [
        "ArbiterMemberAway", "ArbitersDown", "ArbiterAway", "Failsafe", "GroupsUnowned", "LinkDown", "SharingDiffers", "StrongCopiesDiffer",
        "FarSitePromoted", "ExportPause",
    ];

    /// <summary>Kinds that keep their site from serving alone. Without its membership database, its gateway could not start.</summary>
    private static readonly string[] OfSurvivor =
    [
        "SiteDown", "SiteLost", "Asked", "StoreDown", "StoreUnwell", "GroupsAlone", "MembershipAway", "StateMissing", "EventsParked",
        "ApplicationDown", "ClassesMissing", "IssuerWithoutKeys",
    ];

    /// <summary>Kinds by which something would go with the site that they are about.</summary>
    private static readonly string[] OfLost = ["WritesWait", "WritesUnconfirmed", "ImportNeedsSite"];

    /// <summary>Kinds that hide others.</summary>
    private static readonly string[] Blind = ["NotReported", "SiloSilent", "SiteUnreached", "EarlierRelease"];

    /// <summary>One for each site; none for an installation of one site. Pure.</summary>
    public static IReadOnlyList<LossVerdict> Of(Examination found)
    {
        string[] sites = [.. found.Views().Select(view => view.Site).Distinct().Order(StringComparer.Ordinal)];
        Symptom[] symptoms = [.. Diagnosis.Look(found).Where(s => !s.IsNote || s.Kind == "EarlierRelease").OrderBy(s => s.Sign)];
        var far = found.Ownership?.Far?.Site;
        return sites.Length < 2 ? [] : [.. sites.Select(site => Judge(found, symptoms, site, far))];
    }

    private static LossVerdict Judge(Examination found, Symptom[] symptoms, string site, string? far)
    {
        // The city serves without its far site.
        var counted = symptoms.Where(s => s.About != far || site == far).ToArray();
        var harmful = counted.Where(s => OfAll.Contains(s.Kind)
            || (OfSurvivor.Contains(s.Kind) && s.Site != site) || (OfLost.Contains(s.Kind) && s.About == site));
        string[] reasons = [.. harmful.Select(s => s.What).Concat(Unattended(found, site))];
        if (reasons is not []) return new(site, LossSafety.Unsafe, reasons);
        var silent = found.Checkups.Where(other => other is { Facts: null, Unknown: null } && other.Site != far)
            .Select(other => $"site {other.Site} runs an earlier release, which does not look at the arbiter's members");
        reasons = [.. counted.Where(s => Blind.Contains(s.Kind)).Select(s => s.What).Concat(silent)];
        return new(site, reasons is [] ? LossSafety.Safe : LossSafety.Unknown, reasons);
    }

    /// <summary>What is no fault, and still leaves callers without an answer.</summary>
    private static IEnumerable<string> Unattended(Examination found, string site)
    {
        if (found.Traffic?.Policy.Failover is { Mode: FailoverMode.Manual or FailoverMode.Assisted })
            yield return "failover waits for an operator";
        if (found.Gateways().All(gateway => gateway.Site == site)) yield return "no gateway of another site answers";
    }
}

/// <summary>Its number is the value of the metric.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LossSafety>))]
internal enum LossSafety
{
    [JsonStringEnumMemberName("unknown")]
    Unknown = -1,

    [JsonStringEnumMemberName("unsafe")]
    Unsafe = 0,

    [JsonStringEnumMemberName("safe")]
    Safe = 1,
}
