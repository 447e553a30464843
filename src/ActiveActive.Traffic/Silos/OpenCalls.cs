namespace ActiveActive.Traffic;

/// <inheritdoc cref="IOpenCalls"/>
internal sealed class OpenCalls(IServiceProvider client, StoppingSilos stopping, InFlightLimit routed) : IOpenCalls
{
    public Task<OpenCallCount> DrainAsync(SiloAddress silo, SiloAddress gateway, SiloAddress[] active)
    {
        // Orleans would go on calling a site's last silo, whatever it is told.
        if (stopping.Add(silo, active)) return Task.FromResult(new OpenCallCount(routed.Count, IsOfSite: true));
        ClientInternals.StopSending(client, gateway);
        return Task.FromResult(new OpenCallCount(ClientInternals.CountCalls(client, gateway), IsOfSite: false));
    }
}
