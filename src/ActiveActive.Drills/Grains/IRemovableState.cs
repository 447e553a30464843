namespace ActiveActive.Drills.Grains;

/// <summary>A grain that drills write to. Several types have this interface, so get it by a <see cref="GrainId"/>.</summary>
[Alias("test.IRemovableState"), GrainInterfaceType(TrialTypes.Removable)]
internal interface IRemovableState : IGrainWithStringKey
{
    /// <summary>Deletes its state, as far as this site has seen it. Safe to repeat.</summary>
    /// <exception cref="ConflictException">Events that it has published are still on their way.</exception>
    [Alias("RemoveState")]
    Task RemoveState();
}

/// <summary>The names by which Orleans knows the grains that drills write to.</summary>
internal static class TrialTypes
{
    public const string Removable = "test.removable-state";
    public const string Register = "test.strong-register";
    public const string Publisher = "test.publisher";
    public const string Set = "test.replicated-set";
    public const string Counter = "test.replicated-counter";
}
