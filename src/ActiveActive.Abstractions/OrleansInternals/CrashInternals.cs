using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.OrleansMembers;

namespace ActiveActive;

/// <summary>What lets a silo vote against a crashed one before Orleans' probes fail. One of the <see cref="OptionalHooks"/>.</summary>
internal static class CrashInternals
{
    public delegate Task<bool> VoteAgainst(SiloAddress silo, SiloAddress? witness, CancellationToken cancellationToken);

    private static MethodInfo SinceLastMessage =>
        Method(TypeOf("Core", "Runtime.Messaging.ConnectionManager"), "GetElapsedSinceLastMessageReceived", 1);

    private static MethodInfo Suspect => Method(TypeOf("Runtime", "Runtime.MembershipService.IMembershipManager"), "TrySuspectSilo", 3);

    /// <summary>How long the open connections to another silo have been silent; null if none of them has ever had a message.</summary>
    public static Func<SiloAddress, TimeSpan?> SilenceOfPeers(IServiceProvider silo) =>
        SinceLastMessage.CreateDelegate<Func<SiloAddress, TimeSpan?>>(silo.GetRequiredService(SinceLastMessage.DeclaringType!));

    /// <summary>Casts one vote against a silo, as missed probes do. The public <c>TryKill</c> would need no second one.</summary>
    public static VoteAgainst VotesOf(IServiceProvider silo) =>
        Suspect.CreateDelegate<VoteAgainst>(silo.GetRequiredService(Suspect.DeclaringType!));
}
