namespace ActiveActive.Arbitration;

/// <summary>One grain's state within a hold: the committed value, remembered results, and operations in flight.</summary>
internal abstract class StrongCell(string name, HeldGroup held)
{
    public string Name { get; } = name;

    public HeldGroup Held { get; } = held;

    /// <summary>Facets that use it; guarded by the engine.</summary>
    public int Users { get; set; }

    /// <summary>Whether nothing is in flight.</summary>
    public abstract bool IsIdle { get; }
}
