using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>Stores the cross-site takeover rule at the arbiter, where every silo reads it with the other records.</summary>
[StatelessWorker(1), GrainType("aa.take-over")]
internal sealed class TakeOverGrain(IServiceProvider services) : Grain, ITakeOverGrain
{
    /// <summary>Silos without strong state have none, and gateways ask them all the same.</summary>
    private readonly IArbiter? _arbiter = services.GetService<IArbiter>();

    /// <inheritdoc/>
    public async Task SetAsync(TakeOverRule rule)
    {
        if (rule is not { Lost: not null, Origin: not null })
            throw new InvalidRequestException(nameof(rule), "a rule names the lost sites and its origin.");
        if (_arbiter is null) throw new ArbiterUnreachableException("the silos of this site have no arbiter.");
        var before = await _arbiter.RequireEntryAsync(OwnershipKeys.TakeOvers, CancellationToken.None);
        if (before.Exists && OwnershipRecords.DecodeTakeOvers(before.Value.Span) is { } known && !rule.IsNewerThan(known)) return;
        var made = await _arbiter.CommitAsync(
            ArbiterTransaction.Empty.Put(OwnershipKeys.TakeOvers, before.Revision, OwnershipRecords.Encode(rule)), CancellationToken.None);
        if (!made.RequireKnown()) throw new ConflictException("another rule was set concurrently: try again.");
    }
}
