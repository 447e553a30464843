namespace ActiveActive.Arbitration;

/// <summary>One attempt to hand a group over.</summary>
/// <param name="To">Where.</param>
/// <param name="Reason">What its grains are told.</param>
/// <param name="Timeout">The <see cref="StrongStateOptions.DeactivationTimeout"/>, or less.</param>
internal sealed record Move(Destination To, DeactivationReason Reason, TimeSpan Timeout)
{
    /// <summary>Set if the group stays rather than cut any work off. It then takes the place of the timeout.</summary>
    public TimeSpan? OptionalPatience { private get; init; }

    public bool IsOptional => OptionalPatience is not null;

    /// <summary>How long its grains may make no progress.</summary>
    public TimeSpan Patience => OptionalPatience ?? Timeout;

    /// <summary>With the default timeouts, a long poll that is held back for so long can still be answered in time.</summary>
    public TimeSpan LullPatience => Timeout * 0.75;

    /// <summary>Whether it must be over before another silo would take the group, and so cannot wait for slow saves.</summary>
    public bool IsUrgent { get; init; }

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
