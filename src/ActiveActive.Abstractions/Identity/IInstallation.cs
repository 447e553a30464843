namespace ActiveActive;

/// <summary>The installation that a silo belongs to (O7). Only silos with an arbiter have this service. Thread-safe.</summary>
internal interface IInstallation
{
    /// <summary>The random id in the labels of its arbiter and stores; null while this silo has seen none.</summary>
    string? Id { get; }

    /// <summary>Whether a silo of 0.2.0 or earlier is known to run in any site.</summary>
    bool HasEarlierRelease { get; }

    /// <summary>Asks the arbiter for <see cref="Id"/>.</summary>
    /// <exception cref="ActiveActiveException">It does not answer.</exception>
    Task LearnAsync();

    /// <summary>Gives a new installation time to get its <see cref="Id"/>, once, and not for long: that needs the arbiter.</summary>
    Task WaitForIdAsync(CancellationToken cancellationToken);
}
