using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Operator.Ownership;

/// <summary>
/// Refuses the city's arbiter while a promoted far site's decides: its in-sync sets are those of a history that has ended.
/// </summary>
/// <remarks>A change always follows a read, and a read may throw <see cref="ConflictException"/>.</remarks>
internal sealed class DecidingArbiter(PatientArbiter arbiter) : IArbiter, IDisposable
{
    private volatile bool _isChecked;

    public Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        CheckedAsync(() => arbiter.ReadAsync(keys, cancellationToken), cancellationToken);

    public Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken) =>
        CheckedAsync(() => arbiter.ListAsync(prefix, cancellationToken), cancellationToken);

    public Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken) =>
        arbiter.CommitAsync(transaction, cancellationToken);

    public IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, CancellationToken cancellationToken) =>
        arbiter.ObserveAsync(prefix, cancellationToken);

    public void Dispose() => arbiter.Dispose();

    private async Task<ArbiterRead> CheckedAsync(Func<Task<ArbiterRead>> read, CancellationToken cancellationToken)
    {
        if (_isChecked) return await read().ConfigureAwait(false);
        var mark = await arbiter.ReadAsync([OwnershipKeys.Authority, FarRecords.FirstPart], cancellationToken).ConfigureAwait(false);
        if (!mark.IsAvailable) return mark;
        if (Authority.In(mark.Entries[0]) is { IsAtReplacedArbiter: true } replaced)
            throw new ConflictException(
                $"site {replaced.Site} was promoted: name its arbiter with --arbiter, or run 'activeactive far return'.");
        if (mark.Entries[1].Exists && Authority.In(mark.Entries[0]).State == AuthorityState.City)
            throw new ConflictException(Installations.FarAsCity);
        _isChecked = true;
        return await read().ConfigureAwait(false);
    }
}
