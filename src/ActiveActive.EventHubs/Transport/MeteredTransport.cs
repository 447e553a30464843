namespace ActiveActive.EventHubs.Transport;

/// <summary>Counts what is sent through a transport that keeps no metrics of its own.</summary>
internal sealed class MeteredTransport(IHubTransport inner, EventHubMetrics metrics, TimeProvider time) : IHubTransport
{
    public Task<int> AskPartitionCountAsync(bool isPatient, CancellationToken cancellationToken) =>
        inner.AskPartitionCountAsync(isPatient, cancellationToken);

    public IHubSender CreateSender() => new Sender(inner.CreateSender(), metrics, time);

    public IHubReader CreateReader() => inner.CreateReader();

    public override string? ToString() => inner.ToString();

    private sealed class Sender(IHubSender inner, EventHubMetrics metrics, TimeProvider time) : IHubSender
    {
        public async Task SendAsync(int partition, IReadOnlyList<HubMessage> messages)
        {
            var began = time.GetTimestamp();
            try
            {
                await inner.SendAsync(partition, messages).ConfigureAwait(false);
                metrics.Produced(messages.Count, messages.Sum(m => (long)m.Payload.Length), time.GetElapsedTime(began));
            }
            catch (ActiveActiveException failure)
            {
                metrics.ProduceFailed(failure.Outcome, messages.Count);
                throw;
            }
        }

        public void Dispose() => inner.Dispose();
    }
}
