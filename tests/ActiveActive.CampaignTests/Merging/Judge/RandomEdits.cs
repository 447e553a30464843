namespace ActiveActive.Tests.Merging.Judge;

/// <summary>Does to a value what a grain might do: in place, or by assigning new objects.</summary>
/// <param name="random">Decides everything.</param>
/// <param name="habit">What is done to a collection every other time, so that sites do the same at once.</param>
internal sealed class RandomEdits(Random random, Rearrangement? habit = null)
{
    private static readonly Rearrangement[] Usual =
    [
        .. Enumerable.Repeat(Rearrangement.Insert, 5), .. Enumerable.Repeat(Rearrangement.Change, 5),
        .. Enumerable.Repeat(Rearrangement.Remove, 3), .. Enumerable.Repeat(Rearrangement.Move, 3),
        Rearrangement.Replace, Rearrangement.Replace, Rearrangement.Empty
    ];

    /// <summary>A value that is valid in every release: no two entries of a list have the same id.</summary>
    public Node Fresh(Shape shape)
    {
        if (shape.Form == Form.Text) return new() { Value = $"v{random.Next(1000)}" };
        if (shape.Form == Form.Number) return Node.Of(shape.Most == byte.MaxValue ? random.Next(4) * 80 : random.Next(10));
        var node = shape.New();
        foreach (var (i, member) in shape.Members.Index())
            if (!member.IsLabel && random.Next(2) == 0) node.Parts![i] = Fresh(member.Shape).Named(member.Name);
        for (var count = shape.Item is null ? 0 : random.Next(5); count > 0; count--)
            Insert(shape, node, node.Parts!.Count, inEveryRelease: true);
        return node;
    }

    public Node Edit(Shape shape, Node node, bool mayBeNull = false) => Changed(shape, node, mayBeNull).Named(node.Name);

    /// <summary>Adds to some keyed list an entry that must be refused. False if there is no such list.</summary>
    public bool Spoil(Shape shape, Node node)
    {
        if (node.Parts is not { Count: > 0 } parts || shape.OneValue) return false;
        if (shape.Item is not { Keys: > 0 }) return parts.Index().Any(p => Spoil(shape.Item ?? shape.Members[p.Index].Shape, p.Item));
        var twin = parts[random.Next(parts.Count)].Copy(sameObjects: false);
        if (random.Next(3) == 0) twin.Parts![0] = new() { Name = "id" };
        parts.Add(twin);
        node.Source = null;
        return true;
    }

    private Node Changed(Shape shape, Node node, bool mayBeNull)
    {
        if (shape.Form == Form.Number) return Counted(shape, node.Amount);
        if (shape.Form == Form.Text) return mayBeNull && random.Next(8) == 0 ? new() : Fresh(shape);
        if (node.Parts is null) return Fresh(shape);
        var how = random.Next(24);
        if (how < 2 && mayBeNull) return new();
        if (how == 2) node = node.Copy(sameObjects: false);
        if (how == 3) node.Source = null;
        if (shape.Item is not null) return Rearranged(shape, node);
        var index = random.Next(shape.Members.Count(m => m.IsLabel), shape.Members.Count);
        node.Parts![index] = Edit(shape.Members[index].Shape, node.Parts[index], mayBeNull: true);
        return node;
    }

    private Node Counted(Shape shape, decimal now)
    {
        var step = random.Next(-4, 7) * (shape.Most == byte.MaxValue ? 23 : 1);
        return Node.Of(random.Next(6) == 0 ? 0 : Math.Clamp(now + step, shape.Least, shape.Most));
    }

    private Node Rearranged(Shape shape, Node node)
    {
        var (parts, count) = (node.Parts!, node.Parts!.Count);
        // The first is chosen often, so that sites meet on one entry.
        var at = random.Next(3) == 0 ? 0 : random.Next(Math.Max(count, 1));
        var entry = parts.ElementAtOrDefault(at);
        var what = habit is { } often && random.Next(2) == 0 ? often : Usual[random.Next(Usual.Length)];
        switch (entry is null ? Rearrangement.Insert : what)
        {
            case Rearrangement.Insert when count < 6:
                at = random.Next(3) switch { 0 => random.Next(count + 1), 1 => random.Next(2) * count, _ => count };
                for (var more = random.Next(1, 3); more > 0; more--) Insert(shape, node, at, inEveryRelease: false);
                break;
            case Rearrangement.Remove:
                parts.RemoveAt(at);
                break;
            case Rearrangement.Move:
                parts.RemoveAt(at);
                parts.Insert(Math.Max(random.Next(count), random.Next(count)), entry!);
                if (random.Next(2) == 0) node.Source = null;
                break;
            case Rearrangement.Empty when random.Next(2) == 0:
                parts.Clear();
                break;
            case Rearrangement.Replace:
                parts.RemoveAt(at);
                Insert(shape, node, at, inEveryRelease: false);
                break;
            case Rearrangement.Change when shape.Form != Form.Set:
                parts[at] = Edit(shape.Item!, entry!, mayBeNull: shape is { Form: Form.Dictionary, Item.Form: Form.Text });
                break;
        }

        if (shape.Form == Form.Array && parts.Count != count) node.Source = null;
        return node;
    }

    private void Insert(Shape shape, Node node, int at, bool inEveryRelease)
    {
        var (item, parts) = (shape.Item!, node.Parts!);
        // Few names where a name identifies, so that sites add the same; elsewhere equal entries are rare, as they blind the model.
        var name = !shape.IsSequence || item.Keys > 0 || random.Next(6) == 0 ? $"k{random.Next(4)}" : $"n{random.Next(1000)}";
        var entry = shape.Form != Form.Dictionary && item.IsLeaf ? new() { Value = name } : Fresh(item);
        if (shape.Form == Form.Dictionary) entry.Name = name;
        else if (!item.IsLeaf)
            (entry.Parts![0], entry.Parts[1]) = (new() { Name = "id", Value = name }, new() { Name = "sub", Value = $"s{random.Next(2)}" });
        var keys = inEveryRelease ? 1 : item.Keys;
        var isTaken = parts.Exists(p => shape.Form == Form.Dictionary ? p.Name == name
            : item.IsLeaf ? p.Value == name && (shape.Form == Form.Set || inEveryRelease)
            : keys > 0 && p.Key(keys) == entry.Key(keys));
        if (!isTaken) parts.Insert(at, entry);
    }
}

internal enum Rearrangement
{
    Insert,
    Remove,
    Move,
    Replace,
    Change,
    Empty,
}
