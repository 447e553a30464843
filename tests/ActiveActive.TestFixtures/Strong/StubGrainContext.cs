using System.Reflection;

namespace ActiveActive.Tests.Strong;

/// <summary>The context of an activation, as far as a lease needs it.</summary>
public class StubGrainContext : DispatchProxy
{
    private GrainId _grain;

    public TaskCompletionSource Told { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static StubGrainContext Of(GrainId grain)
    {
        var context = (StubGrainContext)(object)Create<IGrainContext, StubGrainContext>();
        context._grain = grain;
        return context;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.Name == "get_GrainId") return _grain;
        Assert.Equal(nameof(IGrainContext.Deactivate), targetMethod.Name);
        Told.TrySetResult();
        return null;
    }
}
