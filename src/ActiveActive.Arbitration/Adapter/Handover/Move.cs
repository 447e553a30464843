namespace ActiveActive.Arbitration;

/// <summary>One attempt to hand a group over.</summary>
/// <param name="To">Where.</param>
/// <param name="Reason">What its grains are told.</param>
/// <param name="Patience">How long they may make no progress.</param>
internal sealed record Move(Destination To, DeactivationReason Reason, TimeSpan Patience)
{
    /// <summary>Whether the group stays rather than cut any work off.</summary>
    public bool IsOptional { get; init; }

    /// <summary>With the default timeouts, a long poll that is held back for so long can still be answered in time.</summary>
    public TimeSpan LullPatience { get; } = Patience * 0.75;

    /// <summary>Null unless the silo is stopping.</summary>
    public Evacuation? Stop { get; init; }
}

/// <summary>Where a group is to go: to any other silo of a site, or to one of some.</summary>
internal sealed record Destination(SiteId Site, Predicate<string>? Among = null)
{
    public bool IsThisSilo { get; init; }

    /// <summary>Whether grains that could stay active deactivate too.</summary>
    public bool EndsAllGrains { get; init; }
}
