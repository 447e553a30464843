using ActiveActive.Testing;

namespace Orleans.TestingHost;

/// <summary>Runs the tests of an Orleans test cluster in two sites.</summary>
public static class TwoSiteTestCluster
{
    /// <summary>
    /// Makes the cluster's silos site <c>a</c>, and runs site <c>b</c> beside them, with as many silos and the same configurators. Every
    /// grain is shared, as with <c>Sharing:Default=Strong</c>, and each site owns half of them. The client stays Orleans' own, and calls
    /// site <c>a</c>. Stores, arbiter and the link between the sites are in memory.
    /// </summary>
    /// <param name="builder">The cluster.</param>
    /// <param name="configure">Sets the options.</param>
    /// <returns>The cluster.</returns>
    /// <exception cref="ArgumentOutOfRangeException">An option is out of its range.</exception>
    /// <exception cref="InvalidOperationException">It was called before.</exception>
    public static TestClusterBuilder UseTwoSites(this TestClusterBuilder builder, Action<TwoSiteClusterOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ConfiguredSilos.AddTo(builder, Read(configure));
        return builder;
    }

    /// <inheritdoc cref="UseTwoSites(TestClusterBuilder, Action{TwoSiteClusterOptions})"/>
    public static InProcessTestClusterBuilder UseTwoSites(
        this InProcessTestClusterBuilder builder, Action<TwoSiteClusterOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        InProcessSilos.AddTo(builder.Options, Read(configure));
        return builder;
    }

    internal static InvalidOperationException CalledTwice() => new($"{nameof(UseTwoSites)} was already called for this cluster.");

    private static TwoSiteClusterOptions Read(Action<TwoSiteClusterOptions>? configure)
    {
        var options = new TwoSiteClusterOptions();
        configure?.Invoke(options);
        return options.MoveOwnershipEvery is { } pause && (pause < TimeSpan.Zero || pause > TimeSpan.FromHours(1))
            ? throw new ArgumentOutOfRangeException(nameof(configure), pause, "MoveOwnershipEvery takes from zero to an hour.")
            : options;
    }
}

/// <summary>Options of <c>UseTwoSites</c>.</summary>
public sealed class TwoSiteClusterOptions
{
    /// <summary>
    /// Hands all grains to the other site again and again while the tests run, with this pause in between: zero to an hour. That
    /// deactivates them, as a release or a failover does. By default they stay where they are.
    /// </summary>
    public TimeSpan? MoveOwnershipEvery { get; set; }

    /// <summary>Silo settings as in <c>docs/reference/configuration.md</c>, e.g. <c>Sharing:KeepProviders:0</c>.</summary>
    public IDictionary<string, string?> Settings { get; } = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
}
