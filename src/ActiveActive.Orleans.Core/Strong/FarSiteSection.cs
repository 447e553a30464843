using System.ComponentModel;
using ActiveActive.Arbitration;
using ActiveActive.Operations;

namespace ActiveActive.Silo;

/// <summary>Section <c>FarSite</c>: a site in another city, which follows strong state asynchronously. The same at every silo.</summary>
internal sealed class FarSiteSection
{
    [Description("the site that is in another city; empty: all sites are near")]
    public string Site { get; set; } = "";

    [Description("client addresses of the far site's own arbiter, which has the kind and the credentials of section Arbiter")]
    public IList<string> Endpoints { get; init; } = [];

    [Description("time from one consistent cut to the next")]
    public TimeSpan Interval { get; set; } = new FarSiteOptions().Interval;

    [Description("how long a silo puts off acknowledgements for a cut, if another silo does not answer")]
    public TimeSpan LongestPause { get; set; } = new FarSiteOptions().LongestPause;

    [Description("lets a stopped city start while the far arbiter does not answer; only if the far site was not promoted")]
    public bool StartsAlone { get; set; }

    /// <summary>Validates it against the other settings.</summary>
    public void Validate(SiloSettings settings, ConfigurationProblems problems)
    {
        if (Site.Length == 0)
        {
            problems.Require(Endpoints.Count == 0, "FarSite:Endpoints", string.Join(", ", Endpoints), "is set, but FarSite:Site is not.");
            return;
        }

        SiteId[] sites = [.. settings.Peers.Append(settings.Site).Order()];
        problems.Require(sites.Length > 1 && sites.Any(site => site.Value == Site), "FarSite:Site", Site,
            $"one of two or more sites; this silo knows {string.Join(", ", sites)}.");
        problems.Require(settings.Arbiter.Kind.Length > 0, "FarSite:Site", Site, "a far site follows strong state: set Arbiter:Kind.");
        problems.Require(settings.Strong.Format == 2, "Strong:Format", settings.Strong.Format, "a far site needs format 2.");
        problems.Require(settings.Site.Value != Site || settings.Store.Shards.Count == 0, "Store:Shards", settings.Store.Shards.Count,
            "a far site has one store: remove the others.");
        SiloSettings.ValidateDuration("FarSite:Interval", Interval, TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(20), problems);
        SiloSettings.ValidateDuration(
            "FarSite:LongestPause", LongestPause, TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5), problems);
        if (settings.Memory is not null) return;
        ArbiterOptionsValidator.ValidateEndpoints("FarSite:Endpoints", Endpoints, problems);
        problems.Require(!Endpoints.Intersect(settings.Arbiter.Endpoints).Any(), "FarSite:Endpoints", string.Join(", ", Endpoints),
            "shares a member with Arbiter:Endpoints. The far site needs an arbiter of its own, which outlives the city.");
    }

    public void AddTo(ISiloBuilder silo)
    {
        if (Site.Length > 0)
            FarSiteRuntime.AddTo(
                silo, SiteId.Parse(Site), new() { Interval = Interval, LongestPause = LongestPause, StartsAlone = StartsAlone });
    }
}
