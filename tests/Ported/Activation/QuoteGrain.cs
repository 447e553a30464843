using ActiveActive;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using Orleans.Concurrency;

namespace Ported;

/// <summary>Requests for a quote, counted in both sites.</summary>
[Alias("ported.IQuoteGrain")]
public interface IQuoteGrain : IGrainWithStringKey
{
    /// <summary>Counts one.</summary>
    [Alias("Add")]
    Task<long> Add(OperationId id);

    /// <summary>How many were counted.</summary>
    [Alias("Get"), ReadOnly]
    Task<long> Get();
}

/// <summary>
/// Needs another service while it is activated, which may fail, hang or be missing in one site (<see cref="PriceService"/>).
/// </summary>
[GrainType("ported.quote")]
public sealed class QuoteGrain : Grain, IQuoteGrain
{
    private readonly IReplicatedState<GrowOnlyCounter> _requests;

    /// <summary>As the container constructs it.</summary>
    public QuoteGrain([ReplicatedState("requests")] IReplicatedState<GrowOnlyCounter> requests)
    {
        PriceService.Require();
        _requests = requests;
    }

    /// <inheritdoc/>
    public override Task OnActivateAsync(CancellationToken cancellationToken) => PriceService.AskAsync();

    /// <inheritdoc/>
    public async Task<long> Add(OperationId id)
    {
        await _requests.ChangeAsync((count, m) => count.Increment(m), id);
        return (long)_requests.Value.Count;
    }

    /// <inheritdoc/>
    public Task<long> Get() => Task.FromResult((long)_requests.Value.Count);
}
