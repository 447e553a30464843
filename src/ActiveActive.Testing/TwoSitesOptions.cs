using Microsoft.Extensions.Logging;

namespace ActiveActive.Testing;

/// <summary>Options for <see cref="TwoSites"/>.</summary>
public sealed class TwoSitesOptions
{
    /// <summary>Silos of each site; 1 to 5.</summary>
    public int Silos { get; set; } = 1;

    /// <summary>Random seed for message loss (<see cref="TwoSites.Lose"/>).</summary>
    public int Seed { get; set; } = 1;

    /// <summary>Silo settings as in <c>docs/configuration.md</c>, e.g. <c>Replication:TombstoneAge</c>.</summary>
    public IDictionary<string, string?> Settings { get; } = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Receives the silos' logs; null for none.</summary>
    public ILoggerProvider? Log { get; set; }
}
