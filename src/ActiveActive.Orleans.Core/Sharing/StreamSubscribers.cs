using System.Reflection;
using Orleans.Streams;

namespace ActiveActive.Silo;

/// <summary>Recognises most grain classes that subscribe to streams, to name them in a warning. It is given anyway.</summary>
internal static class StreamSubscribers
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    /// <summary>An explicit subscription needs a method that takes tokens. That of a lambda may be in a nested class.</summary>
    public static bool Includes(Type type) => type.IsDefined(typeof(ImplicitStreamSubscriptionAttribute))
        || type.GetNestedTypes(Declared).Append(type).SelectMany(one => one.GetMethods(Declared)).Any(TakesTokens)
        || (type.BaseType is { } parent && Includes(parent));

    private static bool TakesTokens(MethodInfo method)
    {
        try
        {
            return Array.Exists(method.GetParameters(), parameter => IsOfDelivery(parameter.ParameterType));
        }
        catch (Exception error) when (error is IOException or TypeLoadException)
        {
            return false; // it needs an assembly that is not deployed, so it never runs
        }
    }

    private static bool IsOfDelivery(Type type) => type == typeof(StreamSequenceToken)
        || (type.GenericTypeArguments is [{ IsGenericType: true } item] && item.GetGenericTypeDefinition() == typeof(SequentialItem<>));
}
