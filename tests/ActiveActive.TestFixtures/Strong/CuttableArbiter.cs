using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Tests.Strong;

/// <summary>One silo's connection to the arbiter, which a test can cut or slow down.</summary>
internal sealed class CuttableArbiter(IArbiter arbiter) : IArbiter
{
    /// <summary>Whether nothing gets through.</summary>
    public bool IsCut { get; set; }

    /// <summary>What the answer to a listing or a transaction waits for on its way back.</summary>
    public Func<Task>? Delay { get; set; }

    public Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        IsCut ? Task.FromResult(ArbiterRead.Unavailable("cut")) : arbiter.ReadAsync(keys, cancellationToken);

    public Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken) =>
        IsCut ? Task.FromResult(ArbiterRead.Unavailable("cut")) : DelayedAsync(arbiter.ListAsync(prefix, cancellationToken));

    public Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken) =>
        IsCut ? Task.FromResult(ArbiterCommit.Unavailable("cut")) : DelayedAsync(arbiter.CommitAsync(transaction, cancellationToken));

    public async IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var hint in arbiter.ObserveAsync(prefix, cancellationToken))
            if (!IsCut) yield return hint;
    }

    private async Task<T> DelayedAsync<T>(Task<T> request)
    {
        var answer = await request;
        if (Delay is { } delay) await delay();
        return answer;
    }
}
