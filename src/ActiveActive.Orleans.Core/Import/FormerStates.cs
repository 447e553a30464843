using System.Buffers;
using System.Reflection;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using Orleans.Metadata;

namespace ActiveActive.Silo.Import;

/// <summary>
/// Reads grain state from before the migration through the application's former storage providers, which know their own keys and formats.
/// Each site reads its own and asks the others for theirs.
/// </summary>
internal sealed class FormerStates(
    IServiceProvider services, StateCodec states, SiteProviders providers, ProviderReader reader, SharedImports shared, SharedGrains grains,
    OldDatabases databases) : IFormerStates
{
    /// <summary>Resolved lazily: the link is built with its handlers, one of which depends on this.</summary>
    private ISiteLink Link => services.GetRequiredService<ISiteLink>();

    /// <inheritdoc/>
    public IReadOnlyList<SiteId> Sites =>
        [.. services.GetService<ISiteList>().PastAndPresent(Link.Peers.Select(peer => peer.Site)).Append(Link.Site).Order()];

    /// <inheritdoc/>
    public bool ComparesSites => grains.Options.Import != SharingImport.OwnSite;

    /// <inheritdoc/>
    public bool WereExported => services.GetService<ISiloContext>()?.Export.HasBegun == true;

    /// <inheritdoc/>
    public async Task<T?> ReadAsync<T>(SiteId site, IImportedState from, GrainId grain, bool withShared) where T : class
    {
        var state = new FormerState(from.ImportFrom!, from.ImportState ?? from.Name, grain);
        if (from is StrongStateAttribute { IsStandIn: true })
            return (await shared.ReadAsync<T>(site, state with { IsTransactional = true }))?.State;
        if (from is ReplicatedStateAttribute && services.GetService<StateKinds>() is { AreKnown: false })
            throw new SiteUnavailableException(
                $"this site's store is new, and only the arbiter knows whether the state '{state.Name}' of {grain} was shared. "
                + "Nothing was changed. Try again when it answers.");
        // Once strong state has stood in for the provider, it has the newer data. That exists once, so it counts for one site.
        var wasShared = services.GetService<StateKinds>()?.WasShared(grain.Type, state.Name) == true;
        if ((wasShared || providers.AreShared) && await ReadStrongAsync(state) is { IsEmpty: false } stored)
            return withShared && StorageForms.HasState(stored.Span) ? Decode<T>(state, stored) : null;
        // Under that setting a cleared state may have left no mark.
        if (wasShared && grains.Options.Import == SharingImport.None && !grains.Options.KeepProviders.Contains(state.Provider)) return null;
        if (site != Link.Site && services.GetService<ISiteList>()?.IsNeeded(site) == false) return null;
        return site == Link.Site || await databases.IsOwnAsync(site, state.Provider)
            ? await databases.ReadAsync(Link.Site, state, asked => ReadAsync<T>(from, asked.Grain))
            : await databases.ReadAsync(site, state, asked => AskAsync<T>(site, from, asked.Grain));
    }

    private async Task<T?> AskAsync<T>(SiteId site, IImportedState from, GrainId grain) where T : class
    {
        var request = JsonSerializer.SerializeToUtf8Bytes(new string[] { grain.ToString(), from.Name });
        try
        {
            var answer = await services.GetRequiredService<LinkQueue>()
                .CallAsync(Link.GetPeer(site), FormerStateHandler.Name, request, reader.Patience);
            return answer.IsEmpty ? null : states.Read<T>(answer.Span);
        }
        catch (Exception error) when (error is ActiveActiveException or FormatException)
        {
            throw new SiteUnavailableException(
                $"site {site} did not return the former state of {grain}: {error.Message} Nothing was changed. Try again"
                + (from is StrongStateAttribute ? "; or set Sharing:Import to OwnSite if each site's storage has all the old data." : "."));
        }
    }

    /// <summary>A grain's state in this site's storage.</summary>
    public async Task<T?> ReadAsync<T>(IImportedState from, GrainId grain) where T : class
    {
        var isTransactional = ClassOf(grain) is { } type && ImportedParameters.WasTransactional(type, from.Name);
        var storage = providers.Named(from.ImportFrom!) is var named and not StrongGrainStorage ? named : null;
        return (await reader.ReadAsync<T>(storage, new(from.ImportFrom!, from.ImportState ?? from.Name, grain, isTransactional)))?.State;
    }

    private Type? ClassOf(GrainId grain) =>
        services.GetRequiredService<GrainClassMap>().TryGetGrainClass(grain.Type, out var type) ? type : null;

    private async Task<ReadOnlyMemory<byte>> ReadStrongAsync(FormerState state)
    {
        // A [StrongState] of that name has the record itself.
        if (ClassOf(state.Grain) is { } type && StateKinds.DeclaredBy(type).Contains((state.Name, StateKinds.Strong))) return default;
        var strong = services.GetService<ISiloContext>() ?? throw new StateUnreadableException(
            $"the state '{state.Name}' of {state.Grain} is imported from strong state, which needs an arbiter: set Arbiter:Kind again.");
        var records = GroupRecordsGrain.Of(services.GetRequiredService<IGrainFactory>(), strong.GroupOf(state.Grain), strong.Groups);
        return (await records.ReadAsync(StateRecord.CellOf(state.Grain, state.Name))).Bytes;
    }

    private T Decode<T>(FormerState state, ReadOnlyMemory<byte> stored) =>
        providers.FormsOf(state).Read<T>(stored, state.Name, state.Grain);
}

/// <summary>Sends another site this site's former state of a grain, as stored, or nothing.</summary>
internal sealed class FormerStateHandler(FormerStates former, StateCodec states, GrainClassMap classes) : ISiteLinkHandler
{
    public const string Name = "import.read";

    private static readonly MethodInfo Read =
        typeof(FormerStateHandler).GetMethod(nameof(ReadAsync), BindingFlags.Instance | BindingFlags.NonPublic)!;

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        if (JsonSerializer.Deserialize<string[]>(request.Payload.Span) is not [{ } id, { } name]
            || !GrainId.TryParse(id, null, out var grain))
            throw new InvalidRequestException("request", "the request does not identify a state.");
        var found = classes.TryGetGrainClass(grain.Type, out var type)
            ? ImportedParameters.Of(type).FirstOrDefault(state => state.From.Name == name) : default;
        if (found.From is null) throw new InvalidRequestException("state",
            $"this version has no state '{name}' of {grain} with ImportFrom.");
        response.Write(await (Task<byte[]>)Read.MakeGenericMethod(found.Type).Invoke(this, [found.From, grain])!);
    }

    private async Task<byte[]> ReadAsync<T>(IImportedState from, GrainId grain) where T : class =>
        await former.ReadAsync<T>(from, grain) is { } state ? states.Write(state) : [];
}
