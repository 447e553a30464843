namespace ActiveActive.Simulation.Replicated;

/// <summary>The parameters of one schedule; everything else follows from the seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Mutant">What is planted.</param>
public sealed record ReplicatedOptions(int Seed, ReplicatedMutant Mutant = ReplicatedMutant.None)
{
    /// <summary>Sites.</summary>
    public int Sites { get; init; } = 2;

    /// <summary>Silos per site.</summary>
    public int SilosPerSite { get; init; } = 2;

    /// <summary>Grains.</summary>
    public int Grains { get; init; } = 3;

    /// <summary>Clients per site.</summary>
    public int Clients { get; init; } = 2;

    /// <summary>Simulated time under faults.</summary>
    public TimeSpan Faults { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Simulated time after healing; at its end both sites must have converged (G2).</summary>
    public TimeSpan Healing { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether the sites also run periodic anti-entropy. It can mask mutants; without it, only known gaps are repaired.</summary>
    public bool Background { get; init; } = true;

    /// <summary>Whether a repairing site also pushes what its peer lacks, instead of only pulling. This can mask mutants too.</summary>
    public bool Gives { get; init; } = true;

    /// <summary>Whether there are grains that are emptied and made again, and tombstones are collected.</summary>
    public bool Tombstones { get; init; }

    /// <summary>How long a tombstone is kept at least.</summary>
    public TimeSpan LeastAge { get; init; } = TimeSpan.FromMilliseconds(120);

    /// <summary>
    /// Whether to test cached state: activations live long, clients read, and silos are paused for seconds, evicted, and keep writing
    /// briefly after they resume.
    /// </summary>
    public bool Memory { get; init; }

    /// <summary>
    /// Whether grains outgrow their bounds: a ring has two slots, operations are repeated late and at several silos, and states are
    /// large enough for patches.
    /// </summary>
    public bool Busy { get; init; }

    /// <summary>Keeps the events as text.</summary>
    public bool Trace { get; init; }
}
