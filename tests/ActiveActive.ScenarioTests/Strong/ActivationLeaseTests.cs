using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Strong;

/// <summary>The lease of one activation, whose life is shorter than that of its group's hold.</summary>
public sealed class ActivationLeaseTests
{
    /// <summary>The hold would keep it in memory.</summary>
    [Fact]
    public async Task Activation_HasEnded_LeavesTheRosterAndTheSublease()
    {
        await using var sites = await ScriptedSites.StartAsync();
        var (runtime, ended) = (sites.A.Services.GetRequiredService<StrongStateRuntime>(), Task.CompletedTask);
        await sites.A.Grains.Script<Owned>("x").ReadAsync(g => ended = g.GrainContext.Deactivated);
        Assert.Equal((false, false), AreEmpty());

        await sites.A.Grains.Script<Owned>("x").Grain.AsReference<Orleans.Core.Internal.IGrainManagementExtension>().DeactivateOnIdle();
        await ended.WaitAsync(LastResort.Limit);

        Assert.Equal((true, true), AreEmpty());

        (bool, bool) AreEmpty()
        {
            return runtime.Engine.Read(own => (own.Machine.RosterOf(new(0))!.IsEmpty, runtime.Placed[new(0)].Sublease.Machine.IsVacant));
        }
    }
}
