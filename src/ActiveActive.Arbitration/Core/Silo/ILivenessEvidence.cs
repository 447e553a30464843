namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// What a silo's host knows of the others, besides their sessions. It decides only when groups move: every answer may be wrong.
/// </summary>
internal interface ILivenessEvidence
{
    /// <summary>This run's address in its cluster.</summary>
    string Address { get; }

    /// <summary>Whether the application has started.</summary>
    bool HasStarted { get; }

    /// <summary>How long the cluster keeps a silent member.</summary>
    TimeSpan MemberTolerance { get; }

    /// <summary>Whether this site's cluster no longer has the silo with that address.</summary>
    bool IsDead(string address);

    /// <summary>Whether any silo of another site answers over the site link.</summary>
    bool Answers(SiteId site);
}
