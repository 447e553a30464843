using System.Text;

namespace ActiveActive.Simulation.Judging;

/// <summary>A generated program: a statement and those nested in it. Without any one subtree it is still a legal program.</summary>
public sealed record Tree<T>(T Value, IReadOnlyList<Tree<T>> Children) where T : notnull
{
    /// <summary>The name of the root. Its descendants are named by their positions: <c>p.2.0</c>.</summary>
    internal const string Root = "p";

    /// <summary>How many statements it has.</summary>
    public int Size { get; } = 1 + Children.Sum(child => child.Size);

    /// <summary>This statement and all below it, parents first.</summary>
    public IEnumerable<(string Name, Tree<T> Tree)> Walk(string name = Root) =>
        Children.SelectMany((child, i) => child.Walk($"{name}.{i}")).Prepend((name, this));

    /// <summary>The program without one subtree.</summary>
    /// <param name="position">The subtree's position in <see cref="Walk"/>: 1 to <see cref="Size"/> - 1.</param>
    public Tree<T> Without(int position)
    {
        var kept = new List<Tree<T>>();
        position--;
        foreach (var child in Children)
        {
            if (position != 0) kept.Add(position > 0 && position < child.Size ? child.Without(position) : child);
            position -= child.Size;
        }

        return new Tree<T>(Value, kept);
    }

    /// <summary>The program without about this share of its subtrees.</summary>
    internal Tree<T> Thinned(Random random, double share) =>
        new(Value, [.. Children.Where(_ => random.NextDouble() >= share).Select(child => child.Thinned(random, share))]);

    /// <summary>One statement a line, each after its name.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        var width = Walk().Max(line => line.Name.Length) + 2;
        foreach (var (name, tree) in Walk())
            text.Append(name.PadRight(width)).Append(' ', 2 * name.AsSpan().Count('.')).Append(tree.Value).Append('\n');
        return text.ToString();
    }
}
