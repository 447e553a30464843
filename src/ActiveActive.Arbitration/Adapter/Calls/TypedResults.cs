using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>
/// Gives a response the result type that its method declares, as Orleans does. A codec may rely on that type and not write it, so a result
/// that is sent as an <see cref="object"/> cannot always be read.
/// </summary>
internal static class TypedResults
{
    private static readonly MethodInfo Make = typeof(TypedResults).GetMethod(nameof(Typed), BindingFlags.Static | BindingFlags.NonPublic)!;

    /// <summary>By the class of the request, which has the type arguments of a generic interface or method.</summary>
    private static readonly ConcurrentDictionary<Type, Func<object?, Response>> Makers = new();

    public static Response Of(IInvokable request, object? result) =>
        Makers.GetOrAdd(request.GetType(), static (_, request) => MakerOf(request.GetMethod().ReturnType), request)(result);

    private static Func<object?, Response> MakerOf(Type returned) => returned.GenericTypeArguments is [var result]
        ? Make.MakeGenericMethod(result).CreateDelegate<Func<object?, Response>>()
        : Response.FromResult;

    /// <summary>A filter may have replaced the result with one of another type.</summary>
    private static Response Typed<T>(object? result) => result is T typed ? Response.FromResult(typed) : Response.FromResult(result);
}
