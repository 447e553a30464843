using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// What a silo tells a group's holder of the grains that it runs. It repeats each part until a <see cref="Grant"/> has come.
/// </summary>
/// <param name="Group">The group.</param>
/// <param name="Epoch">The hold that it is meant for.</param>
/// <param name="Number">Rises. The holder ignores an overtaken renewal, and the sender the grant for one.</param>
/// <param name="HasLease">False promises that the sender starts nothing before this one is granted.</param>
[GenerateSerializer, Immutable, Alias("aa.Renewal")]
internal sealed record Renewal(
    [property: Id(0)] GroupId Group, [property: Id(1)] long Epoch, [property: Id(2)] long Number, [property: Id(3)] bool HasLease)
{
    /// <summary>Those that were on the roster of the epoch before, to its end.</summary>
    [Id(4)]
    public Booking[] Carried { get; init; } = [];

    [Id(5)]
    public Booking[] Arriving { get; init; } = [];

    [Id(6)]
    public Booking[] Ended { get; init; } = [];

    /// <summary>During a recall, its leaving grains that wait for others.</summary>
    [Id(7)]
    public GrainId[] Waiting { get; init; } = [];
}

/// <summary>A holder's answer to a <see cref="Renewal"/>. An arriving activation that it does not name waits.</summary>
/// <param name="Token">That of the hold.</param>
/// <param name="Kind">What the sender's grains may do.</param>
/// <param name="Span">For how long, from when the renewal was sent.</param>
[GenerateSerializer, Immutable, Alias("aa.Grant")]
internal sealed record Grant([property: Id(0)] FencingToken Token, [property: Id(1)] GrantKind Kind, [property: Id(2)] TimeSpan Span)
{
    [Id(3)]
    public ActivationId[] Admitted { get; init; } = [];

    /// <summary>Carried or migrating ones whose grain may have run elsewhere since.</summary>
    [Id(4)]
    public ActivationId[] Refused { get; init; } = [];

    /// <summary>Those whose grain Orleans has activated in another silo, which waits for them to end.</summary>
    [Id(5)]
    public ActivationId[] Contested { get; init; } = [];

    /// <summary>The <see cref="Departure.Since"/> of a departure for which all grains of the group deactivate; else null.</summary>
    [Id(6)]
    public long? RecalledSince { get; init; }

    /// <summary>The <see cref="Renewal.Waiting"/> of all silos.</summary>
    [Id(7)]
    public GrainId[] Waiting { get; init; } = [];
}

[GenerateSerializer, Alias("aa.GrantKind")]
internal enum GrantKind
{
    /// <summary>They stay, but start nothing: the hold is recovering, suspended or being handed over.</summary>
    Paused = 0,

    Open = 1,

    /// <summary>The hold has ended, and the next may take them.</summary>
    HandedOver = 2,

    /// <summary>They end, as the hold has.</summary>
    Lost = 3,
}

/// <summary>One activation on a <see cref="Roster"/>.</summary>
/// <param name="Grain">Its grain.</param>
/// <param name="Activation">Its id.</param>
/// <param name="Predecessor">The activation whose memory it has from a migration; default if none.</param>
[GenerateSerializer, Immutable, Alias("aa.Booking")]
internal readonly record struct Booking(
    [property: Id(0)] GrainId Grain, [property: Id(1)] ActivationId Activation, [property: Id(2)] ActivationId Predecessor = default);
