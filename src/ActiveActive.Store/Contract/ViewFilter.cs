using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Linq.Expressions;
using System.Text.Json.Nodes;

namespace ActiveActive.Store;

/// <summary>A condition on the JSON of a state. A path that leads nowhere leads to null.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public abstract record ViewFilter
{
    public sealed record Always(bool Holds) : ViewFilter;

    public sealed record Both(ViewFilter Left, ViewFilter Right) : ViewFilter;

    public sealed record Either(ViewFilter Left, ViewFilter Right) : ViewFilter;

    public sealed record Not(ViewFilter Inner) : ViewFilter;

    public sealed record Equal(string[] Path, JsonValue? Value) : ViewFilter;

    /// <summary>One of the four orderings, which holds only between two numbers or two times.</summary>
    public sealed record Ordered(string[] Path, ExpressionType Order, JsonValue Value) : ViewFilter;

    public sealed record HasKey(string[] Path, string Key) : ViewFilter;

    /// <summary>An item of an array meets a condition, whose paths begin at that item.</summary>
    public sealed record Any(string[] Path, ViewFilter Item) : ViewFilter;
}
