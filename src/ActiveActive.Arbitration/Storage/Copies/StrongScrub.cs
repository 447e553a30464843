using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Compares and repairs the copies of this silo's groups in the background, one page at a time and within a budget (S28).
/// </summary>
internal sealed partial class StrongScrub(IStateHost engine, ILogger logger)
{
    /// <summary>A record counts once more for every so many bytes.</summary>
    private const int BytesPerRecord = 4 << 10;

    /// <summary>What a page costs even if it is empty, in records.</summary>
    private const int LeastPerPage = 128;

    /// <summary>Before each round. A silo that has just started has other work.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(1);

    public async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            await Task.Delay(Rest, engine.Clock, stopping).ConfigureAwait(false);
            // By nonce, so that silos which restart before a round is over do not always begin with the same groups.
            var groups = engine.Read(silo => silo.Held.Values.OrderBy(held => HashCode.Combine(held.Group, held.Source.Nonce)).ToArray());
            foreach (var held in engine.Options.ScrubStatesPerSecond > 0 && engine.Format.IsTwo ? groups : [])
                await ScrubAsync(held, stopping).ConfigureAwait(false);
        }
    }

    private async Task ScrubAsync(HeldGroup held, CancellationToken stopping)
    {
        try
        {
            // It ends where the log was: writers may be faster than the budget.
            for (long after = 0, end = long.MaxValue; after < end && held is { IsServing: true, Holder.Required.Count: > 1 };)
            {
                var step = await new CopyComparison(engine, held, repairs: true, keep: default, logger).RunAsync(after, TimeSpan.Zero)
                    .WaitAsync(stopping).ConfigureAwait(false);
                var records = step.Compared.Values.Sum();
                engine.Metrics.Scrubbed(records);
                (after, end) = (step.UpTo, step.IsLast || step.UpTo == after ? 0 : Math.Min(end, step.Committed));
                var cost = Math.Max(LeastPerPage, records + (step.Bytes / BytesPerRecord));
                await Task.Delay(TimeSpan.FromSeconds((double)cost / engine.Options.ScrubStatesPerSecond), engine.Clock, stopping)
                    .ConfigureAwait(false);
            }
        }
        catch (Exception error) when (error is ActiveActiveException or FormatException)
        {
            // A site that is away has alerts of its own.
            var isOfAStore = held.IsServing
                && held.Holder.Required.All(one => one.Site == engine.Site || engine.Stores.IsConnected(one.Site));
            LogPutOff(logger, isOfAStore ? LogLevel.Warning : LogLevel.Information, held.Group, error.Message);
        }
    }

    [LoggerMessage(EventId = 62, Message = "the copies of group {Group} are compared in the next round: {Reason}")]
    private static partial void LogPutOff(ILogger logger, LogLevel level, GroupId group, string reason);
}
