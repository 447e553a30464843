using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>Lets a silo's host hold calls that are made while the silo starts. Thread-safe.</summary>
internal sealed class StartGate
{
    private volatile Func<GrainReference, IInvokable, Task?>? _hold;

    /// <param name="hold">Gives what a call has to wait for; null if nothing.</param>
    public void Close(Func<GrainReference, IInvokable, Task?> hold) => _hold = hold;

    public void Open() => _hold = null;

    /// <returns>Null if the call may leave now.</returns>
    public Task? WaitOf(GrainReference reference, IInvokable request) => _hold?.Invoke(reference, request);
}
