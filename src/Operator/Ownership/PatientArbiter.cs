using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Operator.Ownership;

/// <summary>
/// Waits out an election, which may begin at any point of a command. Members without a leader refuse at once, so a longer timeout does not
/// help. A commit is sent again only if it is known not to have been applied.
/// </summary>
internal sealed class PatientArbiter(IArbiter arbiter, TimeSpan patience, TimeProvider time) : IArbiter, IDisposable
{
    public static readonly TimeSpan DefaultPatience = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    public Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        RepeatAsync(() => arbiter.ReadAsync(keys, cancellationToken), read => !read.IsAvailable, cancellationToken);

    public Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken) =>
        RepeatAsync(() => arbiter.ListAsync(prefix, cancellationToken), read => !read.IsAvailable, cancellationToken);

    public Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken) => RepeatAsync(
        () => arbiter.CommitAsync(transaction, cancellationToken), commit => commit.Status == ArbiterCommitStatus.Unavailable,
        cancellationToken);

    public IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, CancellationToken cancellationToken) =>
        arbiter.ObserveAsync(prefix, cancellationToken);

    public void Dispose() => (arbiter as IDisposable)?.Dispose();

    private Task<T> RepeatAsync<T>(Func<Task<T>> ask, Func<T, bool> isRefused, CancellationToken cancellationToken) =>
        new Polling(time, patience, Pause).UntilAsync(ask, answer => !isRefused(answer), cancellationToken);
}
