using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Nodes;
using ActiveActive.Arbitration;
using ActiveActive.Store;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Providers;
using Orleans.Serialization.Serializers;
using Orleans.Storage;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Silo.Import;

/// <summary>Reads a former state through a provider of this site, which knows its own keys and formats.</summary>
internal sealed class ProviderReader(IServiceProvider services, StateCodec states, StoredTypes types)
{
    private static readonly AsyncLocal<bool> Reading = new();
    private static readonly ConcurrentDictionary<Type, bool> SetRecordExists = new();

    /// <summary>It has stricter type constraints than other states.</summary>
    private static readonly MethodInfo ReadCommitted =
        typeof(ProviderReader).GetMethod(nameof(ReadCommittedAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    private static readonly MethodInfo Read =
        typeof(ProviderReader).GetMethod(nameof(HasOneAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <summary>Whether the caller is a provider that is read for an import: it may be built on another, which has a stand-in.</summary>
    public static bool IsReading => Reading.Value;

    /// <summary>Long enough for a slow database, but below the callers' timeout.</summary>
    public TimeSpan Patience => TimeSpan.FromSeconds(
        Math.Max(5, services.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout.TotalSeconds / 2));

    private JsonGrainStorageSerializer Json => field ??= ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(services);

    /// <summary>Lets the rest of the calling method reach providers behind their stand-ins, with a state of some class.</summary>
    public void BeginDirectUse(Type state)
    {
        Reading.Value = true;
        types.Allow(state);
    }

    /// <summary>The provider for transactions alone that has a name. Orleans prefers it to an ordinary one.</summary>
    public ITransactionalStateStorageFactory? TransactionalOf(string provider) =>
        (provider == ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME ? services.GetService<ITransactionalStateStorageFactory>() : null)
        ?? services.GetKeyedService<ITransactionalStateStorageFactory>(provider);

    /// <returns>Null if there is no such state, or no storage.</returns>
    /// <exception cref="SiteUnavailableException">The provider did not answer, or the state is unreadable.</exception>
    public async Task<IGrainState<T>?> ReadAsync<T>(IGrainStorage? storage, FormerState state)
    {
        BeginDirectUse(typeof(T));
        try
        {
            return await (state.IsTransactional
                ? (Task<IGrainState<T>?>)ReadCommitted.MakeGenericMethod(typeof(T)).Invoke(this, [storage, state])!
                : ReadStoredAsync<T>(storage, state)).WaitAsync(Patience);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new SiteUnavailableException(
                $"the state '{state.Name}' of {state.Grain} cannot be read from the storage '{state.Provider}': "
                + $"{error.Message} Nothing was changed.");
        }
    }

    /// <summary>Whether there is such a state of a class.</summary>
    /// <returns>Null if the provider did not answer, or the state is unreadable as that class.</returns>
    public Task<bool?> HasAsync(Type type, IGrainStorage storage, FormerState state) =>
        (Task<bool?>)Read.MakeGenericMethod(type).Invoke(this, [storage, state])!;

    private async Task<bool?> HasOneAsync<T>(IGrainStorage storage, FormerState state)
    {
        try
        {
            return await ReadAsync<T>(storage, state) is not null;
        }
        catch (SiteUnavailableException)
        {
            return null;
        }
    }

    private async Task<IGrainState<T>?> ReadCommittedAsync<T>(IGrainStorage? storage, FormerState state) where T : class, new()
    {
        if (TransactionalOf(state.Provider) is { } factory)
        {
            var loaded = await factory.Create<T>(state.Name, AbsentGrain.Of(state.Grain, services)).Load();
            return Committed(loaded.CommittedState, loaded.CommittedSequenceId, loaded.PendingStates);
        }

        return await ReadStoredAsync<TransactionalStateRecord<T>>(storage, state) is { State: { } record }
            ? Committed(record.CommittedState, record.CommittedSequenceId, record.PendingStates) : null;

        // Only the old application can find out whether such a transaction has committed.
        static GrainState<T>? Committed(T value, long sequence, IEnumerable<PendingTransactionState<T>> pending) =>
            pending.Any(one => one.SequenceId > sequence)
                ? throw new InvalidOperationException(
                    "it is in the middle of a transaction. "
                    + "Start the former application, read this grain in a transaction, and stop it again.")
                : sequence > 0 ? new(value, $"{sequence}") : null;
    }

    private async Task<IGrainState<T>?> ReadStoredAsync<T>(IGrainStorage? storage, FormerState state)
    {
        if (storage is null) return null;
        var setsRecordExists = SetRecordExists.GetOrAdd(
            MovingStorage.Unwrap(storage).GetType(),
            static type => type == typeof(StateClassStorage) || OrleansRegistrations.IsOrleans(type.Assembly));
        // As Orleans does, since a provider may fill the object that it is given.
        var held = new GrainState<T>(New<T>());
        var (given, before) = (held.State, setsRecordExists ? null : PictureOf(held.State));
        await storage.ReadStateAsync(state.Name, state.Grain, held);
        if (held.State is null) return null;
        if (held.RecordExists || setsRecordExists) return held.RecordExists ? held : null;
        // A provider need not set RecordExists: Orleans shows the grain whatever it has put there. For no record, many put a new object.
        var after = PictureOf(held.State);
        var isNew = (object)held.State == (object?)given
            ? JsonNode.DeepEquals(after, before) : HasOnlyInitial(after, before, PictureOf(New<T>()));
        return isNew ? null : held;
    }

    public T New<T>() => typeof(T) == typeof(string) || typeof(T).IsArray || typeof(T).IsAbstract
        ? default! : services.GetRequiredService<IActivatorProvider>().GetActivator<T>().Create();

    /// <summary>Whether an object is like two new ones wherever those are like each other: an initial Guid differs every time.</summary>
    private static bool HasOnlyInitial(JsonNode? found, JsonNode? one, JsonNode? other) =>
        (found, one, other) is (JsonObject members, JsonObject first, JsonObject second)
            ? members.Concat(first).All(member => HasOnlyInitial(members[member.Key], first[member.Key], second[member.Key]))
            : JsonNode.DeepEquals(found, one) || !JsonNode.DeepEquals(one, other);

    /// <returns>Null if it cannot be stored, as may be so with an object that is still blank.</returns>
    public JsonNode? PictureOf<T>(T? state)
    {
        try
        {
            return JsonNode.Parse(states.WithoutComputed.Picture(state).AsSpan(StateCodec.HeaderBytes));
        }
        catch (StateNotKeptException)
        {
            try
            {
                return JsonNode.Parse(Json.Serialize(state).ToMemory().Span);
            }
            catch (Newtonsoft.Json.JsonException)
            {
                return null;
            }
        }
    }

    /// <summary>Tells a provider for transactions which grain is meant. That may be active in the other site.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    internal class AbsentGrain : DispatchProxy
    {
        private (GrainId Id, IServiceProvider Services) _of;

        public static IGrainContext Of(GrainId grain, IServiceProvider services)
        {
            var context = Create<IGrainContext, AbsentGrain>();
            ((AbsentGrain)context)._of = (grain, services);
            return context;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod?.Name switch
        {
            $"get_{nameof(IGrainContext.GrainId)}" => _of.Id,
            $"get_{nameof(IGrainContext.GrainReference)}" => _of.Services.GetRequiredService<IGrainFactory>().GetGrain(_of.Id),
            $"get_{nameof(IGrainContext.ActivationServices)}" => _of.Services,
            var member => throw new NotSupportedException(
                $"it asks for {member} of an active grain. List it in Sharing:KeepProviders, or set Sharing:Import=None to start empty."),
        };
    }
}

/// <summary>A state as its former provider knows it.</summary>
internal sealed record FormerState(string Provider, string Name, GrainId Grain, bool IsTransactional = false);
