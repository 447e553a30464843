namespace ActiveActive.Gateway.Admin.Doctor;

/// <summary>What a site lacks to serve alone, although no caller notices while another one serves. Pure.</summary>
internal static class StandbySymptoms
{
    public static IEnumerable<Symptom> Of(Examination found)
    {
        foreach (var site in found.Servers.GroupBy(server => server.Site).Where(site => site.All(server => server.Trouble is not null)))
            yield return new(
                Sign.ApplicationDown, site.Key,
                $"no web server of the application serves in site {site.Key}: {site.First().Name}: {site.First().Trouble}",
                "check their logs, and restart them");

        var known = found.Checkups.Where(site => site.Facts is not null).ToArray();
        var all = known.SelectMany(site => site.Facts!.GrainTypes).ToHashSet();
        foreach (var site in known)
            if (all.Except(site.Facts!.GrainTypes).Min(StringComparer.Ordinal) is { } type)
                yield return new(
                    Sign.ClassesMissing, site.Site, $"site {site.Site} lacks grain classes that another site has, such as '{type}'",
                    "finish the update: all sites need the same release");
    }
}
