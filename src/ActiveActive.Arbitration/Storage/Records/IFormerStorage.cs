namespace ActiveActive.Arbitration;

/// <summary>What a provider stored before strong state stood in for it.</summary>
internal interface IFormerStorage
{
    /// <returns>Null if it has no such state.</returns>
    /// <exception cref="SiteUnavailableException">That is not known now.</exception>
    Task<IGrainState<T>?> ReadAsync<T>(string provider, string state, GrainId grain);

    /// <summary>Whether a state may be imported at any later time. A database that is away now may come back with it.</summary>
    /// <exception cref="SiteUnavailableException">That is not known now.</exception>
    Task<bool> MayHaveAsync<T>(string provider, string state, GrainId grain);

    /// <summary>Whether it is a database that this silo does not import from, as one with older settings still may.</summary>
    bool IsUnread(string provider);

    /// <summary>Whether the application has a database of its own under that name.</summary>
    bool IsDatabase(string provider);

    /// <summary>The forms in which strong state keeps a provider's states.</summary>
    StorageForms FormsOf(string provider);
}
