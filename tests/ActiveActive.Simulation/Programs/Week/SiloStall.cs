using ActiveActive.Silo;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Simulation.Programs;

/// <summary>Holds up a silo's connections to the others. One silo of a process cannot be paused as a whole.</summary>
internal static class SiloStall
{
    public static void Begin(IServiceProvider silo, Chore stall) =>
        silo.GetRequiredService<ConnectionGate>().Set(ConnectionFault.Stall, TimeSpan.FromSeconds(stall.Pieces));
}
