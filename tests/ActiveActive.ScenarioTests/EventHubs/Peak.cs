namespace ActiveActive.Tests.EventHubs;

/// <summary>Watches a gauge of one provider of one silo and remembers its highest value.</summary>
internal sealed class Peak(string instrument, string provider, IServiceProvider silo)
{
    private long _highest;

    /// <summary>Samples now, and returns the highest value so far.</summary>
    public long Look() => _highest = Measured.Read(silo, instrument)
        .Where(series => series.Key.Split(',').Contains(provider)).Select(series => series.Value).Append(_highest).Max();

    /// <summary>Polls until the gauge exceeds a value.</summary>
    public async Task WhenAboveAsync(long value)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(LastResort.Limit);
        while (Look() <= value)
            await timer.WaitForNextTickAsync(deadline.Token);
    }
}
