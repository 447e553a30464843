namespace ActiveActive.Tests.Merging.Judge;

/// <summary>
/// Rule 6, as constraints. A place is an entry together with the write that put it there. Two places have the same order wherever and
/// whenever they are read, which covers entries that nobody moved as well as the later of two moves.
/// </summary>
internal sealed class OrderRules(OpenResults open, Mistake mistake)
{
    private readonly HashSet<(string, string)> _before = [];
    private readonly Dictionary<(Write Write, string Path), List<string>> _written = [];
    private readonly Dictionary<string, Write> _inserts = [];

    /// <summary>Checks a value that <see cref="Content"/> has accepted; with a write, it is what that write left.</summary>
    public void Observe(Received received, string path, Shape shape, Node node, Write? write)
    {
        if (open.Covers(path) || node.Style is null or Shape.Whole || node.Parts is not { } parts) return;
        foreach (var (i, part) in parts.Index())
            Observe(received, $"{path}/{(shape.Item is null ? part.Name : part.Id)}", shape.Item ?? shape.Members[i].Shape, part, write);
        if (shape.Item is null) return;
        var places = parts.Where(e => parts.Count(other => other.Label == e.Label) == 1)
            .Select(e => PlaceOf(received, $"{path}/{e.Id}", e.Label)).ToList();
        if (write is not null) _written[(write, path)] = places.ConvertAll(p => p.Name);
        foreach (var place in places.Where(p => p.InsertedBy is not null)) _inserts[place.Name] = place.InsertedBy!;
        foreach (var (i, first) in places.Index())
            foreach (var (distance, second) in places.Skip(i + 1).Index())
            {
                if (_before.Contains((second.Name, first.Name)))
                    throw new DisagreementException("order", $"'{path}' is {node}, but {second.Label} was before {first.Label}");
                _before.Add((first.Name, second.Name));
                if (places.GetRange(i + 1, distance).Find(between => Splits(path, first, between, second)) is { } split)
                    throw new DisagreementException("together", $"'{path}' is {node}: {split.Label} is amid another site's inserts");
            }
    }

    private Place PlaceOf(Received received, string entry, string label)
    {
        var all = received.At(entry).Where(e => e.Act is Act.Enter or Act.Move or Act.Stir).ToList();
        var left = all.FindAll(e => !all.Exists(move => move.Act == Act.Move && (move.Saw(e) || !e.IsAssigned)));
        if (left.TrueForAll(e => e.Act == Act.Move))
            left = [left.OrderBy(e => e.Write.Time).ElementAt(mistake == Mistake.EarlierMoveWins ? 0 : ^1)];
        var names = left.Select(e => e.IsAssigned ? e.Name : e.Text).Distinct().Order(StringComparer.Ordinal);
        return new($"{entry} {string.Join(' ', names)}", label, left is [{ Act: Act.Enter, IsAssigned: true } only] ? only.Write : null);
    }

    // "Entries that two sites insert at one place stay together, site by site."
    private bool Splits(string path, Place first, Place between, Place second)
    {
        if (first.InsertedBy is not { } one || second.InsertedBy is not { } two || between.InsertedBy is not { } other) return false;
        if (one.Site != two.Site || !other.IsBeside(one) || !other.IsBeside(two)) return false;
        var (early, late) = one.Saw(two) ? (two, one) : (one, two);
        if (!_written.TryGetValue((late, path), out var later)) return false;
        // Another site's entry that not all three writes knew of may have made two places of one, even if it is gone again.
        var foreign = _written.Keys.Where(w => w.Path == path && w.Write.Site != one.Site && late.Saw(w.Write));
        if (foreign.Any(w => !early.Saw(w.Write) || !other.Saw(w.Write))) return false;
        var at = later.IndexOf(first.Name);
        return at >= 0 && later.IndexOf(second.Name) == at + 1 && AtOnePlace(path, first, between) && AtOnePlace(path, second, between);
    }

    private bool AtOnePlace(string path, Place one, Place other)
    {
        if (!_written.TryGetValue((one.InsertedBy!, path), out var mine)) return false;
        if (!_written.TryGetValue((other.InsertedBy!, path), out var theirs)) return false;
        return mine.Contains(one.Name) && theirs.Contains(other.Name)
            && Around(mine, one, other.InsertedBy!) == Around(theirs, other, one.InsertedBy!);

        // Its nearest neighbours, apart from the inserts that the other write knew nothing of.
        (string?, string?) Around(List<string> order, Place place, Write beside)
        {
            var known = order.FindAll(name => name == place.Name || !_inserts.TryGetValue(name, out var by) || beside.Saw(by));
            var at = known.IndexOf(place.Name);
            return (known.ElementAtOrDefault(at - 1), known.ElementAtOrDefault(at + 1));
        }
    }

    private sealed record Place(string Name, string Label, Write? InsertedBy);
}
