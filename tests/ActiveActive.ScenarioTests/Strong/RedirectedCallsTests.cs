using System.Reflection;
using ActiveActive.Arbitration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.GrainReferences;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>S1: a call that is redirected within the cluster is the same call again.</summary>
public sealed class RedirectedCallsTests
{
    [Fact]
    public async Task Redirect_AfterTheFirstAttemptClearedTheRequest_SendsTheSameArguments()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var orleans = new Refusing(new NotOwnerException(world.GroupOf("k"), A, "a-1", 1));
        var calls = new RedirectedCalls(orleans, world["a-1"].Services);
        var target = (GrainReference)GrainOf(world["a-1"], "k");

        Assert.Equal(7, await calls.InvokeMethodAsync<int>(target, new Request(5L, OperationId.Parse("once")), InvokeMethodOptions.None));
        Assert.Equal(["5 once", "5 once"], orleans.Sent);
    }

    [Fact]
    public Task Redirect_ToAnotherSite_IsTheAnswer() => AssertNotFollowedAsync(world => new(world.GroupOf("k"), B, "b-1", 1));

    /// <summary>It came from a grain that the callee called, so it says nothing about where the callee is.</summary>
    [Fact]
    public Task Redirect_OfAnotherGroup_IsTheAnswer() =>
        AssertNotFollowedAsync(world => new(world.Groups.First(g => g != world.GroupOf("k")), A, "a-1", 1));

    /// <summary>Grains without strong state pay nothing for it.</summary>
    [Fact]
    public async Task Reference_ToAnOrdinaryGrain_IsOrleansOwn()
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var provider = world["a-1"].Services.GetServices<IGrainReferenceActivatorProvider>().OfType<StrongReferenceProvider>().Single();
        var (strong, ordinary) =
            ((GrainReference)GrainOf(world["a-1"], "k"), (GrainReference)world["a-1"].Grains.GetGrain<IStrongOwnershipGrain>(0));

        Assert.True(provider.TryGet(strong.GrainId.Type, strong.InterfaceType, out _));
        Assert.False(provider.TryGet(ordinary.GrainId.Type, ordinary.InterfaceType, out _));
    }

    private static async Task AssertNotFollowedAsync(Func<StrongWorld, NotOwnerException> redirect)
    {
        await using var world = await StrongWorld.StartAsync(silosAtA: 1);
        var orleans = new Refusing(redirect(world));
        var calls = new RedirectedCalls(orleans, world["a-1"].Services);

        await Assert.ThrowsAsync<NotOwnerException>(
            () => calls.InvokeMethodAsync((GrainReference)GrainOf(world["a-1"], "k"), new Request(5L, default), InvokeMethodOptions.None)
            .AsTask());
        Assert.Single(orleans.Sent);
    }

    /// <summary>Refuses the first attempt and answers the second, as a silo in the same process would, which clears the request.</summary>
    private sealed class Refusing(NotOwnerException refusal) : IGrainReferenceRuntime
    {
        public List<string> Sent { get; } = [];

        public async ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options)
        {
            await InvokeMethodAsync(reference, request, options);
            return (T)(object)7;
        }

        public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options)
        {
            Sent.Add($"{request.GetArgument(0)} {request.GetArgument(1)}");
            request.Dispose();
            return Sent.Count == 1 ? ValueTask.FromException(refusal) : ValueTask.CompletedTask;
        }

        public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            throw new NotSupportedException();

        public object Cast(IAddressable grain, Type interfaceType) => throw new NotSupportedException();
    }

    private sealed class Request(params object?[] arguments) : RequestBase
    {
        public override int GetArgumentCount() => arguments.Length;

        public override object GetArgument(int index) => arguments[index]!;

        public override void SetArgument(int index, object value) => arguments[index] = value;

        public override void Dispose() => Array.Clear(arguments);

        public override ValueTask<Response> Invoke() => throw new NotSupportedException();

        public override object GetTarget() => throw new NotSupportedException();

        public override void SetTarget(ITargetHolder holder) => throw new NotSupportedException();

        public override string GetMethodName() => "Add";

        public override string GetInterfaceName() => "test";

        public override string GetActivityName() => "test/Add";

        public override Type GetInterfaceType() => typeof(ITallyGrain);

        public override MethodInfo GetMethod() => throw new NotSupportedException();
    }
}
