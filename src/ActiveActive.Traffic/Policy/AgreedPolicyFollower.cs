using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActiveActive.Traffic;

/// <summary>Follows the policy the sites agree on (<see cref="MultiClusterClientOptions.FollowPolicy"/>).</summary>
internal sealed partial class AgreedPolicyFollower(
    AgreedPolicy agreed, TrafficState state, IOptions<MultiClusterClientOptions> options, TimeProvider time,
    ILogger<AgreedPolicyFollower> logger) : BackgroundLoop
{
    private const int LooksBeforeWarning = 20;
    private static readonly TimeSpan FirstPeriod = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(700);

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stoppingToken)
    {
        if (!options.Value.FollowPolicy) return;
        // A program that has just started knows no policy yet.
        using var timer = new PeriodicTimer(FirstPeriod, time);
        var (said, looks) = ("", 0);
        do
        {
            var trouble = await FollowAsync(stoppingToken).ConfigureAwait(false) ?? "";
            if (trouble.Length == 0) timer.Period = Period;
            if (trouble == said || (trouble.Length > 0 && ++looks < LooksBeforeWarning)) continue;
            if (trouble.Length > 0) LogNotFollowed(logger, trouble);
            said = trouble;
        }
        while (await timer.WaitForNextTickAsync(stoppingToken).ConfigureAwait(false));
    }

    /// <returns>Why the policy is not known to be the agreed one; null when it is.</returns>
    private async Task<string?> FollowAsync(CancellationToken stop)
    {
        try
        {
            if (await agreed.ReadAsync(stop).ConfigureAwait(false) is not { } agreement) return agreed.Trouble;
            if (agreement.Revision == 0) return null;
            if (agreement.Policy?.ToPolicy() is not { } policy)
                return "it uses a feature that this program does not know: build it with the newer version";
            state.TryApply(policy);
            return null;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            return error.Message; // whatever it is, the program goes on with what it knows
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "keeping the local traffic policy, since the sites' policy cannot be adopted: {Reason}")]
    private static partial void LogNotFollowed(ILogger logger, string reason);
}
