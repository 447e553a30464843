using System.Diagnostics;

namespace ActiveActive;

/// <summary>Spans for the waits in a grain call: on the stores and, for strong state, on the other site.</summary>
internal static class StateTraces
{
    private static readonly ActivitySource Source = new("ActiveActive.State");

    /// <summary>Spans a state change until it is acknowledged; null, at no cost, if there is no listener.</summary>
    /// <param name="name">What is waited for.</param>
    /// <param name="grain">The grain.</param>
    /// <param name="state">Name of the state.</param>
    public static Activity? Begin<TGrain>(string name, TGrain grain, string state) where TGrain : struct
    {
        if (!Source.HasListeners() || Source.StartActivity(name) is not { } span) return null;
        return span.SetTag("grain", grain.ToString()).SetTag("state", state);
    }
}
