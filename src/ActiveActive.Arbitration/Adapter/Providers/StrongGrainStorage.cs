using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace ActiveActive.Arbitration;

/// <summary>
/// Strong state as an Orleans storage provider (S15). A grain with one activation reaches its own states in its silo; any other code goes
/// through the holder of the grain's group. Thread-safe.
/// </summary>
/// <param name="provider">Its name. That is no part of a state's identity, so it can change.</param>
/// <param name="forms">Writes and reads the states.</param>
/// <param name="services">The silo's.</param>
internal sealed class StrongGrainStorage(string provider, StorageForms forms, IServiceProvider services) : IGrainStorage
{
    public StorageForms Forms => forms;

    // Resolved late: much of the silo may depend on its storage.
    private IStateHost Engine => field ??= services.GetRequiredService<IStateHost>();

    private IFormerStorage? Former => field ??= services.GetService<IFormerStorage>();

    private IGrainContextAccessor Contexts => field ??= services.GetRequiredService<IGrainContextAccessor>();

    private IStateRecords?[] Groups => field ??= new IStateRecords?[Engine.Groups];

    /// <inheritdoc/>
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var own = OwnActivation(grainId);
        // A relay has the grain's constructor arguments only for its replicated states.
        if (own is { IsRelay: true }) return;
        try
        {
            var record = await ReadAsync<T>(own, stateName, grainId);
            var eTag = record.ETag;
            var state = eTag is null ? New<T>() : forms.Read<T>(record.Bytes, stateName, grainId, isWrittenBack: true);
            Set(grainState, state ?? New<T>(), eTag);
        }
        catch (ActiveActiveException refusal) when (own is { HasStarted: false })
        {
            ActivationLease.Abandon(own.Context, refusal);
            throw;
        }
    }

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ScopeOf(grainId, out var own) is { } scope
            ? EncloseAsync(scope, stateName, grainId, grainState)
            : StoreAsync(own, stateName, grainId, grainState, Envelope.None);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ScopeOf(grainId, out _)?.WriteAsync(envelope => ClearAsync(stateName, grainId, grainState, envelope))
        ?? ClearAsync(stateName, grainId, grainState, Envelope.None);

    /// <summary>Writes a state. Only the grain's own activation has anything in the envelope.</summary>
    public Task WriteAsync<T>(string state, GrainId grain, IGrainState<T> holder, Envelope envelope) =>
        StoreAsync(OwnActivation(grain), state, grain, holder, envelope);

    /// <summary>Clears it likewise.</summary>
    public async Task ClearAsync<T>(string state, GrainId grain, IGrainState<T> holder, Envelope envelope)
    {
        var mark = await MarkOfClearedAsync<T>(state, grain);
        await StoreAsync(OwnActivation(grain), state, grain, holder, envelope, mark);
    }

    /// <summary>What a cleared state leaves in its cell, which may be nothing.</summary>
    public async Task<byte[]> MarkOfClearedAsync<T>(string state, GrainId grain) =>
        await MayBeImportedAsync<T>(state, grain) ? StorageForms.Cleared : [];

    /// <summary>The state in a record, or else the provider's, for a caller that imports it in another form; null if none.</summary>
    public async Task<T?> PeekAsync<T>(string state, GrainId grain, StateRecord record) where T : class =>
        record.ETag is not null ? forms.Read<T>(record.Bytes, state, grain)
        : record.Bytes.IsEmpty && Former is not null ? (await Former.ReadAsync<T>(provider, state, grain))?.State : null;

    private static void Set<T>(IGrainState<T> holder, T state, string? eTag)
    {
        holder.State = state;
        holder.ETag = eTag;
        holder.RecordExists = eTag is not null;
    }

    private async Task<StateRecord> ReadAsync<T>(StrongActivation? own, string state, GrainId grain)
    {
        if (services.GetService<IStateKinds>() is { } kinds) await kinds.RequireSharedAsync(grain, state);
        var (records, cell) = RecordsOf(own, state, grain);
        var record = await records.ReadAsync(cell);
        if (record.Bytes.IsEmpty && Former is not null && await ReadFormerAsync<T>(Former, state, grain) is { } found)
            record = await records.SeedAsync(cell, forms.Encode(found.State));
        own?.Records?.OnImported(state);
        return record;
    }

    /// <summary>Only reads of the site's store take turns. The application's database gets as many at once as in Orleans.</summary>
    private Task<IGrainState<T>?> ReadFormerAsync<T>(IFormerStorage former, string state, GrainId grain) => former.IsDatabase(provider)
        ? former.ReadAsync<T>(provider, state, grain)
        : Engine.Windows.ImportAsync(() => former.ReadAsync<T>(provider, state, grain));

    private CommitScope? ScopeOf(GrainId grain, out StrongActivation? own)
    {
        own = OwnActivation(grain);
        own?.RequireTrust();
        return CommitScope.Of(own?.Context);
    }

    private Task EncloseAsync<T>(CommitScope scope, string state, GrainId grain, IGrainState<T> holder) =>
        scope.WriteAsync(envelope => WriteAsync(state, grain, holder, envelope));

    /// <summary>Commits a state, or else the mark that clears it.</summary>
    private async Task StoreAsync<T>(
        StrongActivation? own, string state, GrainId grain, IGrainState<T> holder, Envelope envelope, byte[]? mark = null)
    {
        var (bytes, eTag) = (mark ?? forms.Encode(holder.State), holder.ETag);
        using var span = StateTraces.Begin("strong change", grain, state);

        // A writer that has not read must not take a state for new that has yet to be imported.
        if (string.IsNullOrEmpty(eTag) && own?.Records?.HasImported(state) != true) await ReadAsync<T>(own, state, grain);
        CallEffects.CallStep? step = null;
        try
        {
            var (records, cell) = RecordsOf(own, state, grain);
            step = CallEffects.Current?.BeginStep();
            eTag = records is GrainRecords held
                ? (await held.RunAsync(RecordRequest.ToWrite(cell, bytes, eTag, envelope))).ETagOf(bytes)
                : await records.WriteAsync(cell, bytes, eTag);
        }
        catch (ActiveActiveException error)
        {
            step?.OnFailed(error);
            if (own is not null) IRefusalLog.Tell(own.Context, error);
            throw;
        }

        if (mark is null) (holder.ETag, holder.RecordExists) = (eTag, true);
        else Set(holder, New<T>(), eTag: null);
    }

    /// <summary>Only then does a cleared state have to leave a mark.</summary>
    private async Task<bool> MayBeImportedAsync<T>(string state, GrainId grain)
    {
        try
        {
            // An export may have left a row in a site that this one does not ask.
            if (Engine.Export.HasBegun && Former?.IsDatabase(provider) == true) return true;
            return Former is not null && (Former.IsUnread(provider) || await Former.MayHaveAsync<T>(provider, state, grain));
        }
        catch (ActiveActiveException)
        {
            return true;
        }
    }

    private StrongActivation? OwnActivation(GrainId grain) =>
        Contexts.GrainContext is { } running && running.GrainId == grain ? running.GetComponent<StrongActivation>() : null;

    private (IStateRecords Records, string Cell) RecordsOf(StrongActivation? own, string state, GrainId grain)
    {
        if (own?.Lease is null)
        {
            services.GetRequiredService<ProviderClaims>().Claim(grain, state, provider);
            var group = Engine.GroupOf(grain);
            var grains = services.GetRequiredService<IGrainFactory>();
            return (Groups[group.Value] ??= GroupRecordsGrain.Of(grains, group, Engine.Groups), StateRecord.CellOf(grain, state));
        }

        var (first, cell) = own.Claim(state, provider);
        return first == provider ? (own.UseRecords(), cell) : throw ProviderClaims.Refusal(grain, state, first, provider);
    }

    private T New<T>() => services.GetRequiredService<IActivatorProvider>().GetActivator<T>().Create();
}
