using ActiveActive.Arbitration;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.FarSites;

/// <summary>S23: only one of the two arbiters decides, and a city that starts finds out which.</summary>
public sealed class AuthorityTests
{
    private const string Key = "ownership/anything";
    private static readonly Authority Promoted = new(2, AuthorityState.Far) { Site = "c" };

    private readonly VolatileArbiter _city = new();
    private readonly VolatileArbiter _far = new();
    private readonly TestClock _clock = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_StartsWhileTheFarArbiterIsAway_WaitsUntilASiloOfTheCityIsSeenToRun()
    {
        _far.OnCall = _ => ArbiterFault.Refuse;
        var arbiter = Open();

        var alone = await LookAsync(arbiter, renewing: null);
        var besideTheFarSite = await LookAsync(arbiter, renewing: "c");
        var besideTheCity = await LookAsync(arbiter, renewing: "b");

        Assert.Contains("FarSite:StartsAlone", alone.Reason);
        Assert.False(besideTheFarSite.IsAvailable);
        Assert.True(besideTheCity.IsAvailable);
    }

    [Fact]
    public async Task Silo_IsToldToStartAlone_UsesTheCitysArbiterUnlessThatKnowsOfAPromotion()
    {
        _far.OnCall = _ => ArbiterFault.Refuse;

        var before = await LookAsync(Open(startsAlone: true), renewing: null);
        await FarRecords.TryCopyToAsync(_city, Promoted);
        var after = await LookAsync(Open(startsAlone: true), renewing: null);

        Assert.Equal((true, false), (before.IsAvailable, after.IsAvailable));
    }

    [Fact]
    public async Task Transaction_ReadBeforeAPromotion_CannotApplyAfterIt()
    {
        var arbiter = Open();
        await PutAsync(_city, Key, [1]);
        await PutAsync(_far, Key, [2]);
        var old = (await LookAsync(arbiter, renewing: null)).Entries[0];
        await PutAsync(_far, OwnershipKeys.Authority, Promoted.Encode());

        var now = (await LookAsync(arbiter, renewing: null)).Entries[0];
        var late = await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(Key, old.Revision, new byte[] { 3 }), Stop);
        var fresh = await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(Key, now.Revision, new byte[] { 4 }), Stop);

        Assert.Equal((1, 2), (old.Value.Span[0], now.Value.Span[0]));
        Assert.True(now.Revision.Value > old.Revision.Value);
        Assert.Equal((ArbiterCommitStatus.Conflict, ArbiterCommitStatus.Committed), (late.Status, fresh.Status));
    }

    /// <summary>By then the far arbiter has a copy of the city's groups, in which a silo would find some without a holder.</summary>
    [Fact]
    public async Task Listing_CityHasReturnedSinceTheSiloLastLooked_IsNotTakenFromTheFarArbiter()
    {
        var arbiter = Open();
        await PutAsync(_city, Key, [1]);
        await PutAsync(_far, OwnershipKeys.Authority, Promoted.Encode());
        var promoted = await arbiter.ListAsync(OwnershipKeys.Root, Stop);
        await PutAsync(_far, OwnershipKeys.Authority, Promoted.Next(AuthorityState.Returning).Next(AuthorityState.City).Encode());

        var beforeTheLook = await arbiter.ListAsync(OwnershipKeys.Root, Stop);
        var afterTheLook = await LookAsync(arbiter, renewing: null);

        Assert.Equal((true, false), (promoted.IsAvailable, beforeTheLook.IsAvailable));
        Assert.Equal(1, afterTheLook.Entries[0].Value.Span[0]);
    }

    /// <summary>The return may have copied the records before the change. A caller that is in doubt reads it again.</summary>
    [Fact]
    public async Task Change_ReturnHasBegunSinceTheSiloLastLooked_IsNotAcknowledged()
    {
        var arbiter = Open();
        await PutAsync(_far, OwnershipKeys.Authority, Promoted.Encode());
        var early = await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(Key, default, new byte[] { 1 }), Stop);
        await PutAsync(_far, OwnershipKeys.Authority, Promoted.Next(AuthorityState.Returning).Encode());

        var late = await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(Key, early.Revision, new byte[] { 2 }), Stop);
        var again = await arbiter.ReadAsync([Key], Stop);

        Assert.Equal((ArbiterCommitStatus.Committed, ArbiterCommitStatus.Unknown), (early.Status, late.Status));
        Assert.False(again.IsAvailable);
    }

    [Fact]
    public void Choice_FarArbiterHasForgottenThePromotion_NeverGoesBack()
    {
        Assert.Same(Promoted, Authority.Choose(Promoted, atFar: Authority.Initial, atCity: null, cityRuns: false));
        Assert.Same(Promoted, Authority.Choose(known: null, atFar: Authority.Initial, atCity: Promoted, cityRuns: true));
    }

    [Fact]
    public async Task OperatorCommand_AtTheCitysArbiterAfterAPromotion_IsRefused()
    {
        await FarRecords.TryCopyToAsync(_city, Promoted);
        using var arbiter = new DecidingArbiter(new(_city, TimeSpan.Zero, _clock));

        var refusal = await Assert.ThrowsAsync<ConflictException>(() => arbiter.ListAsync(OwnershipKeys.Root, Stop));

        Assert.Contains("site c was promoted", refusal.Message);
    }

    private static async Task PutAsync(VolatileArbiter arbiter, string key, byte[] value) =>
        await arbiter.CommitAsync(
            ArbiterTransaction.Empty.Put(key, (await arbiter.ReadAsync([key], Stop)).Entries[0].Revision, value), Stop);

    private SwitchingArbiter Open(bool startsAlone = false) =>
        new(new(_city, _far), SiteId.Parse("c"), new(), startsAlone, _clock, NullLogger.Instance);

    /// <summary>Reads after three looks at the arbiters, between which a site's silo renews its session.</summary>
    private async Task<ArbiterRead> LookAsync(SwitchingArbiter arbiter, string? renewing)
    {
        for (var look = 1; ; look++)
        {
            if (renewing is not null)
                await PutAsync(_city, OwnershipKeys.Session(SiteId.Parse(renewing), "1"),
                    OwnershipRecords.Encode(new SessionRecord("n", look, false)));
            // As if it had been frozen, so that it waits for the look.
            _clock.Advance(TimeSpan.FromMinutes(1));
            var read = await arbiter.ReadAsync([Key], Stop);
            if (look == 3) return read;
        }
    }
}
