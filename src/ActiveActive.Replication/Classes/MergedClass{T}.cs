using System.Buffers;
using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>Reads and writes the states of one class. Thread-safe.</summary>
internal sealed class MergedClass<T>(MergedClass all, bool addsUp) where T : class
{
    /// <summary>Names the changes of a grain that are not written yet. They never leave it.</summary>
    private static readonly GrainLife Unwritten = new(SiteId.Parse("a"), "!", 0);

    /// <summary>A generic grain's class is not known at start-up.</summary>
    private readonly Lazy<string> _problems = new(() => string.Join(' ', all.Problems(typeof(T), addsUp)));

    private MergeShape Shape => field ??= _problems.Value is "" ? all.Shapes.Of(typeof(T), addsUp) : throw new StateNotKeptException(
        $"{_problems.Value} Nothing was changed.");

    /// <summary>Builds the object from a state.</summary>
    /// <exception cref="StateUnreadableException">The stored data does not fit the class.</exception>
    public T Read(MergedValue state) => Decode(Render(state));

    /// <summary>Builds an object that the grain may change.</summary>
    /// <param name="state">The state.</param>
    /// <param name="initial">What a state that was never written has shown so far; null for a new object.</param>
    /// <inheritdoc cref="Read" path="/exception"/>
    public (T Value, ClassBasis Basis) Open(MergedValue state, T? initial = null)
    {
        var stored = Render(state);
        var value = stored is null && initial is not null ? Copy(initial) : Decode(stored);
        return (value, new(state, Picture(value), stored));
    }

    /// <summary>Serializes an object in order to write it.</summary>
    /// <exception cref="StateNotKeptException">It cannot be stored.</exception>
    public ClassSnapshot Encode(T value) => new(all.Codec.Write(value), ObjectTree.Of(Shape, value));

    /// <summary>The delta of a change of the object.</summary>
    /// <param name="now">The state.</param>
    /// <param name="change">Gets a private copy and returns the new value: that copy changed, or another object.</param>
    /// <param name="mutation">Names the write.</param>
    /// <param name="format">The newest that may be written.</param>
    /// <param name="initial">As for <see cref="Open"/>.</param>
    /// <param name="resets">As <see cref="MergeWriting.Resets"/>; it needs format 2.</param>
    /// <exception cref="StateNotKeptException">The new object cannot be stored.</exception>
    public MergedValue Change(
        MergedValue now, Func<T, T> change, MutationContext mutation, ClassFormat format, T? initial = null, bool resets = false)
    {
        var (value, basis) = Open(now, initial);
        var after = Encode(change(value)
            ?? throw new StateNotKeptException($"a change of {StateTypeCheck.NameOf(typeof(T))} returned null. Nothing was changed."));
        return basis.Shown.IsSame(after) ? MergedValue.Empty : Write(now, basis, after, mutation, format, resets).Delta;
    }

    /// <summary>Writes an object. Whatever was merged since it was read is concurrent to that.</summary>
    /// <param name="now">The state.</param>
    /// <param name="basis">What the object was read from.</param>
    /// <param name="after">The object now.</param>
    /// <param name="mutation">Names the write.</param>
    /// <param name="format">The newest that may be written.</param>
    /// <param name="resets">As for <see cref="Change"/>.</param>
    /// <returns>The delta, and the basis of the object's next write.</returns>
    public (MergedValue Delta, ClassBasis Basis) Write(
        MergedValue now, ClassBasis basis, ClassSnapshot after, MutationContext mutation, ClassFormat format, bool resets = false)
    {
        if (FormatOneShape(now, format) is { } old)
        {
            using var was = basis.Shown.Parse();
            using var next = after.Parse();
            var written = new FormatOneWriting(mutation).Write(old, new(basis.State, was.RootElement, next.RootElement));
            var state = basis.State.After(written, mutation);
            return (written, new(state, after, Render(state)));
        }

        var writing = new MergeWriting(mutation) { Resets = resets };
        var edited = Edit(writing, now, basis, after).Edited;
        if (basis.Stored is { HasHidden: true } && !ReferenceEquals(edited, basis.State)) edited = writing.Edits.Sweep(new(edited));
        var delta = writing.Edits.DeltaOf(basis.State, edited);
        var findings = new MergeFindings();
        new MergedConflicts(findings).FindOverwritten(new(basis.State), new(edited), mutation.Life.Site, MergedClass.IsThere(basis.State));
        if (!ReferenceEquals(now, basis.State)) now.After(delta, mutation).Compare(edited, MergedValue.Empty, findings);
        if (findings.Count > 0) mutation.Findings = findings;
        return (delta, new(edited, after, null));
    }

