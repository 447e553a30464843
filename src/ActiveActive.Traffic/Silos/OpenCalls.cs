namespace ActiveActive.Traffic;

/// <inheritdoc cref="IOpenCalls"/>
internal sealed class OpenCalls(IServiceProvider client) : IOpenCalls
{
    public Task<int> DrainAsync(SiloAddress gateway)
    {
        ClientInternals.StopSending(client, gateway);
        return Task.FromResult(ClientInternals.CountCalls(client, gateway));
    }
}
