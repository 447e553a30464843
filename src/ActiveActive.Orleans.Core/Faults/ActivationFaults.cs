using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Orleans.Metadata;
using Orleans.Runtime;

namespace ActiveActive.Silo;

/// <summary>
/// Makes the activation of some grains fail or hang, at the point where the application's own <c>OnActivateAsync</c> would. A fault
/// expires.
/// </summary>
/// <remarks>Safe for concurrent use. A new fault replaces the previous one and its expiry.</remarks>
internal sealed partial class ActivationFaults(TimeProvider time, ILogger<ActivationFaults> logger)
    : IConfigureGrainContextProvider, IConfigureGrainContext
{
    private const string Workers = "StatelessWorkerPlacement";
    private static readonly Standing None = new(ActivationFault.Allow, "", 0, default);

    /// <summary>The active grains, for finding those a fault affects.</summary>
    private readonly ConcurrentDictionary<GrainId, IGrainContext> _active = new();
    private Standing _standing = None;

    /// <summary>The current fault and the keys it affects.</summary>
    public (ActivationFault Fault, string Keys) Current =>
        IsOver(_standing) ? (ActivationFault.Allow, "") : (_standing.Fault, _standing.Keys);

    /// <summary>Sets or clears a fault. Affected grains are deactivated, so that they have to activate again.</summary>
    /// <param name="fault">What happens to activations from now on.</param>
    /// <param name="keys">Key suffix of the affected grains.</param>
    /// <param name="duration">Time until it expires.</param>
    public void Set(ActivationFault fault, string keys, TimeSpan duration)
    {
        var next = fault == ActivationFault.Allow ? None : new Standing(fault, keys, time.GetTimestamp(), duration);
        Interlocked.Exchange(ref _standing, next).Ended.TrySetResult();
        LogChanged(fault, keys, next.Duration.TotalSeconds);
        if (fault == ActivationFault.Allow) return;
        foreach (var (grain, context) in _active)
            if (Concerns(next, grain)) context.Deactivate(new(DeactivationReasonCode.ApplicationRequested,
                "failed by an injected fault."));
    }

    /// <inheritdoc/>
    public bool TryGetConfigurator(
        GrainType grainType, GrainProperties properties, [NotNullWhen(true)] out IConfigureGrainContext? configurator)
    {
        // The shared context of a stateless worker grain has no lifecycle.
        var isWorker = properties.Properties.GetValueOrDefault(WellKnownGrainTypeProperties.PlacementStrategy) == Workers;
        configurator = isWorker || grainType.IsSystemTarget() ? null : this;
        return configurator is not null;
    }

    /// <inheritdoc/>
    public void Configure(IGrainContext context) => context.ObservableLifecycle.Subscribe(
        nameof(ActivationFaults), GrainLifecycleStage.Activate, _ => BeginAsync(context), _ =>
        {
            _active.TryRemove(KeyValuePair.Create(context.GrainId, context));
            return Task.CompletedTask;
        });

    private async Task BeginAsync(IGrainContext context)
    {
        var standing = _standing;
        if (!IsOver(standing) && Concerns(standing, context.GrainId))
        {
            if (standing.Fault == ActivationFault.Abort) throw new HttpRequestException("no service answers: an injected fault.");
            // Like an application that ignores its cancellation token.
            var left = standing.Duration - time.GetElapsedTime(standing.BeganAt);
            await standing.Ended.Task.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        _active[context.GrainId] = context;
    }

    private static bool Concerns(Standing standing, GrainId grain) =>
        grain.Key.ToString()!.EndsWith(standing.Keys, StringComparison.Ordinal);

    private bool IsOver(Standing standing) =>
        standing.Fault == ActivationFault.Allow || time.GetElapsedTime(standing.BeganAt) >= standing.Duration;

    [LoggerMessage(1, LogLevel.Warning, "Activations of grains whose keys end with '{Keys}': {Fault} for {Seconds} s, on command")]
    private partial void LogChanged(ActivationFault fault, string keys, double seconds);

    private sealed record Standing(ActivationFault Fault, string Keys, long BeganAt, TimeSpan Duration)
    {
        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>What happens to activations.</summary>
internal enum ActivationFault
{
    /// <summary>They run normally.</summary>
    Allow,

    /// <summary>They throw.</summary>
    Abort,

    /// <summary>They wait until the fault ends.</summary>
    Hold,
}
