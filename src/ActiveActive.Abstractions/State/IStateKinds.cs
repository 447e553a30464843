using Orleans.Runtime;

namespace ActiveActive;

/// <summary>Knows which states the application has turned from replicated into strong ones, or back: their data would seem gone.</summary>
internal interface IStateKinds
{
    /// <summary>Checks a state before it is used.</summary>
    /// <exception cref="StateUnreadableException">It was of the other kind.</exception>
    void Require(GrainId grain, string state);
}
