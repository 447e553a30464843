namespace ActiveActive.Replication;

/// <summary>Decides which format state classes are written in, from what each site has said. Pure.</summary>
internal static class FormatVotes
{
    /// <summary>Whether the decision is final.</summary>
    public static bool AreUnanimous(IEnumerable<FormatVote> votes) => votes.All(static vote => vote == FormatVote.Yes);

    /// <summary>The format for now.</summary>
    /// <param name="votes">Of every site.</param>
    /// <param name="isNew">Whether no earlier release has used this site's store. Such a site does not wait for one that is away.</param>
    public static ClassFormat Decide(IReadOnlyCollection<FormatVote> votes, bool isNew) =>
        AreUnanimous(votes) || (isNew && !votes.Contains(FormatVote.No)) ? ClassFormat.Two : ClassFormat.One;
}

/// <summary>Whether all silos of a site allow format 2. The numbers are sent.</summary>
internal enum FormatVote : byte
{
    No = 0,
    Unknown = 1,
    Yes = 2,
}
