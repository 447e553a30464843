namespace ActiveActive.Tests.Merging.Judge;

/// <summary>Makes up a state class and its later releases. They are small, so that two sites often meet on one path.</summary>
internal sealed class RandomClasses(Random random)
{
    private static readonly Type[] Numbers = [typeof(int), typeof(int), typeof(uint), typeof(byte), typeof(decimal)];

    private readonly RandomEdits _values = new(random);

    public IReadOnlyList<Shape> Releases()
    {
        // A state that is a dictionary of sums has its attribute on the grain's parameter, and there is no grain here.
        if (random.Next(12) == 0 && Collection(random.Next(2) == 0 ? Form.Dictionary : Form.List, 2) is { HasSums: false } collection)
            return [collection];
        List<Shape> releases = [Class(2, isEntry: false)];
        while (releases[0].ToString().Length > 350) releases[0] = Class(2, isEntry: false);
        // Attributes and members never both change: the page does not say how older code finds what it does not know in a whole value.
        var (count, attributes) = (random.Next(5) < 3 ? 0 : random.Next(1, 3), random.Next(2) == 0);
        for (var tries = 0; tries < 50 && releases.Count <= count; tries++)
        {
            var next = attributes ? OtherAttribute(releases[^1], isMember: false, isRoot: true) : OtherMember(releases[^1]);
            if (next.ToString() != releases[^1].ToString()) releases.Add(next);
        }

        return releases;
    }

    private Shape Any(int depth) => random.Next(depth <= 0 ? 4 : 13) switch
    {
        0 or 1 => new(Form.Text),
        2 or 3 => new(Form.Number) { Number = Numbers[random.Next(Numbers.Length)], AddsUp = random.Next(4) > 0 },
        4 or 5 => Class(depth - 1, isEntry: false) with { OneValue = random.Next(6) == 0 },
        6 or 7 or 8 => Collection(Form.Dictionary, depth),
        9 => Collection(Form.Set, depth),
        10 or 11 => Collection(Form.List, depth),
        _ => Collection(Form.Array, depth)
    };

    private Shape Collection(Form form, int depth) => new(form)
    {
        Item = form == Form.Dictionary ? Any(depth - 1)
            : form == Form.Set || random.Next(3) == 0 ? new(Form.Text)
            : Class(depth - 1, isEntry: true) with { Keys = random.Next(5) % 3, OneValue = random.Next(10) == 0 }
    };

    private Shape Class(int depth, bool isEntry)
    {
        Member[] labels = isEntry ? [new("id", new(Form.Text), new()), new("sub", new(Form.Text), new())] : [];
        return new(Form.Object) { Members = [.. labels, .. Enumerable.Range(0, random.Next(1, 4)).Select(i => NewMember(i, depth))] };
    }

    private Member NewMember(int index, int depth)
    {
        var shape = Any(depth);
        if (shape.Item is not null && !shape.HasSums && random.Next(10) == 0) shape = shape with { OneValue = true };
        return new($"{(char)('a' + index)}", shape, Initial(shape));
    }

    private Node Initial(Shape shape) => (shape.Form, random.Next(6)) switch
    {
        (Form.Number, < 3) => Node.Of(0),
        (Form.Text, < 3) or (not Form.Number, 0) => new(),
        (Form.Object, _) or (_, < 4) when !shape.IsLeaf => new() { Parts = [] },
        _ => _values.Fresh(shape)
    };

    private Shape OtherAttribute(Shape shape, bool isMember, bool isRoot = false)
    {
        if (shape.Form == Form.Number) return shape with { AddsUp = !shape.AddsUp };
        if (shape.Form == Form.Text) return shape;
        if (!isRoot && random.Next(3) == 0 && (shape.Form == Form.Object || (isMember && !shape.HasSums)))
            return shape with { OneValue = !shape.OneValue };
        if (shape.IsSequence && shape.Item!.Form == Form.Object && random.Next(2) == 0)
            return shape with { Item = shape.Item with { Keys = (shape.Item.Keys + random.Next(1, 3)) % 3 } };
        if (shape.Item is null) return WithMember(shape, m => m with { Shape = OtherAttribute(m.Shape, isMember: true) });
        var changed = shape with { Item = OtherAttribute(shape.Item, isMember: false) };
        return changed is { OneValue: true, HasSums: true } ? shape : changed;
    }

    private Shape OtherMember(Shape shape)
    {
        if (shape.Style == Shape.Whole || shape.IsLeaf) return shape;
        if (shape.Item is not null) return shape with { Item = OtherMember(shape.Item) };
        return random.Next(4) switch
        {
            0 => shape with { Members = [.. shape.Members, NewMember(shape.Members.Count, 1) with { IsAdded = true }] },
            1 => WithMember(shape, m => m with { Initial = Initial(m.Shape) }),
            _ => WithMember(shape, m => m with { Shape = OtherMember(m.Shape) })
        };
    }

    private Shape WithMember(Shape shape, Func<Member, Member> change)
    {
        var chosen = shape.Members[random.Next(shape.Members.Count)];
        return chosen.IsLabel ? shape : shape with { Members = [.. shape.Members.Select(m => m == chosen ? change(m) : m)] };
    }
}
