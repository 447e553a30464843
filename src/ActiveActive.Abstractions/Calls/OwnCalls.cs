using System.Collections.Concurrent;
using Orleans.Serialization.Invocation;

namespace ActiveActive;

/// <summary>Tells the platform's calls and call filters from the application's, which see none that a silo makes (S31).</summary>
internal static class OwnCalls
{
    private static readonly string[] Libraries =
    [
        "ActiveActive.Abstractions", "ActiveActive.Arbitration", "ActiveActive.EventHubs", "ActiveActive.Operations",
        "ActiveActive.Orleans",
        "ActiveActive.Replication", "ActiveActive.Traffic", "ActiveActive.Transactions", Packages.Drills,
    ];

    private static readonly ConcurrentDictionary<Type, bool> AreOwn = new();

    public static bool IsOurs(Type type) => Libraries.Contains(type.Assembly.GetName().Name);

    /// <summary>Two of our interfaces are for the application's grains to implement.</summary>
    public static bool Includes(IInvokable request) => request is IRequest && AreOwn.GetOrAdd(
        request.GetInterfaceType(),
        static type => IsOurs(type) && type != typeof(IStrongRemindable) && type.Name != typeof(IOutboxSubscriber<>).Name);

    public static bool AreSeenBy(object filter) => filter is ISeesOwnCalls || IsOurs(filter.GetType());
}

/// <summary>A call filter of another assembly that sees our own calls too, to put faults into them.</summary>
internal interface ISeesOwnCalls;
