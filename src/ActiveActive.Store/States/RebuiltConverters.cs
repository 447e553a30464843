using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActiveActive.Store;

/// <summary>
/// Collections that the serializer cannot read, or reads in reverse: they are stored as an equivalent type and rebuilt from it.
/// </summary>
internal sealed class RebuiltConverters : JsonConverterFactory
{
    private static readonly FrozenDictionary<Type, MethodInfo> Known = typeof(RebuiltConverters).GetMethods(
        BindingFlags.Static | BindingFlags.NonPublic).Where(m => m.Name == nameof(Of))
        .ToFrozenDictionary(m => m.GetParameters()[0].ParameterType.GetGenericTypeDefinition());

    /// <inheritdoc/>
    public override bool CanConvert(Type typeToConvert) =>
        typeToConvert == typeof(BitArray)
        || (typeToConvert.IsArray
            ? typeToConvert.GetArrayRank() > 1
            : typeToConvert.IsGenericType && Known.ContainsKey(typeToConvert.GetGenericTypeDefinition()));

    /// <inheritdoc/>
    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options)
    {
        if (typeToConvert == typeof(BitArray))
            return new RebuiltConverter<BitArray, bool[]>(bits => [.. bits.Cast<bool>()], bits => new(bits));
        if (typeToConvert.IsArray)
            return (JsonConverter)Activator.CreateInstance(
                typeof(GridConverter<,>).MakeGenericType(typeToConvert, typeToConvert.GetElementType()!))!;
        return (JsonConverter)Known[typeToConvert.GetGenericTypeDefinition()].MakeGenericMethod(typeToConvert.GetGenericArguments())
            .Invoke(null, [null])!;
    }

    // What is enumerated first was pushed last.
    private static RebuiltConverter<Stack<T>, T[]> Of<T>(Stack<T>? _) => new(s => [.. s], a => new(a.Reverse()));

    private static RebuiltConverter<ConcurrentStack<T>, T[]> Of<T>(ConcurrentStack<T>? _) => new(s => [.. s], a => new(a.Reverse()));

    private static RebuiltConverter<ImmutableStack<T>, T[]> Of<T>(ImmutableStack<T>? _) =>
        new(s => [.. s], a => ImmutableStack.CreateRange(a.Reverse()));

    private static RebuiltConverter<IImmutableStack<T>, T[]> Of<T>(IImmutableStack<T>? _) =>
        new(s => [.. s], a => ImmutableStack.CreateRange(a.Reverse()));

    private static RebuiltConverter<ConcurrentBag<T>, T[]> Of<T>(ConcurrentBag<T>? _) => new(b => [.. b], a => new(a.Reverse()));

    private static RebuiltConverter<ReadOnlyCollection<T>, T[]> Of<T>(ReadOnlyCollection<T>? _) => new(c => [.. c], a => new(a));

    private static RebuiltConverter<ReadOnlySet<T>, HashSet<T>> Of<T>(ReadOnlySet<T>? _) => new(s => [.. s], s => new(s));

    private static RebuiltConverter<FrozenSet<T>, HashSet<T>> Of<T>(FrozenSet<T>? _) => new(s => [.. s], s => s.ToFrozenSet());

    private static RebuiltConverter<ArraySegment<T>, T[]?> Of<T>(ArraySegment<T> _) =>
        new(s => s.Array is null ? null : [.. s], a => a is null ? default : new(a));

    private static RebuiltConverter<ImmutableArray<T>, T[]?> Of<T>(ImmutableArray<T> _) =>
        new(a => ImmutableCollectionsMarshal.AsArray(a), a => ImmutableCollectionsMarshal.AsImmutableArray(a));

    private static RebuiltConverter<ReadOnlyDictionary<TKey, T>, Dictionary<TKey, T>> Of<TKey, T>(
        ReadOnlyDictionary<TKey, T>? _) where TKey : notnull => new(d => new(d), d => new(d));

    private static RebuiltConverter<FrozenDictionary<TKey, T>, Dictionary<TKey, T>> Of<TKey, T>(
        FrozenDictionary<TKey, T>? _) where TKey : notnull => new(d => new(d), d => d.ToFrozenDictionary());
}

/// <summary>Exposes the type that is stored in place of another.</summary>
internal interface IRebuilt
{
    /// <summary>The type that is stored.</summary>
    Type Stored { get; }
}

/// <summary>One type that is stored as another.</summary>
internal sealed class RebuiltConverter<T, TStored>(Func<T, TStored> store, Func<TStored, T> load) : JsonConverter<T>, IRebuilt
{
    /// <inheritdoc/>
    public Type Stored => typeof(TStored);

    /// <summary>A struct can be uninitialized.</summary>
    public override bool HandleNull => typeof(T).IsValueType;

    /// <inheritdoc/>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        load(JsonSerializer.Deserialize<TStored>(ref reader, options)!);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        StateCollections.Require(value!);
        JsonSerializer.Serialize(writer, store(value), options);
    }
}

/// <summary>Arrays of several dimensions: their lengths, and the items row by row.</summary>
internal sealed class GridConverter<T, TItem> : JsonConverter<T>, IRebuilt where T : class
{
    /// <inheritdoc/>
    public Type Stored => typeof(TItem[]);

    /// <inheritdoc/>
    public override T? Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var grid = JsonSerializer.Deserialize<Grid>(ref reader, options)!;
        if (grid is not { Lengths: not null, Items: not null } || grid.Lengths.Length != typeof(T).GetArrayRank()
            || grid.Lengths.Aggregate(1L, Times) != grid.Items.Length)
            throw new JsonException("lengths and items do not fit together.");
        var array = Array.CreateInstance(typeof(TItem), grid.Lengths);
        var at = new int[grid.Lengths.Length];
        foreach (var item in grid.Items)
        {
            array.SetValue(item, at);
            for (var dimension = at.Length - 1; dimension >= 0 && ++at[dimension] == grid.Lengths[dimension]; dimension--)
                at[dimension] = 0;
        }

        return (T)(object)array;
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options)
    {
        var array = (Array)(object)value;
        JsonSerializer.Serialize(
            writer, new Grid([.. Enumerable.Range(0, array.Rank).Select(array.GetLength)], [.. array.Cast<TItem>()]), options);
    }

    /// <summary>Checked at each step: the runtime treats such lengths as out of memory, even if a later one is 0.</summary>
    private static long Times(long items, int length) => (uint)length <= Array.MaxLength && items * length <= uint.MaxValue
        ? items * length : throw new JsonException("no array has such lengths.");

    private sealed record Grid(int[] Lengths, TItem[] Items);
}