    /// <summary>Brings what was merged into the grain's object. Its changes that are not written stay.</summary>
    /// <param name="held">The object.</param>
    /// <param name="basis">What it was read from.</param>
    /// <param name="now">The state.</param>
    /// <returns>The object, which is another only if it is immutable, and the basis of its next write.</returns>
    /// <exception cref="StateNotKeptException">The object cannot be stored as it is; it is left alone.</exception>
    /// <exception cref="StateUnreadableException">The state does not fit the class.</exception>
    /// <exception cref="ObjectUpdateException">The object has got only a part of it.</exception>
    public (T Value, ClassBasis Basis) Refresh(T held, ClassBasis basis, MergedValue now)
    {
        var (own, edited, wanted) = (Picture(held), basis.State, now);
        if (!basis.Shown.IsSame(own) && TryEdit(basis, own) is ({ } changed, { } delta, var mutation))
            (edited, wanted) = (changed, now.After(delta, mutation));
        var (model, next) = Open(wanted);
        held = Update(held, own, edited, model, next, isDeep: true);
        own = Picture(held);
        // An object that the grain has put in two places was changed in both.
        if (!next.Shown.IsSame(own) && TryEdit(next with { Shown = next.Shown with { Objects = null } }, own).Edited is not null)
        {
            (model, next) = Open(wanted);
            held = Update(held, own, MergedValue.Empty, model, next, isDeep: false);
            own = Picture(held);
        }

        if (ReferenceEquals(wanted, now)) return (held, next with { Shown = own });
        (model, next) = Open(now);
        var standIns = new Dictionary<object, object>(ReferenceEqualityComparer.Instance);
        using var stored = next.Shown.Parse();
        using var shown = own.Parse();
        ObjectUpdate.Pair(Shape, new(model, stored.RootElement, new(now)), new(held, shown.RootElement, new(wanted)), standIns);
        return (held, next with { Shown = next.Shown with { Objects = ObjectTree.Of(Shape, model, standIns) } });
    }

    /// <summary>The delta that imports former states. It loses to every write, and a removal hides the other site's import too.</summary>
    /// <param name="now">The state.</param>
    /// <param name="found">Each site, and what it had; null if it had nothing.</param>
    /// <param name="mutation">Names the write.</param>
    /// <param name="format">The newest that may be written.</param>
    public MergedValue Import(MergedValue now, IReadOnlyList<(SiteId Site, T? State)> found, MutationContext mutation, ClassFormat format)
    {
        var (delta, done) = (MergedClass.NoteImports(now, found.Select(site => site.Site), mutation), new List<ClassSnapshot>());
        foreach (var (_, state) in found.Where(site => site.State is not null && !MergedClass.IsImported(now, site.Site)))
        {
            // Both sites may have read the same database.
            var former = Picture(state!);
            if (done.Exists(former.IsSame)) continue;
            done.Add(former);
            using var json = former.Parse();
            delta = delta.Union(FormatOneShape(now, format) is { } old
                ? FormatOneImport.Write(old, now.Union(delta), json.RootElement, mutation)
                : new MergeWriting(mutation).Create(Shape, new(MergedValue.Empty), new(default, json.RootElement, Rank.Imported)));
        }

        return delta;
    }

    public bool AreSame(T one, T other) => Picture(one).IsSame(Picture(other));

