using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;

namespace ActiveActive.Tests.Placement;

/// <summary>S35: a guest outlives its holder, and its write in flight learns its outcome from the next one.</summary>
public sealed class CrashedHolderTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Write_OfAGuestWhoseHolderDies_TakesEffectOnce(bool isLogged)
    {
        var arrived = new Signal();
        var dead = new Signal();
        await using var sites = await GuestSites.StartAsync(silo => silo.AddOutgoingFault(async sent =>
        {
            var isLost = !arrived.Task.IsCompleted && sent.Grain is IGuestService
                && sent.Request.GetArgument(0) is GuestRequest { Request.Verb: RecordVerb.Write };
            if (isLogged || !isLost) await sent.Invoke();
            if (!isLost) return;
            arrived.SetResult();
            await dead.WaitAsync();
            throw new TimeoutException();
        }));
        var script = sites.Get<IGrainFactory>(sites.Guest).Script<Declared>("guest");
        await sites.ActivateAsync(sites.Guest, script);

        // However long the kill takes, the entry must not be trimmed before it.
        var holder = sites.RuntimeOf(sites.Holder).Engine;
        holder.Options.TrimEvery = TimeSpan.FromMinutes(10);
        var call = script.AskAsync(async g => $"{await g.IncrementAsync()} {await g.IncrementAsync()}");
        await arrived.WaitAsync();

        await sites.Sites.A.KillSiloAsync(sites.Holder);
        dead.SetResult();
        await EndSessionAsync(sites.Sites.A.Memory.Arbiter, OwnershipKeys.Session(holder.Site, holder.Silo));

        Assert.Equal("1 2", await call);
        Assert.Equal("3", await script.AskAsync(async g =>
        {
            await g.Page.ReadStateAsync();
            return await g.IncrementAsync();
        }));
    }

    /// <summary>In place of waiting for a lease of minutes.</summary>
    private static Task<bool> EndSessionAsync(VolatileArbiter arbiter, string key) => Until.AnswerAsync(
        "the dead holder's session to end",
        async () =>
        {
            var end = OwnershipRepair.End((await arbiter.ReadAsync([key], CancellationToken.None)).Entries[0]);
            if (end is not null) await arbiter.CommitAsync(end, CancellationToken.None);
            return end is null;
        },
        hasEnded => hasEnded);
}
