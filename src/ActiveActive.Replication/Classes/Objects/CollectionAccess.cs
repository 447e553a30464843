using System.Collections.Concurrent;
using System.Collections.Immutable;

namespace ActiveActive.Replication;

/// <summary>Reads and refills the collections of one type. Thread-safe.</summary>
internal abstract class CollectionAccess
{
    public bool IsArray { get; private set; }

    /// <summary>The access to a collection; null if it does not enumerate what it stores.</summary>
    /// <param name="type">The collection.</param>
    /// <param name="key">A dictionary's keys; null for any other collection.</param>
    /// <param name="entry">Its entries.</param>
    public static CollectionAccess? To(Type type, Type? key, Type entry)
    {
        var enumerated = key is null ? entry : typeof(KeyValuePair<,>).MakeGenericType(key, entry);
        if (!typeof(IEnumerable<>).MakeGenericType(enumerated).IsAssignableFrom(type)) return null;
        var made = key is null ? typeof(SequenceAccess<>).MakeGenericType(entry) : typeof(DictionaryAccess<,>).MakeGenericType(key, entry);
        var access = (CollectionAccess)Activator.CreateInstance(made)!;
        access.IsArray = type.IsArray;
        return access;
    }

    /// <summary>Whether it is a struct that was never initialized, and is stored as null.</summary>
    public virtual bool IsDefault(object collection) => false;

    /// <summary>Its entries, or a dictionary's values, in the order that they are stored in.</summary>
    public abstract object?[] ValuesOf(object collection);

    /// <summary>Makes a collection hold what another does, but with the given objects as values.</summary>
    /// <returns>The collection, or one to replace it if it cannot be changed.</returns>
    public abstract object Refill(object collection, object model, object?[] values);
}

internal sealed class SequenceAccess<T> : CollectionAccess
{
    public override bool IsDefault(object collection) =>
        collection is ImmutableArray<T> { IsDefault: true } or ArraySegment<T> { Array: null };

    public override object?[] ValuesOf(object collection) => [.. ((IEnumerable<T>)collection).Select(static entry => (object?)entry)];

    public override object Refill(object collection, object model, object?[] values)
    {
        var entries = Array.ConvertAll(values, static value => (T)value!);
        switch (collection)
        {
            case T[] array when array.Length == entries.Length: entries.CopyTo(array, 0); break;
            case T[]: return entries;
            case ImmutableArray<T>: return entries.ToImmutableArray();
            case ImmutableList<T>: return entries.ToImmutableList();
            case Queue<T> queue: Fill(queue.Clear, queue.Enqueue, entries); break;
            case ConcurrentQueue<T> queue: Fill(queue.Clear, queue.Enqueue, entries); break;
            case Stack<T> stack: Fill(stack.Clear, stack.Push, entries.Reverse()); break;
            case ConcurrentStack<T> stack: Fill(stack.Clear, stack.Push, entries.Reverse()); break;
            case ConcurrentBag<T> bag: Fill(bag.Clear, bag.Add, entries.Reverse()); break;
            case ICollection<T> { IsReadOnly: false } other: Fill(other.Clear, other.Add, entries); break;
            default: return model;
        }

        return collection;
    }

    private static void Fill(Action clear, Action<T> add, IEnumerable<T> entries)
    {
        clear();
        foreach (var entry in entries) add(entry);
    }
}

internal sealed class DictionaryAccess<TKey, TValue> : CollectionAccess where TKey : notnull
{
    public override object?[] ValuesOf(object collection) =>
        [.. ((IEnumerable<KeyValuePair<TKey, TValue>>)collection).Select(static entry => (object?)entry.Value)];

    public override object Refill(object collection, object model, object?[] values)
    {
        var entries = ((IEnumerable<KeyValuePair<TKey, TValue>>)model)
            .Select((entry, at) => KeyValuePair.Create(entry.Key, (TValue)values[at]!));
        if (collection is not IDictionary<TKey, TValue> { IsReadOnly: false } dictionary)
            return model is IImmutableDictionary<TKey, TValue> immutable ? immutable.SetItems(entries) : model;
        dictionary.Clear();
        foreach (var (key, value) in entries) dictionary[key] = value;
        return collection;
    }
}
