using System.Buffers;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Journals;
using ActiveActive.SiteLink;
using Orleans.Metadata;
using Orleans.Serialization.TypeSystem;

namespace ActiveActive.Silo.Import;

/// <summary>Finds what a provider stored before strong state stood in for it, in the sites that <c>Sharing:Import</c> names.</summary>
internal sealed class SharedImports(
    IServiceProvider services, SharedGrains grains, SiteProviders providers, ProviderReader reader, OldDatabases databases) : IFormerStorage
{
    // Resolved late: the link is built with its handlers, and much of the silo may depend on its storage.
    private ISiteLink Link => field ??= services.GetRequiredService<ISiteLink>();

    private PeerInventories Peers => field ??= services.GetRequiredService<PeerInventories>();

    private IEnumerable<SiteId> Sites =>
        services.GetService<ISiteList>().PastAndPresent(Link.Peers.Select(peer => peer.Site)).Prepend(Link.Site);

    /// <inheritdoc/>
    public StorageForms FormsOf(string provider) => providers.FormsOf(provider);

    /// <inheritdoc/>
    public bool IsUnread(string provider) => grains.Options.Import == SharingImport.None && providers.IsDatabase(provider);

    /// <inheritdoc/>
    public bool IsDatabase(string provider) => providers.IsDatabase(provider);

    /// <inheritdoc/>
    public Task<IGrainState<T>?> ReadAsync<T>(string provider, string state, GrainId grain) => ReadAsync<T>(new(provider, state, grain));

    /// <inheritdoc/>
    public async Task<bool> MayHaveAsync<T>(string provider, string state, GrainId grain)
    {
        var former = new FormerState(provider, state, grain);
        foreach (var site in Sites)
            if (await IsAskedAsync(site, former) && (databases.IsAway(site, provider) || await AskAsync<T>(site, former) is not null))
                return true;
        return false;
    }

    /// <summary>What the sites have; null if none has anything.</summary>
    /// <exception cref="SiteUnavailableException">That is not known now.</exception>
    /// <exception cref="StateUnreadableException">Their rows differ.</exception>
    public async Task<IGrainState<T>?> ReadAsync<T>(FormerState state)
    {
        var rows = await ReadEachAsync<T>(state);
        RequireEqual(state, rows);
        return rows.FirstOrDefault().Row;
    }

    /// <summary>The row of each site that has one.</summary>
    /// <exception cref="SiteUnavailableException">That is not known now.</exception>
    public ValueTask<List<(SiteId Site, IGrainState<T> Row)>> ReadEachAsync<T>(FormerState state) =>
        FormerRows.ReadAsync(Sites, site => ReadAsync<T>(site, state)).ToListAsync();

    /// <summary>Compares a row of this site with the others'.</summary>
    /// <inheritdoc cref="ReadAsync{T}(FormerState)"/>
    public async Task RequireEqualElsewhereAsync<T>(FormerState state, IGrainState<T> own)
    {
        await foreach (var theirs in FormerRows.ReadAsync(Sites.Skip(1), site => ReadAsync<T>(site, state)))
            RequireEqual(state, [(Link.Site, own), theirs]);
    }

    /// <summary>What one site has; null if nothing, or only what this site has too.</summary>
    /// <exception cref="SiteUnavailableException">That is not known now.</exception>
    public async Task<IGrainState<T>?> ReadAsync<T>(SiteId site, FormerState state) =>
        await IsAskedAsync(site, state) ? await databases.ReadAsync(site, state, asked => AskAsync<T>(site, asked)) : null;

    private void RequireEqual<T>(FormerState state, List<(SiteId Site, IGrainState<T> Row)> rows) => FormerRows.RequireEqual(
        rows.ConvertAll(one => (one.Site, one.Row.State)), row => providers.FormsOf(state).Encode(row), state.Name, state.Grain);

    private async ValueTask<bool> IsAskedAsync(SiteId site, FormerState state)
    {
        if (grains.Options.Import == SharingImport.None) return false;
        if (site == Link.Site) return providers.Has(state.Provider, state.IsTransactional);
        return grains.Options.Import == SharingImport.AnySite && services.GetService<ISiteList>()?.IsNeeded(site) != false
            && !await databases.IsOwnAsync(site, state.Provider) && await Peers.MayHaveAsync(site, state);
    }

    private async Task<IGrainState<T>?> AskAsync<T>(SiteId site, FormerState state)
    {
        if (site == Link.Site) return await reader.ReadAsync<T>(providers.DurableOf(state.Provider), state);
        var request = new SharedStateRequest(state, NameOf<T>.Text);
        try
        {
            var answer = await services.GetRequiredService<LinkQueue>()
                .CallAsync(Link.GetPeer(site), SharedStateHandler.Name, request.Encode(), reader.Patience);
            return answer.IsEmpty ? null : new GrainState<T>(providers.FormsOf(state).Decode<T>(answer));
        }
        catch (Exception error) when (error is ActiveActiveException or FormatException)
        {
            throw new SiteUnavailableException(
                $"site {site} may have the state '{state.Name}' of {state.Grain} in its storage '{state.Provider}', and did not return it: "
                + $"{error.Message} Nothing was changed. Try again; or set Sharing:Import to OwnSite if each site's storage has all the "
                + "old data, or to None if nothing is left to import.");
        }
    }

    private static class NameOf<T>
    {
        public static readonly string Text = RuntimeTypeNameFormatter.Format(typeof(T));
    }
}

