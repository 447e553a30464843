namespace ActiveActive.Crdts;

/// <summary>What a removal has discarded, without its dots: the conflict ledger keeps it, and can write it again.</summary>
/// <param name="Assignments">What it said of itself.</param>
/// <param name="Parts">Its members or entries.</param>
internal sealed record DiscardedPart(IReadOnlyList<(Role Role, string Text)> Assignments, IReadOnlyList<(string, DiscardedPart)> Parts)
{
    /// <summary>Describes a value.</summary>
    /// <param name="at">The value.</param>
    /// <param name="isWhole">Whether it shows. If not, it consists of the changes that a removal hid.</param>
    /// <param name="isEntry">Whether its place in its collection belongs to it.</param>
    public static DiscardedPart Of(MergedView at, bool isWhole, bool isEntry)
    {
        var (said, parts) = (new List<(Role, string)>(), new List<(string, DiscardedPart)>());
        if (isEntry && at.IsMarkedEntry) said.Add((at.IsItem ? Role.Item : Role.Entry, at.Place));
        else if (isEntry && at.Value.HasOld) said.Add((at.Form == Form.Old && at.IsItem ? Role.OldMark : Role.Entry, at.Place));
        if (at.Form == Form.Value) said.Add((Role.Value, at.Text));
        else if (at.Form != Form.None && said is not [(Role.OldMark, _)]) said.Add(((Role)at.Form, ""));
        for (var i = 0; i < at.Value.Parts.Count; i++)
        {
            var (name, part) = (at.Value.Parts.KeySpan[i], at.Inside(at.Value.Parts.ValueSpan[i]));
            if (name == MergedValue.Former || (isWhole && !at.Shows(part))) continue;
            if (Of(part, isWhole, at.Form != Form.Object) is var found && found.Assignments.Count + found.Parts.Count > 0)
                parts.Add((name, found));
        }

        return new(said, parts);
    }

    /// <inheritdoc cref="IDotStore{TSelf}.Restore"/>
    /// <exception cref="ConflictException">What contained it has been removed since.</exception>
    public static MergedValue Restore(MergedValue state, MutationContext mutation, CrdtReader place)
    {
        var edits = new MergedEdits(mutation);
        return edits.DeltaOf(state, Follow(new(state), isShown: true));

        MergedValue Follow(MergedView at, bool isShown)
        {
            switch ((MergedStep)place.ReadVarint())
            {
                case MergedStep.Whole:
                    return Read(place).WriteTo(at, edits, isShown);
                case MergedStep.Part when isShown || !state.HasNew:
                    place.Enter();
                    var name = place.ReadString();
                    var part = at.Part(name);
                    if (state.HasNew && at.Form is Form.None or Form.Value) throw Removed();
                    return at.Value.WithParts([new(name, Follow(part, at.Form == Form.Object || at.Shows(part)))]);
                case MergedStep.Assigned when isShown || !state.HasNew:
                    var discarded = AssignmentCodec.Read(place);
                    if (!state.HasNew) return RestoreOld(at.Value, mutation, discarded);
                    if (discarded.IsMark || (at.Form == Form.Value && at.Text == discarded.Text)) return at.Value;
                    return Kept(at, edits.Assign(at, discarded.Text, Rank.Assigned), edits);
                case MergedStep.Part or MergedStep.Assigned:
                    throw Removed();
                default:
                    throw new CrdtFormatException("nothing is discarded there.");
            }
        }
    }

    public void Write(CrdtWriter writer)
    {
        writer.WriteVarint((ulong)Assignments.Count);
        foreach (var (role, text) in Assignments)
        {
            writer.WriteByte((byte)role);
            writer.WriteString(text);
        }

        writer.WriteVarint((ulong)Parts.Count);
        foreach (var (name, part) in Parts)
        {
            writer.WriteString(name);
            part.Write(writer);
        }
    }

    /// <summary>Its content for people: much like JSON, with the entries of a list in no order.</summary>
    public override string ToString() =>
        Assignments.FirstOrDefault(said => said.Role == Role.Value).Text
        ?? (Has(Role.List)
            ? $"[{string.Join(',', Parts.Select(part => part.Item2.Has(Role.Item) ? part.Item1 : $"{part.Item2}"))}]"
            : $"{{{string.Join(',', Parts.Where(part => part.Item1 != MergedValue.There).Select(part => $"{part.Item1}:{part.Item2}"))}}}");

    private static ConflictException Removed() =>
        new("what held the discarded value has been removed since. Add that again first, or replay the record of its removal.");

    private static MergedValue Kept(MergedView was, MergedValue now, MergedEdits edits) =>
        was.Value.HasOld ? edits.KeepEntry(was, now) : now;

    private static MergedValue RestoreOld(MergedValue value, MutationContext mutation, Assignment discarded)
    {
        if (value.Assigned is { } now && now.IsMark == discarded.IsMark && now.Text == discarded.Text) return value;
        return discarded.IsMark ? value.Mark(mutation, discarded.Text) : value.Assign(mutation, discarded.Text);
    }

    private static DiscardedPart Read(CrdtReader reader)
    {
        var (said, parts) = (new List<(Role, string)>(), new List<(string, DiscardedPart)>());
        for (var left = reader.ReadCount(); left > 0; left--)
            said.Add(reader.ReadByte() is <= (byte)Role.Item and var role
                ? ((Role)role, reader.ReadString()) : throw new CrdtFormatException("not a valid assignment kind."));
        for (var left = reader.ReadCount(); left > 0; left--)
        {
            reader.Enter();
            parts.Add((reader.ReadString(), Read(reader)));
            if (parts is [.., var before, var last] && TextCodec.Compare(before.Item1, last.Item1) >= 0)
                throw new CrdtFormatException("keys are not in order.");
            reader.Leave();
        }

        return new(said, parts);
    }

    private bool Has(Role role) => Assignments.Any(said => said.Role == role);

    private MergedValue WriteTo(MergedView at, MergedEdits edits, bool isShown)
    {
        var (was, isEntry) = (at, Has(Role.Entry) || Has(Role.Item) || Has(Role.OldMark));
        if (!isEntry && (!isShown || (Assignments.Count == 0 && at.Form is Form.None or Form.Value))) throw Removed();
        if (Assignments.Any(said => said.Role is not (Role.Entry or Role.Value))) at = at.With(edits.Empty(at));
        foreach (var (role, text) in Assignments)
            at = at.With(role switch
            {
                Role.Entry or Role.Item => edits.Insert(at, role == Role.Item, text, Rank.Assigned),
                Role.Value => edits.Assign(at, text, Rank.Assigned),
                _ => edits.Put(at, role, Rank.Assigned, text),
            });
        var value = at.Value.WithParts([.. Parts.Select(part =>
        {
            var inside = at.Part(part.Item1);
            return KeyValuePair.Create(
                part.Item1, part.Item2.WriteTo(inside, edits, at.Form is Form.Object or Form.Old || at.Shows(inside)));
        })]);
        return Assignments.Count > 0 && !isEntry ? Kept(was, value, edits) : value;
    }
}
