namespace ActiveActive.Arbitration;

/// <summary>Finds states that only their provider's name tells apart, which strong state would make one. Thread-safe.</summary>
internal sealed class ProviderClaims
{
    /// <summary>Code that uses two providers for one state does so close together, so older uses can be forgotten.</summary>
    private const int Remembered = 10_000;

    private readonly Lock _gate = new();
    private Dictionary<(GrainId, string), string> _recent = [];
    private Dictionary<(GrainId, string), string> _older = [];

    public static StateUnreadableException Refusal(GrainId grain, string state, string one, string other) => new(
        $"{grain} has a state '{state}' in both '{one}' and '{other}', and strong state would make them one. "
        + "Give one of them another name, or list its provider in Sharing:KeepProviders.");

    /// <exception cref="StateUnreadableException">This silo has lately used the state through another provider.</exception>
    public void Claim(GrainId grain, string state, string provider)
    {
        lock (_gate)
        {
            var first = _recent.GetValueOrDefault((grain, state)) ?? _older.GetValueOrDefault((grain, state)) ?? provider;
            _recent[(grain, state)] = first;
            if (_recent.Count >= Remembered) (_older, _recent) = (_recent, []);
            if (first != provider) throw Refusal(grain, state, first, provider);
        }
    }
}
