namespace ActiveActive.Traffic;

/// <inheritdoc cref="IOpenCalls"/>
internal sealed class OpenCalls(IServiceProvider client, StoppingSilos stopping, InFlightLimit routed) : IOpenCalls
{
    public async Task<OpenCallCount> DrainAsync(SiloAddress silo, SiloAddress gateway, SiloAddress[] active)
    {
        // Orleans would go on calling a site's last silo, whatever it is told.
        if (stopping.Add(silo, active))
            return new(await CallerDrain.AnswerAsync(() => routed.Count, TimeProvider.System).ConfigureAwait(false), IsOfSite: true);

        if (!OptionalHooks.Of(client).Has(typeof(ClientStopInternals))) return new(0, IsOfSite: false);
        ClientStopInternals.StopSending(client, gateway);
        var open = CallerDrain.AnswerAsync(
            () => ClientStopInternals.OpenCallsOf(client), sentTo => gateway.Endpoint.Equals(sentTo.Endpoint), TimeProvider.System);
        return new(await open.ConfigureAwait(false), IsOfSite: false);
    }
}
