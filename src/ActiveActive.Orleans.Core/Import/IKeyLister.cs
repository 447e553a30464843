using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Knows where and under which names a provider of Orleans stores its states. The providers have no API for that.</summary>
internal interface IKeyLister
{
    /// <returns>Null for a storage of another kind.</returns>
    /// <exception cref="InvalidRequestException">It cannot list its keys, as it is configured.</exception>
    IAsyncEnumerable<StoredKey>? ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken);

    /// <summary>Whether a storage has any state of this service, besides <see cref="DatabaseMarks"/>.</summary>
    /// <returns>Null for a storage of another kind.</returns>
    /// <exception cref="InvalidRequestException">It cannot list its keys, as it is configured.</exception>
    Task<bool>? HasStatesAsync(IGrainStorage storage, string name, CancellationToken cancellationToken);

    /// <summary>Identifies a relational database, regardless of the storage's name; null for any other storage.</summary>
    object? DatabaseOf(IGrainStorage? storage, string name) => null;

    /// <summary>Where a storage keeps the states of one name, if that is not for each grain apart; null for any other storage.</summary>
    StateTable? TableOf(IGrainStorage storage, string name, string state) => null;
}

/// <summary>Rows that are told apart by their key alone.</summary>
/// <param name="Id">Identifies them. It may have a password.</param>
/// <param name="KeyOf">The key of a grain's row.</param>
internal sealed record StateTable(string Id, Func<GrainId, string> KeyOf);

/// <param name="Storage">Name of the storage.</param>
/// <param name="Grain">Type of the grains.</param>
/// <param name="Keys">Their key format.</param>
/// <param name="State">Name of the state, as the storage has it.</param>
internal sealed record WantedKeys(string Storage, GrainType Grain, GrainKeys Keys, string State);
