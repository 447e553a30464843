using System.Reflection;

namespace ActiveActive.Tests.Gateway;

/// <summary>An interface whose every method is one function.</summary>
public class Stub<T> : DispatchProxy where T : class
{
    private Func<MethodInfo, object?[], object?> _answer = null!;

    internal static T Of(Func<MethodInfo, object?[], object?> answer)
    {
        var stub = Create<T, Stub<T>>();
        ((Stub<T>)(object)stub)._answer = answer;
        return stub;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _answer(targetMethod!, args ?? []);
}
