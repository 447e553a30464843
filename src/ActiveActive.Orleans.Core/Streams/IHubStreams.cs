namespace ActiveActive.Silo.Streams;

/// <summary>What sharing must know of Orleans' provider for Event Hubs. <see cref="Packages.AzureEventHubs"/> registers it.</summary>
internal interface IHubStreams
{
    /// <summary>Null for a provider of another kind.</summary>
    /// <param name="provider">Its name.</param>
    /// <param name="factory">The class of its adapter factory.</param>
    QueueKind? KindOf(string provider, Type factory);

    /// <summary>Makes what asks a provider's hub for its name and the time that it was created.</summary>
    /// <exception cref="OrleansConfigurationException">This version of Orleans does not allow it.</exception>
    Func<CancellationToken, Task<string>> NamerOf(string provider, IServiceProvider services);
}
