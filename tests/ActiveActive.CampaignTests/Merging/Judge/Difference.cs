namespace ActiveActive.Tests.Merging.Judge;

/// <summary>"A write is the difference between the object as it was read and as it is now."</summary>
internal sealed class Difference(Write write, OpenResults open, Mistake mistake)
{
    private string? _addedMember;

    public void Clear() => Note(Act.Remove, "");

    public void Import(Shape shape, Node former)
    {
        if (mistake == Mistake.ImportIsAssigned) Change(shape, shape.New(), former);
        else Store("", shape, former, new(null, WasRead: true));
    }

    /// <summary>The page does not describe the first format, so the model begins with what its writes left.</summary>
    public void Inherit(Shape shape, Node read) => Store("", shape, read, new("", WasRead: true, Baseline.FirstFormat));

    public void Change(Shape shape, Node before, Node after)
    {
        if (before.Style is null) Note(Act.Renew, "");
        StoreMissing("", shape, before);
        Change("", shape, before, after);
    }

    private static string Id(Shape collection, Node entry, string otherwise) =>
        collection.Form == Form.Dictionary ? $"@{entry.Name}"
        : collection.Form == Form.Set ? $"#{entry.Value}"
        : collection.Item!.Keys > 0 ? $"#{entry.Key(collection.Item.Keys)}"
        : $"#{otherwise}";

    private static bool HasTwins(Shape shape, List<Node> entries) =>
        entries.DistinctBy(e => Id(shape, e, e.Label)).Count() < entries.Count;

    private void Note(Act act, string path, Shape? shape = null, string text = "", decimal amount = 0, Baseline? baseline = null) =>
        write.Effects.Add(new(write, act, path)
        {
            Style = shape?.Style ?? "", Text = text, Amount = amount, Baseline = baseline, AddedMember = _addedMember,
            HasNumber = shape?.HasNumber == true
        });

    private void EachMember(string path, Shape shape, Action<string, Shape, int> visit)
    {
        var outer = _addedMember;
        foreach (var (i, member) in shape.Members.Index())
        {
            _addedMember = member.IsAdded ? outer ?? $"{path}/{member.Name}" : outer;
            visit($"{path}/{member.Name}", member.Shape, i);
        }

        _addedMember = outer;
    }

    // Rule 1: a write stores every member, initial values included.
    private void StoreMissing(string path, Shape shape, Node node)
    {
        if (open.Covers(path)) return;
        if (node.Style is null) Store(path, shape, node, new("", WasRead: true));
        else if (node.Parts is null || node.Style == Shape.Whole) return;
        else if (shape.Item is null) EachMember(path, shape, (at, member, i) =>
        {
            if (node.Parts[i].Style is null) StoreMember(at, shape.Members[i], node.Parts[i], new(path, WasRead: true));
            else StoreMissing(at, member, node.Parts[i]);
        });
        else node.Parts.ForEach(entry => StoreMissing($"{path}/{entry.Id}", shape.Item, entry));
    }

    // "A member that was null from the start is not stored."
    private void StoreMember(string path, Member member, Node node, Baseline baseline)
    {
        if (node.ToString() == Node.Null && member.Initial.ToString() == Node.Null) node.Style = member.Shape.Style;
        else Store(path, member.Shape, node, baseline);
    }

    private void Store(string path, Shape shape, Node node, Baseline baseline)
    {
        node.Style = shape.Style;
        var isSingle = shape.IsLeaf || shape.OneValue;
        var from = baseline.Kind + (isSingle ? "" : shape.Item is null ? $"{node.Parts is null}" : $"{node}");
        write.Touched.Add((path, shape.Style, from));
        if (shape.AddsUp)
        {
            node.Sums = [node.Amount];
            Note(Act.Begin, path, shape, amount: node.Amount, baseline: baseline);
        }
        else Note(isSingle ? Act.Put : node.Parts is null ? Act.Lack : Act.Make, path, shape, node.ToString(), baseline: baseline);

        if (isSingle || node.Parts is null) return;
        EachMember(path, shape, (at, _, i) => StoreMember(at, shape.Members[i], node.Parts[i], baseline));
        if (shape.Item is null) return;
        if (shape.Item.Keys > 0 && HasTwins(shape, node.Parts)) open.Add(path, Gap.EqualEntries);
        foreach (var (i, entry) in node.Parts.Index())
        {
            entry.Id = Id(shape, entry, $"i{i}");
            Note(Act.Enter, $"{path}/{entry.Id}", text: from, baseline: baseline);
            Store($"{path}/{entry.Id}", shape.Item, entry, baseline);
        }
    }

