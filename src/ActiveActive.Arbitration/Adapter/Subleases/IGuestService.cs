using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Services;
using Orleans.Services;
using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>What holders and their guests say to each other.</summary>
[Alias("aa.IGuestService")]
internal interface IGuestService : IGrainService
{
    /// <summary>To a holder, for any number of its groups.</summary>
    [Alias("Renew")]
    Task<Grant?[]> RenewAsync(SiloAddress guest, [Immutable] Renewal[] renewals);

    /// <summary>To a holder.</summary>
    /// <returns>The answer, or else the ETag that a write has not expected.</returns>
    [Alias("Run")]
    Task<(RecordAnswer? Answer, string? StoredETag)> RunAsync(GuestRequest request);

    /// <summary>To a guest: renew now. Completes once it has carried its activations to that hold.</summary>
    [Alias("Nudge")]
    Task NudgeAsync(GroupId group, string holder, long epoch);

    /// <summary>To a guest, before a recall. The request's patience ends the wait.</summary>
    /// <returns>The call that is in the way; null if there is none.</returns>
    [Alias("FindLull"), ResponseTimeout("01:00:00")]
    Task<Obstacle?> FindLullAsync(LullRequest request);
}

/// <summary>A <see cref="RecordRequest"/> of an activation in another silo. See also <see cref="HeldRecords.Resumes"/>.</summary>
[GenerateSerializer, Immutable, Alias("aa.GuestRequest")]
internal sealed record GuestRequest(
    [property: Id(0)] GroupId Group, [property: Id(1)] Booking From, [property: Id(2)] bool Resumes,
    [property: Id(3)] RecordRequest Request);

internal sealed class GuestService(
    GrainId id, Silo silo, ILoggerFactory loggers, ISiloContext engine, GuestDesk guests, GracefulStop stop,
    HolderLink holders, Lulls lulls)
    : GrainService(id, silo, loggers), IGuestService
{
    public Task<Grant?[]> RenewAsync(SiloAddress guest, Renewal[] renewals) => Task.FromResult(guests.Renew(guest, renewals));

    public async Task<(RecordAnswer? Answer, string? StoredETag)> RunAsync(GuestRequest request)
    {
        using var passing = stop.Pass();
        try
        {
            return (await guests.RunAsync(request), null);
        }
        catch (InconsistentStateException stale)
        {
            // Orleans deactivates the first that lets this escape, which has to be the grain with the stale state.
            return (null, stale.StoredEtag);
        }
        catch (ActiveActiveException error) when (error.InnerException is not null)
        {
            throw error.ForCallers();
        }
    }

    public Task NudgeAsync(GroupId group, string holder, long epoch) =>
        holders.OnNudgeAsync(new(group, engine.Site, holder, epoch));

    public Task<Obstacle?> FindLullAsync(LullRequest request) => lulls.FindAsGuestAsync(request);
}

/// <summary>Reaches a service in the silos of this site, by the names that the arbiter has.</summary>
internal sealed class SiloServices<TService>(IServiceProvider services, ISiloStatusOracle silos) : GrainServiceClient<TService>(services)
    where TService : class, IGrainService
{
    private readonly ConcurrentDictionary<string, (SiloAddress Address, TService Service)> _found = new(StringComparer.Ordinal);

    public SiloAddress Self => silos.SiloAddress;

    public TService At(SiloAddress silo) => GetGrainService(silo);

    /// <exception cref="OwnerUnreachableException">Orleans knows no such silo.</exception>
    public TService At(string name)
    {
        if (_found.TryGetValue(name, out var known) && !silos.IsDeadSilo(known.Address)) return known.Service;
        foreach (var gone in _found.Where(silo => silos.IsDeadSilo(silo.Value.Address))) _found.TryRemove(gone);
        var address = silos.GetApproximateSiloStatuses().Where(silo => silo.Value != SiloStatus.Dead).Select(silo => silo.Key)
            .Where(silo => silos.TryGetSiloName(silo, out var its) && its == name).MaxBy(silo => silo.Generation)
            ?? throw new OwnerUnreachableException($"silo {name} is no member of this site's cluster now.");
        return (_found[name] = (address, At(address))).Service;
    }
}
