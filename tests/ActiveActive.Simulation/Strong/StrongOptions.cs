namespace ActiveActive.Simulation.Strong;

/// <summary>The parameters of one schedule; everything else follows from the seed.</summary>
/// <param name="Seed">The seed.</param>
/// <param name="Mutant">What is planted.</param>
public sealed record StrongOptions(int Seed, Mutant Mutant = Mutant.None)
{
    /// <summary>Sites. From three on, operators also remove and register them.</summary>
    public int Sites { get; init; } = 2;

    /// <summary>Silos per site.</summary>
    public int SilosPerSite { get; init; } = 2;

    /// <summary>Groups: even ones are registers, odd ones counters.</summary>
    public int Groups { get; init; } = 2;

    /// <summary>Stores per site, between which groups are moved at random. More than one only without <see cref="HasCells"/>.</summary>
    public int Stores { get; init; } = 1;

    /// <summary>Clients.</summary>
    public int Clients { get; init; } = 4;

    /// <summary>Simulated time under faults.</summary>
    public TimeSpan Faults { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Simulated time after healing; at its end everything must have recovered (I9).</summary>
    public TimeSpan Healing { get; init; } = TimeSpan.FromSeconds(25);

    /// <summary>
    /// The arbiter may lose its last transactions, as an embedded one does on power loss. Then only what the stores promise by themselves
    /// is checked: one nonce per epoch (I1), and epochs that never fall (I2).
    /// </summary>
    public bool ArbiterForgets { get; init; }

    /// <summary>Only the link between the sites fails, in one direction or both: then no group may change its holder (S7).</summary>
    public bool OnlyTheSiteLinkFails { get; init; }

    /// <summary>Only operators may declare a site lost, and they do so only after healing.</summary>
    public bool TakeOversByHand { get; init; }

    /// <summary>
    /// The only fault is that silos die in the middle of a write, so that one store has it and the other does not; and clients come in
    /// waves.
    /// </summary>
    public bool OnlyWritesAreTorn { get; init; }

    /// <summary>F3: the only fault is that holders pause mid-write for longer than their lease, then continue the write.</summary>
    public bool OnlyHoldersSleep { get; init; }

    /// <summary>Many calls to a store that joins are lost, so that copies break off and resume.</summary>
    public bool HasLossyCopies { get; init; }

    /// <summary>
    /// Instead of the clients' numbers, groups have the product's cells, patches, records and copies; and operators force takeovers.
    /// </summary>
    public bool HasCells { get; init; }

    /// <summary>Calls pass the product's admission, and grains deactivate before a handover.</summary>
    public bool HasGrains { get => field || HasGuests; init; }

    /// <summary>Whether further grains run in any silo of their site.</summary>
    public bool HasGuests { get; init; }

    /// <summary>Nothing fails: groups are handed over, and silos stop one at a time. Then no call may be refused (S12).</summary>
    public bool OnlyHandOvers { get; init; }

    /// <summary>
    /// Silos, stores and the arbiter stall for up to 10 s, alone and together. Then no hold and no activation may end (S34, S35).
    /// </summary>
    public bool OnlyStalls { get; init; }

    /// <summary>
    /// The arbiter is down, full or cut off from a site, for long, and silos join. Then every group is served throughout (S6).
    /// </summary>
    public bool OnlyTheArbiterFails { get; init; }

    /// <summary>One site after another loses the arbiter, often during a handover, so that the other faults meet heartbeats.</summary>
    public bool HasOutages { get; init; }

    /// <summary>In every fourth mixed schedule they are off, as beside a silo of 0.2.0.</summary>
    internal bool HasHeartbeats => OnlyTheArbiterFails || HasOutages || Seed / 4 % 4 != 0;

    internal bool KeepsHolds => OnlyStalls || OnlyTheArbiterFails;

    internal bool IsCalm => KeepsHolds || OnlyHandOvers;

    /// <summary>Keeps the events as text.</summary>
    public bool Trace { get; init; }
}
