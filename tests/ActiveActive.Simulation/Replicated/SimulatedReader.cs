namespace ActiveActive.Simulation.Replicated;

/// <summary>A read-only client that checks its results against its site's store history.</summary>
internal sealed class SimulatedReader(ReplicatedSimulation simulation, SiteId site)
{
    public void Next() => simulation.World.At(simulation.World.Between(5, 120), Read);

    private void Read()
    {
        if (simulation.World.IsCalm) return;
        var grain = $"g{simulation.World.Random.Next(simulation.Options.Grains)}";
        // Do not wait for this read: a paused silo answers late.
        Next();
        if (simulation.RouteTo(site, grain) is not { } silo) return;
        silo.Do(() =>
        {
            var began = simulation.World.Now;
            silo.Activate(grain).Read(state =>
            {
                if (state is null) return;
                ReplicatedInvariants.Shown(silo.Store, grain, state, began, silo.ToString());
                var isOld = !silo.Store.Had(grain, state.Context.IsEmpty ? default : state.Encode(), long.MaxValue);
                simulation.Reads = (simulation.Reads.All + 1, simulation.Reads.Old + (isOld ? 1 : 0));
            });
        });
    }
}