/// <summary>Asks for a former state. The answer is one of the <see cref="StorageForms"/>, or empty.</summary>
/// <param name="State">The state.</param>
/// <param name="Type">The name of its class, which a provider needs to read it.</param>
internal sealed record SharedStateRequest(FormerState State, string Type)
{
    private const string Persistent = "persistent";
    private const string Transactional = "transactional";

    /// <exception cref="JsonException">It is none.</exception>
    public static SharedStateRequest Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<string[]>(bytes) is
            [{ } provider, { } name, { } grain, { } key, (Persistent or Transactional) and var kind, { } type]
        && !string.IsNullOrWhiteSpace(grain)
            ? new(new(provider, name, new(GrainType.Create(grain), IdSpan.Create(key)), kind == Transactional), type)
            : throw new JsonException("the request does not identify a state.");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes<string[]>(
    [
        State.Provider, State.Name, $"{State.Grain.Type}", $"{State.Grain.Key}", State.IsTransactional ? Transactional : Persistent, Type,
    ]);
}

/// <summary>Answers a <see cref="SharedStateRequest"/> from this site's providers.</summary>
internal sealed class SharedStateHandler(SiteProviders providers, ProviderReader reader, GrainClassMap classes, TypeConverter allowed)
    : ISiteLinkHandler
{
    public const string Name = "import.shared";

    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly MethodInfo Read = typeof(SharedStateHandler).GetMethod(nameof(ReadAsync), Members)!;

    /// <summary>Every new grain of the other site asks. Only declared states are kept, which bounds it.</summary>
    private readonly ConcurrentDictionary<(GrainType Grain, string State), Func<FormerState, Task<byte[]>>> _readers = new();

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (state, name) = SharedStateRequest.Decode(request.Payload.Span);
        if (!providers.Has(state.Provider, state.IsTransactional)) return;
        response.Write(await (_readers.GetValueOrDefault((state.Grain.Type, name)) ?? FindReader(state, name))(state));
    }

    private Func<FormerState, Task<byte[]>> FindReader(FormerState state, string name) => Declared(state, name) is { } declared
        ? _readers[(state.Grain.Type, name)] = ReaderOf(declared)
        : ReaderOf(Allowed(name) ?? throw new InvalidRequestException(
            "state", $"{name} is not known here as a state: give it [GenerateSerializer], or keep its IPersistentState in a field."));

    private Func<FormerState, Task<byte[]>> ReaderOf(Type type) =>
        Read.MakeGenericMethod(type).CreateDelegate<Func<FormerState, Task<byte[]>>>(this);

    /// <summary>A state that a factory has made is usually kept in a field, or in a collection there.</summary>
    private static IEnumerable<Type> InFields(Type? type) =>
        type is null ? [] : type.GetFields(Members).SelectMany(field => Within(field.FieldType)).Concat(InFields(type.BaseType));

    private static IEnumerable<Type> Within(Type type) =>
        typeof(Orleans.Core.IStorage).IsAssignableFrom(type) ? type.GenericTypeArguments : type.GenericTypeArguments.SelectMany(Within);

    private Type? Declared(FormerState state, string name) => classes.TryGetGrainClass(state.Grain.Type, out var grain)
        ? DeclaredState.Of(grain).Select(declared => declared.Type).Concat(InFields(grain)).Concat(StandInJournals.StoredTypesOf(grain))
            .FirstOrDefault(type => RuntimeTypeNameFormatter.Format(type) == name)
        : null;

    /// <summary>No more than a grain call may name.</summary>
    private Type? Allowed(string name)
    {
        try
        {
            return allowed.TryParse(name, out var type) ? type : null;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    private async Task<byte[]> ReadAsync<T>(FormerState state) =>
        await reader.ReadAsync<T>(providers.DurableOf(state.Provider), state) is { } found
            ? providers.FormsOf(state).Encode(found.State) : [];
}
