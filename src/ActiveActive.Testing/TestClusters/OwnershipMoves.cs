using ActiveActive.Arbitration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Testing;

/// <summary>Hands every group to the other site, round after round.</summary>
internal static partial class OwnershipMoves
{
    /// <summary>Lets the silos learn of the last round, or of a silo that has started or stopped.</summary>
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(10);

    public static async Task RunAsync(IServiceProvider siteB, ClusterSites sites, TimeSpan pause, CancellationToken stop)
    {
        var logger = siteB.GetRequiredService<ILoggerFactory>().CreateLogger(typeof(OwnershipMoves));
        while (true)
        {
            await Task.Delay(pause > ShortestPause ? pause : ShortestPause, stop).ConfigureAwait(false);
            var known = siteB.GetRequiredService<IGroupOwnership>().Snapshot();
            await Task.WhenAll(known.Groups.Select(MoveAsync)).WaitAsync(stop).ConfigureAwait(false);

            async Task MoveAsync(GroupOwnership group)
            {
                try
                {
                    var owner = group.OwnerSite == known.Site ? siteB : sites.SiteA[0];
                    var to = group.InSync.First(store => store.Site != group.OwnerSite).Site;
                    await owner.GetRequiredService<IGrainFactory>().GetGrain<IStrongGroupGrain>(group.Group.Value).HandOverAsync(to)
                        .ConfigureAwait(false);
                }
                catch (Exception error) when (error is not OutOfMemoryException)
                {
                    // The test may be stopping a silo.
                    if (!stop.IsCancellationRequested) LogNotMoved(logger, group.Group, error.Message);
                }
            }
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Group {Group} stays where it is until the next round: {Reason}")]
    private static partial void LogNotMoved(ILogger logger, GroupId group, string reason);
}
