using System.Diagnostics.CodeAnalysis;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Import;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace ActiveActive.Silo;

/// <summary>
/// The application's default storage provider, together with the records that earlier releases kept in the site's store in its place.
/// </summary>
/// <remarks>
/// <para>Invariant: a record in the site's store, even a cleared one, is the newest. Earlier releases wrote only there, and here a change
/// goes to the application's provider first, and is acknowledged only once that record is replaced or deleted.</para>
/// <para>It is replaced while the cluster has a silo that knows only the site's store, because the grain may be activated there next.
/// Nothing is remembered between calls: Orleans migrates an activation with its state and ETag, without a read.</para>
/// </remarks>
internal sealed class MovingStorage(MovingStorage.Places places, IServiceProvider services, IActivatorProvider activators)
    : IGrainStorage, ILifecycleParticipant<ISiloLifecycle>
{
    // Not constructor parameters: they depend on much of the silo, which may depend on its storage.
    private readonly Lazy<IClusterManifestProvider> _manifests = new(services.GetRequiredService<IClusterManifestProvider>);
    private readonly Lazy<IClusterMembershipService> _members = new(services.GetRequiredService<IClusterMembershipService>);

    /// <summary>The application's provider.</summary>
    public IGrainStorage Own => places.Own;

    private StorageForms Forms => field ??= SiteProviders.FormsOf(places.Own, services);

    /// <summary>The application's provider, whether or not one of these stands in front of it.</summary>
    [return: NotNullIfNotNull(nameof(storage))]
    public static IGrainStorage? Unwrap(IGrainStorage? storage) => (storage as MovingStorage)?.Own ?? storage;

    /// <inheritdoc/>
    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (await ReadAsync<T>(places.Site, stateName, grainId) is { ETag.Length: > 0 } kept) Copy(kept, grainState);
        else await places.Own.ReadStateAsync(stateName, grainId, grainState);
    }

    /// <inheritdoc/>
    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ChangeAsync(stateName, grainId, grainState, isClear: false);

    /// <inheritdoc/>
    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ChangeAsync(stateName, grainId, grainState, isClear: true);

    /// <summary>Orleans starts a provider by looking it up under its name, which may find this.</summary>
    public void Participate(ISiloLifecycle lifecycle) => (places.Own as ILifecycleParticipant<ISiloLifecycle>)?.Participate(lifecycle);

    private static void Copy<T>(IGrainState<T> from, IGrainState<T> to)
    {
        to.State = from.State;
        to.ETag = from.ETag;
        to.RecordExists = from.RecordExists;
    }

    private async Task ChangeAsync<T>(string name, GrainId grain, IGrainState<T> state, bool isClear)
    {
        var kept = await ReadAsync<T>(places.Site, name, grain);
        var (isKept, own) = (kept.ETag is { Length: > 0 }, state);
        if (isKept)
        {
            if (kept.ETag != state.ETag)
                throw new InconsistentStateException(
                    $"the state '{name}' of {grain} has changed since it was read.", kept.ETag, state.ETag);
            own = await ReadAsync<T>(places.Own, name, grain);
            own.State = state.State;
        }

        if (!isClear) await places.Own.WriteStateAsync(name, grain, own);
        else if (!isKept || own.RecordExists) await places.Own.ClearStateAsync(name, grain, own);
        else own.State = activators.GetActivator<T>().Create();

        // A silo that is only joining is no reason to put into the site's store what the application may encrypt.
        var isShared = HasEarlierSilo(countsUnknown: isKept || !Forms.IsShapedByApplication<T>());
        if (!isKept && !isShared) return;
        try
        {
            var eTag = await FollowAsync(name, grain, own, kept.ETag, isClear, isShared);
            Copy(own, state);
            state.ETag = eTag;
        }
        catch (ActiveActiveException error) when (error.Outcome == CallOutcome.NotApplied)
        {
            throw new OutcomeUnknownException($"the state '{name}' of {grain} was stored only in part: {error.Message}");
        }
    }

    /// <summary>Brings the site's store in line with a change that the application's provider has made.</summary>
    /// <returns>The ETag that the next change has to present.</returns>
    private async Task<string?> FollowAsync<T>(string name, GrainId grain, IGrainState<T> own, string? before, bool isClear, bool isShared)
    {
        var kept = await ReadAsync<T>(places.Site, name, grain);
        // The application's provider may be Redis at the same address: then there is only one record.
        if (kept.ETag is { Length: > 0 } ? kept.ETag == own.ETag : before is { Length: > 0 }) return own.ETag;
        kept.ETag = before;
        if (isShared)
        {
            try
            {
                kept.State = own.State;
                await (isClear ? places.Site.ClearStateAsync(name, grain, kept) : places.Site.WriteStateAsync(name, grain, kept));
                if (kept.ETag is { Length: > 0 }) return kept.ETag;
            }
            catch (StateNotKeptException)
            {
                // An earlier silo could not hold this state either.
            }
        }

        if (kept.ETag is { Length: > 0 }) await places.Deleting.ClearStateAsync(name, grain, kept);
        return own.ETag;
    }

    /// <summary>Whether a silo may look for states in the site's store alone.</summary>
    /// <param name="countsUnknown">The answer for one whose manifest has not arrived.</param>
    private bool HasEarlierSilo(bool countsUnknown)
    {
        var manifests = _manifests.Value.Current.Silos;
        return _members.Value.CurrentSnapshot.Members.Values.Any(member => member.Status is SiloStatus.Active
            && (!manifests.TryGetValue(member.SiloAddress, out var manifest) ? countsUnknown
                // A silo sets the property on all its grain types, or on none.
                : !manifest.Grains.Values.First().Properties.ContainsKey(DefaultStorage.GrainProperty)));
    }

    private async Task<IGrainState<T>> ReadAsync<T>(IGrainStorage storage, string name, GrainId grain)
    {
        var state = new GrainState<T>(activators.GetActivator<T>().Create());
        await storage.ReadStateAsync(name, grain, state);
        return state;
    }

    /// <param name="Own">The application's provider.</param>
    /// <param name="Site">The site's store.</param>
    /// <param name="Deleting">The site's store, where clearing deletes the record.</param>
    internal sealed record Places(IGrainStorage Own, IGrainStorage Site, IGrainStorage Deleting);
}
