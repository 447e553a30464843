namespace ActiveActive.Crdts;

/// <summary>
/// Collects the conflicts of one merge. A state is compared from the outside in, and a conflict's path is built from the inside out, so a
/// merge without conflicts builds no paths.
/// </summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class MergeFindings
{
    private readonly List<MergeConflict> _conflicts = [];
    private readonly GrainLife _life;
    private readonly ulong _sent;

    /// <summary>Collects only conflicts that discard something.</summary>
    public MergeFindings() => _sent = ulong.MaxValue;

    /// <summary>
    /// Also collects writes that add up. A delta does not record which of them its site had seen, so only those it cannot have seen count.
    /// </summary>
    /// <param name="life">This site's life.</param>
    /// <param name="sent">Last of its dots that may have left the site.</param>
    public MergeFindings(GrainLife life, ulong sent) => (_life, _sent) = (life, sent);

    /// <summary>What was found.</summary>
    public IReadOnlyList<MergeConflict> Conflicts => _conflicts;

    /// <summary>How many were found so far.</summary>
    public int Count => _conflicts.Count;

    /// <summary>Attributes the conflicts found since <paramref name="from"/> to one member of a composite state.</summary>
    /// <param name="from">The <see cref="Count"/> before the member was compared.</param>
    /// <param name="member">Number of the member, by which <see cref="IDotStore{TSelf}.Restore"/> finds it again.</param>
    /// <param name="fieldsBefore">Sum of the members' <see cref="IDotStore{TSelf}.FieldCount"/> before it.</param>
    public void InMember(int from, int member, int fieldsBefore)
    {
        if (from == Count) return;
        var step = Encode(writer => writer.WriteVarint((ulong)member));
        for (var i = from; i < Count; i++)
            _conflicts[i] = _conflicts[i] with { Place = [.. step, .. _conflicts[i].Place], Field = fieldsBefore + _conflicts[i].Field };
    }

    internal bool CannotHaveBeenSeen(Dot dot) => dot.Counter > _sent && dot.Life == _life;

    internal void InKey<TKey, TCodec>(int from, TKey key) where TCodec : IValueCodec<TKey>
    {
        var step = Encode(writer => TCodec.Write(writer, key));
        for (var i = from; i < Count; i++)
            _conflicts[i] = _conflicts[i] with
            {
                Place = [.. step, .. _conflicts[i].Place],
                Keys = [Text<TKey, TCodec>(key), .. _conflicts[i].Keys]
            };
    }

    internal void Add(MergeConflict conflict) => _conflicts.Add(conflict);

    internal static byte[] Encode(Action<CrdtWriter> write)
    {
        var writer = new CrdtWriter(CausalContext.Empty);
        write(writer);
        return writer.Finish();
    }

    internal static string Text<TValue, TCodec>(TValue value) where TCodec : IValueCodec<TValue>
    {
        var text = TCodec.Describe(value) ?? Hexadecimal(Encode(writer => TCodec.Write(writer, value)));
        if (text.Length <= MergeConflict.MaxTextLength) return text;
        // Never half a surrogate pair.
        var length = MergeConflict.MaxTextLength - (char.IsHighSurrogate(text[MergeConflict.MaxTextLength - 2]) ? 2 : 1);
        return $"{text.AsSpan(0, length)}…";
    }

    private static string Hexadecimal(byte[] bytes) =>
        $"0x{Convert.ToHexStringLower(bytes.AsSpan(0, Math.Min(bytes.Length, MergeConflict.MaxTextLength / 2)))}";
}
