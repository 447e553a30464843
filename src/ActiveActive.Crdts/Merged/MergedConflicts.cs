using System.Globalization;

namespace ActiveActive.Crdts;

/// <summary>Finds the writes that a merge of <see cref="MergedValue"/>s has discarded.</summary>
internal sealed class MergedConflicts(MergeFindings findings)
{
    /// <summary>After a merge.</summary>
    /// <param name="before">The state before.</param>
    /// <param name="now">The state after it.</param>
    /// <param name="arrived">What was merged into it.</param>
    public void Find(MergedValue before, MergedValue now, MergedValue arrived)
    {
        var (was, at) = (new MergedView(before), new MergedView(now));
        if (at.Form != Form.None) Compare(was, at, arrived);
        else if (was.Form != Form.None) ReportRemoved(was, now);
    }

    /// <summary>After a write that adds again what was removed: the other sites' changes that the removal hid are gone now.</summary>
    /// <remarks>Their own site records them when it gets the removal, unless it gets this write at the same time.</remarks>
    public void FindOverwritten(MergedView was, MergedView at, SiteId site, bool wasShown)
    {
        if (ReferenceEquals(was.Value, at.Value) || was.Value.IsEmpty) return;
        if (!wasShown || (was.Form == Form.Value && (at.Form != Form.Value || at.Value.Parts.IsEmpty)))
        {
            if (LastChange(was.Value, dot => dot.Life.Site != site, isBelow: wasShown) is { } change) Report(was, change, isWhole: false);
            return;
        }

        for (var i = 0; i < was.Value.Parts.Count; i++)
        {
            var (name, from) = (was.Value.Parts.KeySpan[i], findings.Count);
            var (old, part) = (was.Value.Parts.ValueSpan[i], at.Value.Part(name));
            if (ReferenceEquals(old, part) || !at.Shows(at.Inside(part))) continue;
            FindOverwritten(was.Inside(old), at.Inside(part), site, was.Shows(was.Inside(old)));
            InPart(from, name);
        }
    }

    /// <summary>The latest dot that an application's change has left, other than a move or a removal; null if there is none.</summary>
    private static KeyValuePair<Dot, HlcTimestamp>? LastChange(MergedValue value, Predicate<Dot> counts, bool isBelow)
    {
        KeyValuePair<Dot, HlcTimestamp>? last = null;
        foreach (var (dot, one) in isBelow ? [] : value.Assignments.Entries)
            if (one is { Rank: Rank.Assigned, IsMark: false, IsTombstone: false, Role: not Role.Move } && counts(dot))
                Note(new(dot, one.Stamp));
        foreach (var (dot, _) in isBelow ? [] : value.Shares.Entries)
            if (counts(dot)) Note(new(dot, default));
        foreach (var part in value.Parts.ValueSpan)
            if (LastChange(part, counts, isBelow: false) is { } change) Note(change);
        return last;

        void Note(KeyValuePair<Dot, HlcTimestamp> change)
        {
            if (last is not { } known || known.Key.CompareTo(change.Key) < 0) last = change;
        }
    }

    /// <summary>The assignments that compete. In format 1 those are the marks too.</summary>
    private static DotValues<Assignment, AssignmentCodec> ValuesOf(MergedView at) => !at.Value.HasNew
        ? at.Value.Assignments
        : at.Value.Assignments.Where(entry => entry.Value.Role is Role.Value or Role.OldValue && !at.Hides(entry.Value));

    private static int IndexOf(DotValues<Assignment, AssignmentCodec> values, MergedView at)
    {
        if (!at.Value.HasNew) return values.Latest(static value => value.Stamp);
        for (var i = 0; i < values.Entries.Length; i++)
            if (values.Entries[i].Key == at.Assigned?.Key) return i;
        return -1;
    }

    /// <summary>Compares a value that shows with what it was.</summary>
    private void Compare(MergedView was, MergedView at, MergedValue arrived)
    {
        if (ReferenceEquals(was.Value, at.Value) && was.Tombstone == at.Tombstone) return;
        var from = findings.Count;
        CompareValues(was, at);
        findings.InMember(from, (int)MergedStep.Assigned, 0);
        from = findings.Count;
        CounterSums.Compare(at.Value.Additions, was.Value.Additions, arrived.Additions, findings);
        if (!at.Value.Shares.IsEmpty) CompareShares(was, at, arrived);
        findings.InMember(from, (int)MergedStep.Added, 0);
        if (at.Form == Form.Value)
        {
            if (was.Form is not (Form.None or Form.Value)) ReportRemoved(was, at.Value, isBelow: true);
            else if (EndedSeries(was.Value, at.Value) is { } ended) Report(was, new(ended, default), isWhole: true, isEntry: false);
            return;
        }

        for (var i = 0; i < at.Value.Parts.Count; i++)
        {
            var (name, part) = (at.Value.Parts.KeySpan[i], at.Value.Parts.ValueSpan[i]);
            var old = i < was.Value.Parts.Count && ReferenceEquals(was.Value.Parts.KeySpan[i], name)
                ? was.Value.Parts.ValueSpan[i] : was.Value.Part(name);
            if (ReferenceEquals(old, part) && was.Tombstone == at.Tombstone) continue;
            from = findings.Count;
            if (at.Shows(at.Inside(part))) Compare(was.Inside(old), at.Inside(part), arrived.Part(name));
            else if (was.Shows(was.Inside(old))) ReportRemoved(was.Inside(old), part);
            InPart(from, name);
        }
    }

