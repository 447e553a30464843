using System.Threading.Channels;
using Orleans.Runtime;

namespace ActiveActive.Tests.Traffic;

/// <summary>Holds the probes that reach a cluster, and nothing else, until the test answers them.</summary>
public sealed class ProbeGate : IIncomingGrainCallFilter, IDisposable
{
    private readonly Channel<TaskCompletionSource> _held = Channel.CreateUnbounded<TaskCompletionSource>();
    private TaskCompletionSource? _closed;

    /// <summary>Holds what comes from now on.</summary>
    public void Close() => Volatile.Write(ref _closed, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    /// <summary>The next probe that is held; completing it answers it.</summary>
    public Task<TaskCompletionSource> NextAsync() => _held.Reader.ReadAsync().AsTask();

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        if (Volatile.Read(ref _closed) is { } closed && context.InterfaceMethod.DeclaringType == typeof(IAsyncEnumerableGrainExtension))
        {
            var probe = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _held.Writer.TryWrite(probe);
            await Task.WhenAny(probe.Task, closed.Task);
        }

        await context.Invoke();
    }

    /// <summary>Answers all, for neither client nor silo stops before that.</summary>
    public void Dispose() => Interlocked.Exchange(ref _closed, null)?.TrySetResult();
}
