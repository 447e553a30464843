using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Traffic;

/// <summary>Follows the arbiter's policy, and uploads any made while the arbiter was down.</summary>
internal sealed partial class PolicyFollower(AgreedPolicy agreed, PolicyKeeper policies, TimeProvider time, ILogger<PolicyFollower> logger)
    : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(700);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Period, time);
        var (trouble, refused) = (agreed.Trouble, "");
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            try
            {
                await policies.FollowAsync(stoppingToken);
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                if (error.Message != refused) LogNotFollowed(logger, refused = error.Message);
            }

            if (agreed.Trouble == trouble) continue;
            trouble = agreed.Trouble;
            if (trouble is null) LogAgreed(logger);
            else LogAway(logger, trouble);
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "the traffic policy at the arbiter was not taken over: {Reason}")]
    private static partial void LogNotFollowed(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Information, "the traffic policy is that of the arbiter")]
    private static partial void LogAgreed(ILogger logger);

    [LoggerMessage(3, LogLevel.Warning, "going on with the traffic policy known here, the arbiter cannot be asked: {Reason}")]
    private static partial void LogAway(ILogger logger, string reason);
}
