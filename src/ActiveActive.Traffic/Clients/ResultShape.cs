using System.Reflection;
using Orleans.Runtime;

namespace ActiveActive.Traffic;

/// <summary>What the declared type of a result tells about it. Other results cost the router nothing.</summary>
internal static class ResultShape<T>
{
    /// <summary>Whether it is or holds grain references, and no stream: that works only with the client that has read it.</summary>
    public static readonly bool HasReferences = Parts() is var parts
        && parts.Any(typeof(IAddressable).IsAssignableFrom) && !parts.Any(part => part.Namespace == "Orleans.Streams");

    /// <summary>A generic type can name ever larger ones in its fields.</summary>
    private const int MostParts = 1000;

    private static HashSet<Type> Parts()
    {
        const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
        var parts = new HashSet<Type>();
        var open = new Queue<Type?>([typeof(T)]);
        while (parts.Count < MostParts && open.TryDequeue(out var type))
        {
            if (type is null || !parts.Add(type)) continue;
            foreach (var part in (Type?[])[type.GetElementType(), type.BaseType, .. type.GenericTypeArguments]) open.Enqueue(part);
            if (type.Namespace?.Split('.')[0] == nameof(System) || typeof(IAddressable).IsAssignableFrom(type)) continue;
            foreach (var member in type.GetFields(Declared)) open.Enqueue(member.FieldType);
        }

        return parts;
    }
}
