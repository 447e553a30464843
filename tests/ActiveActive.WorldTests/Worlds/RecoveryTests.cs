using ActiveActive.LocalWorld.Demo.Steps;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Worlds;

/// <summary>
/// A silo is cut off under load by connection resets instead of silence. No call fails, every acknowledged write exists exactly once (S5
/// within one site), and the silo is replaced. The demo covers killed and paused silos and sites; CI runs it on these servers.
/// </summary>
[Collection(ServicesWorldTests.Name)]
public sealed class RecoveryTests(ServicesWorld world) : WorldTests(world)
{
    [Fact]
    public Task Silo_IsCutOffByResets_IsEvictedAloneAndReplaced() =>
        World.TourAsync(new SiloFaultStep { Title = "refuse a-3", Expectation = "", ByHand = [], Kind = FaultKinds.Refuse, Silo = "a-3" });
}
