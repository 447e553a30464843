namespace ActiveActive.Tests.Merging.Judge;

/// <summary>Holds what the product read against the model, order aside, and notes in each node which entry of the model it is.</summary>
internal sealed class Content(Received received, OpenResults open)
{
    /// <summary>The first difference, or null.</summary>
    public string? Differs(Shape shape, Node read) => Differs("", shape, read, shape.New());

    private static string? Expect(string path, Node read, IEnumerable<string> allowed) =>
        allowed.Contains(read.ToString()) ? null : $"'{path}' is {read}, expected {string.Join(" or ", allowed)}";

    private string? Differs(string path, Shape shape, Node read, Node initial)
    {
        read.Style = "";
        if (open.Covers(path)) return null;
        var effect = received.At(path).FirstOrDefault(e => e.Act is Act.Put or Act.Make or Act.Begin or Act.Reset)
            ?? received.At(path).FirstOrDefault(e => e.Act is Act.Remove or Act.Lack && path.Length > 0);
        read.Style = effect?.Style;
        switch (effect?.Act)
        {
            case null:
                return Expect(path, read, [shape.Complete(initial).ToString()]);
            case Act.Put:
                return Expect(path, read, received.Values(path));
            case Act.Begin or Act.Reset:
                read.Sums = received.Sums(path);
                return Expect(path, read, read.Sums.Select(sum => Node.Of(Math.Clamp(sum, shape.Least, shape.Most)).Value));
            case Act.Remove or Act.Lack:
                return Expect(path, read, [Node.Null]);
        }

        if (read.Parts is null) return $"'{path}' is null, expected a value";
        if (shape.Item is null)
            return shape.Members.Select((m, i) => Differs($"{path}/{m.Name}", m.Shape, read.Parts[i], m.Initial))
                .FirstOrDefault(difference => difference is not null);
        var entries = received.Entries(path).ToList();
        var message = $"'{path}' is {read}, expected the entries {string.Join(' ', entries)}";
        if (entries.Count != read.Parts.Count) return message;
        var reasons = new List<string>();
        return Pair(path, shape.Item, read.Parts, entries, reasons) ? null : $"{message}: {string.Join("; ", reasons.TakeLast(3))}";
    }

    // Entries of a list have no name that both sides know, so every pairing is tried.
    private bool Pair(string path, Shape item, List<Node> read, List<string> entries, List<string> reasons)
    {
        if (entries.Count == 0) return true;
        var next = read[^entries.Count];
        foreach (var entry in entries)
        {
            next.Id = entry[(path.Length + 1)..];
            if (next.Name.Length > 0 && next.Id != $"@{next.Name}") continue;
            if (Differs(entry, item, next, new()) is { } reason) reasons.Add(reason);
            else if (Pair(path, item, read, entries.FindAll(e => e != entry), reasons)) return true;
        }

        return false;
    }
}
