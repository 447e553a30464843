namespace ActiveActive;

/// <summary>
/// Lets a far site answer this grain's <c>[ReadOnly]</c> methods from its own copy of strong state, if the caller allows that much
/// staleness. Without it, such reads go to the owner.
/// </summary>
/// <remarks>
/// Each such read runs on a new instance of the class, without <c>OnActivateAsync</c>. So these methods must answer from the grain's
/// <see cref="IStrongState{T}"/> parameters, its key and its services alone, and its constructor must do nothing but keep them.
/// </remarks>
[AttributeUsage(AttributeTargets.Class, Inherited = false)]
public sealed class FarReadsAttribute : Attribute
{
    /// <summary>Marks such classes in the manifest of the far site's cluster.</summary>
    internal const string GrainProperty = "aa.far-reads";

    /// <summary>Request context key of the staleness that a call allows.</summary>
    internal const string Bound = "aa.strong.max-staleness";
}
