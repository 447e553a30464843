using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>
/// Orleans drops the one-way calls that wait for a grain which fails to activate. So after a refusal that will pass, they go to one relay
/// instead, which keeps them, tells the other callers, and ends. One for each grain class that has a one-way method. Thread-safe.
/// </summary>
internal sealed class FailedActivations(TimeProvider time)
{
    /// <summary>The calls may go to another silo.</summary>
    private static readonly TimeSpan KeptFor = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<GrainId, ActiveActiveException> _refusals = [];

    /// <returns>Null if the class needs none.</returns>
    public static FailedActivations? For(Type grainClass, TimeProvider time) =>
        grainClass.GetInterfaces().Where(own => own.IsAssignableTo(typeof(IAddressable))).SelectMany(own => own.GetMethods())
            .Any(method => method.ReturnType == typeof(void) || method.IsDefined(typeof(Orleans.Concurrency.OneWayAttribute), true))
            ? new(time)
            : null;

    /// <summary>The answer to a call, if it has reached such a relay. That ends after the calls that it has by now.</summary>
    public static ActiveActiveException? RefusalOf(StrongActivation relay)
    {
        if (relay.Refusal is not { } refusal) return null;
        relay.Relay!.Meet(ActivationFate.Ends);
        return refusal;
    }

    public void Add(GrainId grain, ActiveActiveException refusal)
    {
        _refusals[grain] = refusal;
        ForgetAsync().Ignore();

        async Task ForgetAsync()
        {
            await Task.Delay(KeptFor, time).ConfigureAwait(false);
            _refusals.TryRemove(KeyValuePair.Create(grain, refusal));
        }
    }

    public ActiveActiveException? Take(GrainId grain) => _refusals.TryRemove(grain, out var refusal) ? refusal : null;
}
