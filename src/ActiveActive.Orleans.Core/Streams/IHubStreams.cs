namespace ActiveActive.Silo.Streams;

/// <summary>What sharing must know of Orleans' provider for Event Hubs. <see cref="Packages.AzureEventHubs"/> registers it.</summary>
internal interface IHubStreams
{
    /// <summary>Whether a class is that provider's adapter factory.</summary>
    bool IsFactory(Type type);

    /// <summary>Why a provider cannot be shared; null if it can, or is of another kind.</summary>
    string? ObstacleOf(string provider, Type factory);

    /// <summary>Makes what asks a provider's hub for its name and the time that it was created.</summary>
    /// <exception cref="OrleansConfigurationException">This version of Orleans does not allow it.</exception>
    Func<CancellationToken, Task<string>> NamerOf(string provider, IServiceProvider services);
}
