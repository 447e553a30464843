using ActiveActive.Replication;
using ActiveActive.Tests.Habits;

namespace ActiveActive.Tests.Silo;

/// <summary>The launcher and <c>deploy</c> set <c>Replication:Enabled=false</c> for an application without replicated state.</summary>
public sealed class WithoutReplicationTests
{
    [Fact]
    public async Task Sites_WithoutReplication_ServeStrongStateAndRefuseReplicatedStateWithTheRemedy()
    {
        await using var sites = await ScriptedSites.StartSharedAsync(configure: null, ("Replication:Enabled", "false"));
        var key = ScriptedSites.NewKey();

        // Orleans wraps whatever fails a grain's construction.
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(
            () => sites.B.Grains.Script<Habits.Merging>(key).DoAsync(_ => Task.CompletedTask));
        await sites.HandOverAsync();

        var refusal = Assert.IsType<StateNotKeptException>(failure.InnerException);
        Assert.Contains("Replication:Enabled", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(sites.B, await sites.OwnerAsync());
        Assert.Null(sites.A.Services.GetService<ReplicationRuntime>());
        Assert.Null(sites.A.Services.GetService<StoreConnection>());
    }
}
