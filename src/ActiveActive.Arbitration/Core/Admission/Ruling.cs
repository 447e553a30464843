namespace ActiveActive.Protocol.Ownership;

/// <summary>What is to be done with a call.</summary>
/// <param name="Kind">What.</param>
/// <param name="Location">Where its group is, unless it is served or waits.</param>
/// <param name="Fate">What becomes of the activation that it has reached.</param>
/// <param name="Patience">How long it waits at most.</param>
internal readonly record struct Ruling(
    RulingKind Kind, GroupLocation? Location = null, ActivationFate Fate = ActivationFate.Stays, TimeSpan Patience = default);

internal enum RulingKind
{
    /// <summary>It runs, and the grain stays open for the calls that it makes.</summary>
    Serve,

    /// <summary>It runs, but does not put off the grain's deactivation.</summary>
    ServeAside,

    /// <summary>Ask again when the hold or the departure has changed.</summary>
    Wait,

    /// <summary>Ask again after the next listing.</summary>
    ReadArbiter,

    /// <summary>It goes to the owner's site; ask again if that cannot be reached.</summary>
    Forward,

    /// <summary>Its caller sends it again, for as long as the group is moving.</summary>
    Redirect,

    /// <summary>Its caller is told the owner, which it may reach although this site does not.</summary>
    NameOwner,

    /// <summary>Nobody would hear an answer, so this silo keeps it until the group has a destination.</summary>
    Keep,

    /// <summary>There is no owner that can be reached.</summary>
    Refuse,
}

internal enum ActivationFate
{
    Stays,

    /// <summary>The next call needs another activation.</summary>
    Ends,

    /// <summary>It ends, and the calling silo forgets its address, or its next call would activate it here again.</summary>
    Withdraws,

    /// <summary>It goes to the holder, since no answer passes the silo that has its address (see <c>RelayMigrations</c>).</summary>
    Migrates,
}
