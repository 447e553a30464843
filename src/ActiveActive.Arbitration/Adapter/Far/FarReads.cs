using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.CodeGeneration;
using Orleans.Metadata;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Arbitration;

/// <summary>Answers reads that allow staleness from the far site's copy, for grains with <see cref="FarReadsAttribute"/> (S25).</summary>
internal sealed class FarReads(FarSiteRuntime far, IStrongStateCodec codec, IServiceProvider services)
{
    private static readonly MethodInfo Make = typeof(FarReads).GetMethod(nameof(Open), BindingFlags.Static | BindingFlags.NonPublic)!;

    private readonly ConcurrentDictionary<GrainType, Reader?> _readers = new();

    private delegate object? Opener(byte[] stored, StrongStateAttribute state, IStrongStateCodec codec);

    /// <summary>Ours are about owners. Resolved late: one of them depends on this class.</summary>
    private IIncomingGrainCallFilter[] Filters =>
        field ??= [.. services.GetServices<IIncomingGrainCallFilter>().Where(filter => filter.GetType().Assembly != GetType().Assembly)];

    private DeepCopier<Response> Responses => field ??= services.GetRequiredService<DeepCopier<Response>>();

    /// <summary>What keeps a class with the attribute from being read this way; null if nothing does.</summary>
    public static string? FindProblem(Type grainClass) =>
        grainClass.GetConstructors() is not [var constructor] ? "it must have one public constructor"
        : constructor.GetParameters().Where(p => p.GetCustomAttributes().Any(a => a is IFacetMetadata)).ToArray() is var states
            && (states.Length == 0 || states.Any(p => StrongGrainClass.FormOf(p) != StrongStateForm.Strong))
            ? "it must have states, and each must be an IStrongState"
        : grainClass.IsAssignableTo(typeof(IDisposable)) || grainClass.IsAssignableTo(typeof(IAsyncDisposable))
            ? "it must not need to be disposed of" : null;

    /// <summary>At a relay: runs the call on an instance of its own, if it allows the copy's age.</summary>
    /// <returns>False if it has to go to the owner.</returns>
    public async ValueTask<bool> TryAnswerAsync(IIncomingGrainCallContext call, IRequest request, GroupId group)
    {
        // Not for the calls that it makes.
        if (RequestContext.Get(FarReadsAttribute.Bound) is not TimeSpan bound || !RequestContext.Remove(FarReadsAttribute.Bound)
            || !far.IsFollowing || (request.Options & InvokeMethodOptions.ReadOnly) == 0 || request is TransactionRequestBase
            || request.GetTarget() is not StrongRelay || request.GetInterfaceType().IsAssignableTo(typeof(IGrainExtension))
            || _readers.GetOrAdd(call.TargetId.Type, ReaderOf) is not { } reader) return false;
        if (await ReadAsync(call.TargetId, group, reader, bound) is not { } states) return false;
        var next = 0;
        var grain = reader.Constructor.Invoke(BindingFlags.DoNotWrapExceptions, null,
            [.. reader.Constructor.GetParameters().Select(p => p.IsDefined(typeof(StrongStateAttribute)) ? states[next++] : Service(p))],
            null);
        request.SetTarget(new Target(grain));
        var source = CallSource.Take(call);
        HiddenContext.Hide();
        var filters = IncomingCall.FiltersOf(grain, IOccasionalFilter.Among(Filters, call));
        await new IncomingCall(call, source, grain, filters, Responses).Invoke();
        return true;

        object? Service(ParameterInfo parameter) => parameter.GetCustomAttribute<FromKeyedServicesAttribute>() is { } keyed
            ? call.TargetContext.ActivationServices.GetRequiredKeyedService(parameter.ParameterType, keyed.Key)
            : call.TargetContext.ActivationServices.GetService(parameter.ParameterType) ?? parameter.DefaultValue;
    }

    /// <returns>Null if only the owner knows the state: a transaction has prepared it, or it is yet to be imported.</returns>
    private static CopiedState<T>? Open<T>(byte[] stored, StrongStateAttribute state, IStrongStateCodec codec) where T : class, new()
    {
        if (PreparedState.TryDecode(stored) is not null) return null;
        var bytes = Envelope.Open(stored).State;
        if (state.ImportFrom is { } provider && codec is JsonStrongStateCodec json) codec = json.After(provider);
        return !bytes.IsEmpty ? new(codec.Decode<T>(bytes)) : state.ImportFrom is null ? new(new T()) : null;
    }

    private async Task<object[]?> ReadAsync(GrainId grain, GroupId group, Reader reader, TimeSpan bound)
    {
        try
        {
            var stored = await services.GetRequiredService<IGrainFactory>().GetGrain<IFarSiteGrain>(0)
                .ReadAsync(group, [.. reader.States.Select(state => StateRecord.CellOf(grain, state.Attribute.Name))], bound);
            object[] states =
                [.. (stored ?? []).Zip(reader.States, (cell, state) => state.Open(cell, state.Attribute, codec)).OfType<object>()];
            return states.Length == reader.States.Length ? states : null;
        }
        catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException or FormatException)
        {
            return null;
        }
    }

    private Reader? ReaderOf(GrainType type)
    {
        if (!services.GetRequiredService<GrainClassMap>().TryGetGrainClass(type, out var grainClass)
            || !grainClass.IsDefined(typeof(FarReadsAttribute), inherit: false)) return null;
        var constructor = grainClass.GetConstructors()[0];
        return new(constructor, [.. from parameter in constructor.GetParameters()
                                    let state = parameter.GetCustomAttribute<StrongStateAttribute>()
                                    where state is not null
                                    select (state, Make.MakeGenericMethod(StrongGrainClass.StateOf(parameter)).CreateDelegate<Opener>())]);
    }

    private sealed record Reader(ConstructorInfo Constructor, (StrongStateAttribute Attribute, Opener Open)[] States);

    private sealed class Target(object grain) : ITargetHolder
    {
        public object GetTarget() => grain;

        public object? GetComponent(Type componentType) => null;
    }
}

/// <summary>A strong state as the far site has it. It can only be read.</summary>
internal sealed class CopiedState<T>(T value) : IStrongState<T> where T : class, new()
{
    public T Value => value;

    public FencingToken Token => throw Refusal("use the fencing token");

    public CancellationToken OwnershipLost => CancellationToken.None;

    public Task<TResult> UpdateAsync<TResult>(
        Func<T, TResult> operation, OperationId id = default, CancellationToken cancellationToken = default) => throw Refusal("write");

    public Task<TResult> ReplaceAsync<TResult>(
        Func<T, (T State, TResult Result)> operation, OperationId id = default, CancellationToken cancellationToken = default) =>
        throw Refusal("write");

    private static ConflictException Refusal(string what) =>
        new($"a read of the far site's copy cannot {what}: remove [ReadOnly] from the method, or [FarReads] from the grain.");
}
