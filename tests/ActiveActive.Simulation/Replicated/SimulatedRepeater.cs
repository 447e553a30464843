using ActiveActive.Protocol.Replication;

namespace ActiveActive.Simulation.Replicated;

/// <summary>
/// Sends bursts of operations that change nothing to every silo of a site at once, some of them earlier ones. Whatever it is answered, a
/// store must commit each only once.
/// </summary>
internal sealed class SimulatedRepeater(ReplicatedSimulation simulation, SiteId site)
{
    private int _sent;

    public void Next()
    {
        if (!simulation.World.IsCalm) simulation.World.At(simulation.World.Between(50, 400), Burst);
    }

    private void Burst()
    {
        var world = simulation.World;
        _sent += 4;
        foreach (var silo in simulation.SilosOf(site))
        {
            for (var left = world.Random.Next(1, 7); left > 0; left--)
            {
                var operation = (UInt128)(uint)(_sent - world.Random.Next(world.Chance(0.8) ? 4 : _sent));
                silo.Later(world.Between(0, 4), () => silo.Activate("g0").Enqueue(new Call(operation)));
            }
        }

        Next();
    }

    private sealed class Call(UInt128 operation) : LocalChange<Basket>((_, _) => Basket.Empty, operation)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error)
        {
        }
    }
}
