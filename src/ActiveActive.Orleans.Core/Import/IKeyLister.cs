using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>Knows where and under which names a provider of Orleans stores its states. The providers have no API for that.</summary>
internal interface IKeyLister
{
    /// <returns>Null for a storage of another kind.</returns>
    /// <exception cref="InvalidRequestException">It cannot list its keys, as it is configured.</exception>
    IAsyncEnumerable<StoredKey>? ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken);

    /// <summary>Identifies a relational database, regardless of the storage's name; null for any other storage.</summary>
    object? DatabaseOf(IGrainStorage? storage, string name) => null;

    /// <summary>Names the row of each grain's state in a storage that may keep one for several; null for any other storage.</summary>
    Func<GrainId, string>? RowsOf(IGrainStorage storage, string name, string state) => null;
}

/// <param name="Storage">Name of the storage.</param>
/// <param name="Grain">Type of the grains.</param>
/// <param name="Keys">Their key format.</param>
/// <param name="State">Name of the state, as the storage has it.</param>
internal sealed record WantedKeys(string Storage, GrainType Grain, GrainKeys Keys, string State);
