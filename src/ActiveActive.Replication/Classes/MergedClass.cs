using System.Buffers;
using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Store;

namespace ActiveActive.Replication;

/// <summary>
/// Makes an ordinary class mergeable: it is stored and sent as a <see cref="MergedValue"/>, and a change is the difference it made.
/// </summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class MergedClass(StateCodec states)
{
    /// <summary>The part that records which sites a state was imported from. No member has this name.</summary>
    public const string Former = "\0former";

    /// <summary>The part that marks a state as written, whatever its content.</summary>
    private const string There = "\0there";

    private readonly MergeShapes _shapes = new(states.Json);

    /// <summary>Whether a part is state metadata rather than a member or entry.</summary>
    public static bool IsNote(string part) => part.StartsWith('\0');

    /// <summary>Whether a state was written since it was cleared.</summary>
    public static bool IsThere(MergedValue now) => now.Parts.Keys.Any(name => name != Former);

    /// <summary>Whether a type merges by itself, and is not turned into a <see cref="MergedValue"/>.</summary>
    public static bool MergesItself(Type type) =>
        type.GetInterfaces().Any(i => i.IsGenericType && i.GetGenericTypeDefinition() == typeof(IDotStore<>));

    /// <summary>Each member that cannot be stored or merged, with the remedy.</summary>
    public IReadOnlyList<string> Problems(Type type) =>
        type.ContainsGenericParameters ? [] : states.Problems(type) is { Count: > 0 } problems ? problems : _shapes.Problems(type);

    /// <summary>Builds the object from a state.</summary>
    /// <exception cref="StateUnreadableException">The stored data does not fit the class.</exception>
    public T Read<T>(MergedValue value) where T : class
    {
        var bytes = new ArrayBufferWriter<byte>();
        bytes.Write<byte>([StateCodec.Format, 0, 1]);
        try
        {
            using (var json = new Utf8JsonWriter(bytes, new JsonWriterOptions { Encoder = states.Json.Encoder }))
                MergeReading.Write(json, _shapes.Of(typeof(T)), value);
            return states.Read<T>(bytes.WrittenSpan) ?? throw new FormatException("there is no object in it.");
        }
        catch (Exception error) when (error is FormatException or JsonException or ArgumentException or InvalidOperationException)
        {
            throw new StateUnreadableException($"{StateTypeCheck.NameOf(typeof(T))}: {error.Message} Nothing was changed.");
        }
    }

    /// <summary>The delta of a change of the object.</summary>
    /// <param name="now">The state.</param>
    /// <param name="change">Gets a private copy and returns the new value: that copy changed, or another object.</param>
    /// <param name="mutation">Names the write.</param>
    /// <exception cref="StateNotKeptException">The new object cannot be stored.</exception>
    public MergedValue Change<T>(MergedValue now, Func<T, T> change, MutationContext mutation) where T : class
    {
        var value = Read<T>(now);
        var before = Encode(value);
        var after = Encode(
            change(value)
                ?? throw new StateNotKeptException($"a change of {StateTypeCheck.NameOf(typeof(T))} returned null. Nothing was changed."));
        return before.AsSpan().SequenceEqual(after) ? MergedValue.Empty : Difference<T>(now, before, before, after, mutation);
    }

    /// <summary>The delta between the stored forms of two objects.</summary>
    /// <param name="now">The state, which may have changed since.</param>
    /// <param name="before">The object before.</param>
    /// <param name="after">The object afterwards.</param>
    /// <param name="mutation">Names the write.</param>
    public MergedValue Change<T>(MergedValue now, byte[] before, byte[] after, MutationContext mutation) where T : class =>
        before.AsSpan().SequenceEqual(after) ? MergedValue.Empty : Difference<T>(now, Encode(Read<T>(now)), before, after, mutation);

    /// <summary>Like <see cref="Change{T}(MergedValue, byte[], byte[], MutationContext)"/>, and marks the state as existing.</summary>
    public MergedValue Write<T>(MergedValue now, byte[] before, byte[] after, MutationContext mutation) where T : class
    {
        var delta = Change<T>(now, before, after, mutation);
        return now.Parts.ContainsKey(There) ? delta : delta.And(Note(There, mutation));
    }

    /// <summary>The delta that resets the state. Import marks are kept, or the data would be imported again.</summary>
    public static MergedValue Clear(MergedValue now, MutationContext mutation)
    {
        foreach (var name in now.Parts.Keys)
            if (name != Former && now.Parts.TryGet(name, out var part)) part.Replace(mutation);
        return MergedValue.Empty;
    }

    /// <summary>The objects that an object has as members.</summary>
    public IEnumerable<object> MembersOf<T>(T value) where T : class =>
        states.Json.GetTypeInfo(typeof(T)).Properties
            .Where(member => member is { IsExtensionData: false, Get: not null, PropertyType.IsValueType: false })
            .Select(member => member.Get!(value)).Where(member => member is not null and not string)!;

    /// <summary>An object's stored form.</summary>
    /// <exception cref="StateNotKeptException">It cannot be stored.</exception>
    public byte[] Encode<T>(T value) where T : class => states.Write(value);

    /// <summary>Decodes a stored form.</summary>
    public T Decode<T>(byte[] bytes) where T : class => states.Read<T>(bytes)!;

    /// <summary>Whether a state includes a site's data from before the migration.</summary>
    public static bool IsImported(MergedValue now, SiteId from) =>
        now.Parts.TryGet(Former, out var sites) && sites.Parts.ContainsKey(from.Value);

    /// <summary>The delta that imports a site's former state: everything not written since.</summary>
    /// <param name="now">The state.</param>
    /// <param name="from">The site.</param>
    /// <param name="former">What it had; null when it had nothing.</param>
    /// <param name="mutation">Names the write.</param>
    public MergedValue Import<T>(MergedValue now, SiteId from, T? former, MutationContext mutation) where T : class
    {
        if (IsImported(now, from)) return MergedValue.Empty;
        var mark = MergedValue.OfParts([new(Former, Note(from.Value, mutation))]);
        if (former is null) return mark;
        if (!now.Parts.ContainsKey(There)) mark = mark.And(Note(There, mutation));
        using var state = Parse(Encode(former));
        return MergeImport.WriteState(_shapes.Of(typeof(T)), now, state.RootElement, mutation).And(mark);
    }

    private MergedValue Difference<T>(MergedValue now, byte[] shown, byte[] before, byte[] after, MutationContext mutation) where T : class
    {
        using var current = Parse(shown);
        using var was = ReferenceEquals(before, shown) ? current : Parse(before);
        using var next = Parse(after);
        return new MergeWriting(mutation)
            .Write(_shapes.Of(typeof(T)), new MergePart(now, current.RootElement, was.RootElement, next.RootElement));
    }

    private static MergedValue Note(string name, MutationContext mutation) =>
        MergedValue.OfParts([new(name, MergedValue.Begin(mutation, "", isMark: true))]);

    private static JsonDocument Parse(byte[] stored) => JsonDocument.Parse(stored.AsMemory(StateCodec.HeaderBytes));
}