    private void CompareValues(MergedView was, MergedView at)
    {
        if (at.Value.Assignments.Entries.Length < 2 || at.Value.Assignments.IsSame(was.Value.Assignments)) return;
        if (at.Form is Form.Object or Form.Map or Form.List)
        {
            // One site's class has written it as a whole, and another's has made it anew.
            if (at.Assigned is { Value: { Rank: Rank.Assigned, Text: not "null" } } lost
                && (was.Form == Form.Value || was.Assigned?.Key != lost.Key))
                Add(new(lost.Key, lost.Value.Stamp), lost.Value.Text, "…", writer => AssignmentCodec.Write(writer, lost.Value));
            return;
        }

        var (values, before) = (ValuesOf(at), ValuesOf(was));
        if (values.Entries.Length > 1 && IndexOf(values, at) is >= 0 and var shown)
            values.Compare(
                before, MergeRule.LatestWins, shown, IndexOf(before, was), static value => value.Stamp,
                at.IsCounter ? static (other, kept) => other.IsSettledBy(kept, isCounter: true)
                : static (other, kept) => other.IsSettledBy(kept, isCounter: false),
                findings);
    }

    /// <summary>Reports concurrent additions as far as they can be detected: local ones that had not left this site yet.</summary>
    private void CompareShares(MergedView was, MergedView at, MergedValue arrived)
    {
        if (arrived.Shares.IsEmpty || was.SumFrom(0) is not { } here || at.SumFrom(0) is not { } sum) return;
        foreach (var (dot, _) in was.Value.Shares.Entries)
        {
            if (!findings.CannotHaveBeenSeen(dot)) continue;
            var there = CounterSums.Sum(sum, -here);
            findings.Add(new MergeConflict
            {
                Rule = MergeRule.AddsUp, Kept = new(dot, default, here.ToString(CultureInfo.InvariantCulture)),
                Other = new(
                    arrived.Shares.Entries[^1].Key, default,
                    string.Create(CultureInfo.InvariantCulture, $"{(there > 0 ? "+" : "")}{there}")),
            });
            return;
        }
    }

    /// <summary>A total whose counter was removed and made anew by a site that had not seen it; null if there is none.</summary>
    private static Dot? EndedSeries(MergedValue before, MergedValue now)
    {
        foreach (var entry in now.Shares.Entries)
            if (entry.Value.Kind == ShareKind.Total && Share.FirstOf(entry) is var first && before.Shares.Holds(first)
                && !now.Shares.Holds(first)) return entry.Key;
        return null;
    }

    /// <summary>Reports a value that was removed, if a change that it showed has outlived the removal.</summary>
    private void ReportRemoved(MergedView was, MergedValue left, bool isBelow = false)
    {
        if (LastChange(left, static _ => true, isBelow) is { } change) Report(was, change, isWhole: true, isEntry: !isBelow);
    }

    private void Report(MergedView was, KeyValuePair<Dot, HlcTimestamp> change, bool isWhole, bool isEntry = true)
    {
        var (part, from) = (DiscardedPart.Of(was, isWhole, isEntry), findings.Count);
        Add(change, part.ToString(), "(removed)", part.Write);
        findings.InMember(from, (int)MergedStep.Whole, 0);
    }

    /// <remarks>A removal leaves no dot to name, and so no site.</remarks>
    private void Add(KeyValuePair<Dot, HlcTimestamp> discarded, string text, string kept, Action<CrdtWriter> write) =>
        findings.Add(new MergeConflict
        {
            Rule = MergeRule.LatestWins, Value = MergeFindings.Encode(write), Kept = new(default, default, kept),
            Other = new(discarded.Key, discarded.Value, MergeFindings.Text<string, TextCodec>(text)),
        });

    private void InPart(int from, string name)
    {
        if (findings.Count == from) return;
        findings.InKey<string, TextCodec>(from, name);
        findings.InMember(from, (int)MergedStep.Part, 0);
    }
}

/// <summary>A step on the way to a discarded write. The numbers are stored.</summary>
internal enum MergedStep
{
    Assigned = 0,
    Added = 1,
    Part = 2,

    /// <summary>A <see cref="DiscardedPart"/> follows.</summary>
    Whole = 3,
}
