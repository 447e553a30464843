using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Providers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>Takes the place of a storage provider: shared states go to strong state, and all others to the provider as before.</summary>
internal class StandInStorage : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>, IControllable
{
    private static readonly ConcurrentDictionary<string, ConstructorInfo> Subclasses = new();

    private readonly SharedGrains _grains;
    private readonly StrongGrainStorage _strong;

    public StandInStorage(string name, IGrainStorage original, IServiceProvider services)
    {
        (Original, _grains) = (original, services.GetRequiredService<SharedGrains>());
        _strong = new(name, SiteProviders.FormsOf(original, services), services);
    }

    public IGrainStorage Original { get; }

    /// <summary>Makes a stand-in whose class has the provider's name. Orleans puts that name into spans, metrics and errors.</summary>
    public static StandInStorage Cover(string name, IGrainStorage original, IServiceProvider services) => (StandInStorage)Subclasses
        .GetOrAdd(MovingStorage.Unwrap(original)!.GetType().Name, DefineSubclass)
        .Invoke(BindingFlags.DoNotWrapExceptions, null, [name, original, services], null);

    /// <summary>The provider itself, whether or not it has a stand-in.</summary>
    public static IGrainStorage Behind(IGrainStorage storage) => (storage as StandInStorage)?.Original ?? storage;

    /// <inheritdoc/>
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        For(stateName, grainId).ReadStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        For(stateName, grainId).WriteStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        For(stateName, grainId).ClearStateAsync(stateName, grainId, grainState);

    /// <inheritdoc/>
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        For(stateName, grainId).ReadStateAsync(stateName, grainId, grainState, cancellationToken);

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        For(stateName, grainId).WriteStateAsync(stateName, grainId, grainState, cancellationToken);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken) =>
        For(stateName, grainId).ClearStateAsync(stateName, grainId, grainState, cancellationToken);

    /// <summary>Orleans starts a provider by looking it up under its name, which finds this.</summary>
    public void Participate(ISiloLifecycle lifecycle) => (Original as ILifecycleParticipant<ISiloLifecycle>)?.Participate(lifecycle);

    /// <inheritdoc/>
    public Task<object?> ExecuteCommand(int command, object? arg) => ((IControllable)Original).ExecuteCommand(command, arg);

    /// <summary>The one that has a state.</summary>
    public IGrainStorage For(string state, GrainId grain) =>
        _grains.Shares(grain, state) && !ProviderReader.IsReading ? _strong : Original;

    private static ConstructorInfo DefineSubclass(string name)
    {
        var access = new CustomAttributeBuilder(
            typeof(IgnoresAccessChecksToAttribute).GetConstructor([typeof(string)])!, [typeof(StandInStorage).Assembly.GetName().Name]);
        var type = AssemblyBuilder.DefineDynamicAssembly(new(nameof(StandInStorage)), AssemblyBuilderAccess.Run, [access])
            .DefineDynamicModule(nameof(StandInStorage)).DefineType(name, TypeAttributes.Sealed, typeof(StandInStorage));
        Type[] parameters = [typeof(string), typeof(IGrainStorage), typeof(IServiceProvider)];
        var code = type.DefineConstructor(MethodAttributes.Public, CallingConventions.Standard, parameters).GetILGenerator();
        foreach (var argument in (OpCode[])[OpCodes.Ldarg_0, OpCodes.Ldarg_1, OpCodes.Ldarg_2, OpCodes.Ldarg_3]) code.Emit(argument);
        code.Emit(OpCodes.Call, typeof(StandInStorage).GetConstructor(parameters)!);
        code.Emit(OpCodes.Ret);
        return type.CreateType().GetConstructor(parameters)!;
    }
}
