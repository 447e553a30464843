using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Knows which states the application has turned from replicated into strong ones, or back: their data would seem gone.</summary>
internal interface IStateKinds
{
    /// <summary>Checks a state before it is used.</summary>
    /// <exception cref="StateUnreadableException">It was of the other kind.</exception>
    void Require(GrainId grain, string state);

    /// <summary>Checks a state before strong state stands in for its provider, and remembers one that its class does not declare.</summary>
    /// <exception cref="StateUnreadableException">It was replicated.</exception>
    Task RequireSharedAsync(GrainId grain, string state);
}