    /// <returns>The state as it was read, with the change; and whether the application has changed anything.</returns>
    private (MergedValue Edited, bool IsChanged) Edit(MergeWriting writing, MergedValue now, ClassBasis basis, ClassSnapshot after)
    {
        using var shown = basis.Shown.Parse();
        var at = new MergedView(basis.State);
        if (at.Form == Form.None)
        {
            at = at.With(writing.Edits.Create(at, Shape.Form, Rank.Assigned));
            at = at.With(writing.Inside(Shape, at, new(default, shown.RootElement, Rank.Inherited)));
        }
        else if (basis.Stored is { } stored && (stored.LacksInitial || !stored.IsSame(basis.Shown)))
        {
            using var json = stored.Parse();
            writing.IsThorough = stored.LacksInitial;
            at = at.With(writing.Write(Shape, at, new(json.RootElement, shown.RootElement, Rank.Inherited)));
            writing.IsThorough = false;
        }

        using var next = after.Parse();
        var later = ReferenceEquals(now, basis.State) ? null : now;
        var edited = writing.Write(
            Shape, at, new(shown.RootElement, next.RootElement, Rank.Assigned, later, basis.Shown.Objects, after.Objects));
        return (edited, !ReferenceEquals(edited, at.Value));
    }

    /// <summary>What writing an object would do; nulls if it has no changes.</summary>
    private (MergedValue? Edited, MergedValue? Delta, MutationContext Mutation) TryEdit(ClassBasis basis, ClassSnapshot after)
    {
        var mutation = new MutationContext(Unwritten, 0, new(ulong.MaxValue, 0));
        var writing = new MergeWriting(mutation);
        var (edited, isChanged) = Edit(writing, MergedValue.Empty, basis, after);
        return isChanged ? (edited, writing.Edits.DeltaOf(basis.State, edited), mutation) : (null, null, mutation);
    }

    private T Update(T held, ClassSnapshot own, MergedValue state, T model, ClassBasis wanted, bool isDeep)
    {
        using var from = own.Parse();
        using var to = wanted.Shown.Parse();
        try
        {
            return (T)ObjectUpdate.Apply(
                Shape, new(held, from.RootElement, new(state)), new(model, to.RootElement, new(wanted.State)), isDeep);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new ObjectUpdateException(
                $"{StateTypeCheck.NameOf(typeof(T))}: its own code threw when a merge was brought into it: "
                + $"{(error.InnerException ?? error).Message} Setters and [OnDeserialized] must be able to run again on one object.");
        }
    }

    /// <returns>Null if format 2 is to be written. No silo that needs format 1 can read such a state, or start with such a class.</returns>
    private MergeShape? FormatOneShape(MergedValue now, ClassFormat format) =>
        format == ClassFormat.One && !now.HasNew && all.FormatOneShapes.Of(typeof(T)) is { Kind: not MergeKind.Value } shape ? shape : null;

    private ClassSnapshot Picture(T value) => new(all.Codec.Picture(value), ObjectTree.Of(Shape, value));

    private T Copy(T value) => Decode(new ClassSnapshot(all.Codec.Picture(value), null));

    /// <returns>Null if the state was never written.</returns>
    private ClassSnapshot? Render(MergedValue state)
    {
        var (at, shape) = (new MergedView(state), Shape);
        if (at.Form == Form.None) return null;
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write<byte>([StateCodec.Format, 0, 1]);
        try
        {
            using var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = all.Codec.Json.Encoder });
            var reading = new MergeReading(json);
            reading.Write(shape, at);
            json.Flush();
            return new(bytes.WrittenMemory, null) { LacksInitial = reading.HasUsedInitial, HasHidden = reading.HasHidden };
        }
        catch (Exception error) when (error is JsonException or ArgumentException or InvalidOperationException)
        {
            throw Unreadable(error);
        }
    }

    private T Decode(ClassSnapshot? stored)
    {
        try
        {
            if (stored is null && MergeShapes.NewOf(all.Codec.Json.GetTypeInfo<T>()) is T made) return made;
            ReadOnlySpan<byte> empty = [StateCodec.Format, 0, 1, .. Shape.Form == Form.List ? "[]"u8 : "{}"u8];
            return all.Codec.Read<T>(stored is null ? empty : stored.Bytes.Span) ?? throw new FormatException("there is no object in it.");
        }
        catch (FormatException error)
        {
            throw Unreadable(error);
        }
    }

    private static StateUnreadableException Unreadable(Exception error) =>
        new($"{StateTypeCheck.NameOf(typeof(T))}: {error.Message} Nothing was changed.");
}