    private void Change(string path, Shape shape, Node before, Node after)
    {
        var isAssignedAnyway = mistake == Mistake.UnchangedValuesAreWritten && shape.Form == Form.Text;
        if (before.ToString() == after.ToString() && !isAssignedAnyway) return;
        write.Touched.Add((path, shape.Style, null));
        if (open.Covers(path)) return;
        if (before.Style != shape.Style)
        {
            if (open.Touches(path)) open.Add(path, Gap.TwoStyles);
            Note(Act.Convert, path);
            Store(path, shape, before, new(Effect.Parent(path), WasRead: true, $"after {before}"));
        }

        if (shape.AddsUp) Count(path, shape, before, after.Amount);
        else if (shape.Style == Shape.Whole) Note(Act.Put, path, shape, after.ToString());
        else if (after.Parts is null) Note(Act.Remove, path, shape);
        else if (before.Parts is null)
        {
            Note(Act.Renew, path);
            Make(path, shape, after);
        }
        else if (shape.Item is null) EachMember(path, shape, (at, member, i) => Change(at, member, before.Parts[i], after.Parts[i]));
        else ChangeEntries(path, shape, before, after);
    }

    private void Count(string path, Shape shape, Node before, decimal after)
    {
        var isReset = after == 0 && mistake == Mistake.ZeroResets;
        if (!isReset && before.Sums.Count > 1) open.Add(path, Gap.TwoBeginnings);
        if (isReset || before.Sums[0] != before.Amount) Note(Act.Reset, path, shape, amount: isReset ? 0 : before.Amount);
        if (!isReset) Note(Act.Add, path, shape, amount: after - before.Amount);
    }

    private void Make(string path, Shape shape, Node value)
    {
        write.Touched.Add((path, shape.Style, null));
        if (shape.Style == Shape.Whole) Note(Act.Put, path, shape, value.ToString());
        else
        {
            var (blank, baseline) = (shape.AddsUp ? Node.Of(0) : shape.New(), new Baseline(path, WasRead: false));
            (blank.Style, blank.Sums) = (shape.Style, [0]);
            Note(shape.AddsUp ? Act.Begin : Act.Make, path, shape, baseline: shape.AddsUp ? baseline : null);
            EachMember(path, shape, (at, _, i) => StoreMember(at, shape.Members[i], blank.Parts![i], baseline));
            Change(path, shape, blank, value);
        }
    }

    private void ChangeEntries(string path, Shape shape, Node before, Node after)
    {
        var (old, now) = (before.Parts!, after.Parts!);
        var isAppended = shape.Item!.Keys == 0 && now.Take(old.Count).Select(e => $"{e}").SequenceEqual(old.Select(e => $"{e}"));
        if (!isAppended && (HasTwins(shape, old) || HasTwins(shape, now))) open.Add(path, Gap.EqualEntries);
        var same = Identify(shape, before, after);
        foreach (var gone in old.Except(same)) Note(Act.Remove, $"{path}/{gone!.Id}");
        Reorder(path, old, [.. same.OfType<Node>()]);
        foreach (var (i, entry) in now.Index())
        {
            var at = $"{path}/{same[i]?.Id ?? Id(shape, entry, $"w{write.Index}.{i}")}";
            if (same[i] is { } was) Change(at, shape.Item, was, entry);
            else
            {
                Note(Act.Renew, at);
                Note(Act.Enter, at);
                Make(at, shape.Item, entry);
            }
        }
    }

    // Rule 6: for each entry that is there now, the one it was.
    private static Node?[] Identify(Shape shape, Node before, Node after)
    {
        var (old, now) = (before.Parts!, after.Parts!);
        if (!shape.IsSequence || shape.Item!.Keys > 0) return [.. now.Select(e => old.Find(o => Id(shape, o, "") == Id(shape, e, "")))];
        var same = now.Select(e => old.Find(o => o.Source is not null && o.Source == e.Source)).ToArray();
        if (shape.Form == Form.Array && after.Source is not null && after.Source == before.Source)
            foreach (var (i, entry) in old.Index()) same[i] ??= same.Contains(entry) ? null : entry;
        foreach (var (i, entry) in now.Index()) same[i] ??= old.Find(o => !same.Contains(o) && o.ToString() == entry.ToString());
        return same;
    }

    private void Reorder(string path, List<Node> old, List<Node> kept)
    {
        var swaps = (from a in kept.Index()
                     from b in kept.Skip(a.Index + 1)
                     where old.IndexOf(a.Item) > old.IndexOf(b)
                     select new[] { a.Item, b }).ToList();
        var involved = swaps.SelectMany(pair => pair).Distinct().ToList();
        if (involved.FindAll(entry => swaps.TrueForAll(pair => pair.Contains(entry))) is [var moved]) Note(Act.Move, $"{path}/{moved.Id}");
        else involved.ForEach(entry => Note(Act.Stir, $"{path}/{entry.Id}"));
    }
}
