using ActiveActive.Arbitration;

namespace ActiveActive.Protocol.Ownership;

/// <summary>What <see cref="GroupAdmission"/> knows of a call that has reached an activation.</summary>
/// <param name="Grain">The called grain.</param>
/// <param name="Caller">Who waits for its answer.</param>
internal readonly record struct CallFacts(GrainId Grain, Caller Caller)
{
    /// <summary>Its name.</summary>
    public string? Method { get; init; }

    /// <summary>When the work began whose turn or locks may last until it is answered, in ticks of UTC; null if there is none.</summary>
    public long? WorkBegan { get; init; }

    /// <summary>Whether a leaving grain of this silo waits for a call from before its departure, of which this may be a part.</summary>
    public bool MayBeEarlier { get; init; }

    /// <summary>Whether it goes to a transaction's coordinator or participant.</summary>
    public bool IsOfProtocol { get; init; }

    public bool IsToParticipant { get; init; }

    public bool AlwaysInterleaves { get; init; }

    public bool IsFromItself { get; init; }

    /// <summary>Whether a silo has sent it, if only for another site, and not passed it on for a client.</summary>
    public bool IsFromSilo { get; init; }

    /// <summary>Whether earlier one-way calls to its group are being kept.</summary>
    public bool IsBehindOthers { get; init; }

    /// <summary>Whether it was let in, and then could not begin.</summary>
    public bool IsTurnedAway { get; init; }

    public TimeSpan Waited { get; init; }

    /// <summary>How often the arbiter was read for it, since it came or could not be forwarded.</summary>
    public int Listings { get; init; }

    /// <summary>The epoch of the owner that it could not be forwarded to; null if that was not tried.</summary>
    public Epoch? Unreached { get; init; }
}

/// <summary>Who waits for a call's answer, by what they do with a redirect.</summary>
internal enum Caller
{
    /// <summary>Code in a silo of this site. It sends the call again, but only within the site.</summary>
    Silo,

    /// <summary>A gateway, a front end or another site. It goes to the owner's site itself.</summary>
    Router,

    /// <summary>A client that may not follow a redirect at all.</summary>
    Client,

    /// <summary>The call is one-way.</summary>
    Nobody,
}

/// <summary>What <see cref="GroupAdmission"/> knows of the activation that a call has reached.</summary>
/// <param name="Holder">The hold under which the grain runs; null for a relay.</param>
/// <param name="Running">Its calls that a departure waits for.</param>
/// <param name="WaitsForOthers">Whether it waits for another grain's answer, or has a transaction's lock.</param>
/// <param name="HasMigrated">Whether it is a relay that another silo has sent here.</param>
internal readonly record struct ActivationFacts(
    GroupHolder? Holder, int Running = 0, bool WaitsForOthers = false, bool HasMigrated = false)
{
    /// <summary>In place of <see cref="Holder"/> for a grain that is no resident: its sublease, and whom that is from.</summary>
    public (SubleaseStanding Standing, GroupLocation? From)? Sublease { get; init; }

    public bool IsRelay => Holder is null && Sublease is null;
}
