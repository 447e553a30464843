using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Orleans.Providers;

namespace ActiveActive.Silo.Streams;

/// <summary>Answers in place of a queue of Orleans' memory streams, once the shared stream has a client's events.</summary>
/// <remarks>A proxy, because Orleans would take a class with that interface for a second kind of queue.</remarks>
[SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
internal class SharedMemoryQueue : DispatchProxy
{
    private (string Provider, StreamPublishers Publishers) _to;

    public static object Of(string provider, IServiceProvider services)
    {
        var queue = (SharedMemoryQueue)Create<IMemoryStreamQueueGrain, SharedMemoryQueue>();
        queue._to = (provider, services.GetRequiredService<StreamPublishers>());
        return queue;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => args is [MemoryMessageData message, ..]
        ? _to.Publishers.PublishAsync(new(_to.Provider, message.StreamId), new(SharedProvider.Admit(_to.Provider, message.Payload)))
        : throw new NotSupportedException($"the provider '{_to.Provider}' is shared here: give all silos the same section Sharing.");
}
