using System.Buffers;
using System.Security.Cryptography;
using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.SiteLink;
using Orleans.Metadata;

namespace ActiveActive.Silo.Import;

/// <summary>Where a site may have states from before they were shared. For any other state it need not be asked.</summary>
/// <param name="NoDatabases">Its providers that are memory, strong state, or its store as the default.</param>
/// <param name="InStore">What its store has records of, or may yet get: a grain type, <c>type/state</c>, or <see cref="MadeUp"/>.</param>
internal sealed record SiteInventory(HashSet<string> NoDatabases, HashSet<string> InStore)
{
    /// <summary>Stands for the grain types that no class has. Libraries make up any number of them.</summary>
    public const string MadeUp = "*";

    /// <summary>The type with which a grain's id begins, without generic arguments. Types that begin alike count as one.</summary>
    public static string TypeIn(string grain) => grain.AsSpan().IndexOfAny('/', '[') is >= 0 and var end ? grain[..end] : grain;

    /// <exception cref="JsonException">It is none.</exception>
    public static SiteInventory Decode(ReadOnlySpan<byte> bytes) =>
        JsonSerializer.Deserialize<string[][]>(bytes) is [{ } providers, { } stored, ..]
            ? new([.. providers], [.. stored]) : throw new JsonException("it is no inventory.");

    public byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes<string[][]>(
        [[.. NoDatabases.Order(StringComparer.Ordinal)], [.. InStore.Order(StringComparer.Ordinal)]]);

    public bool MayHave(FormerState state, bool isMadeUp)
    {
        var type = TypeIn($"{state.Grain.Type}");
        return !NoDatabases.Contains(state.Provider) || (state.Provider == SiteProviders.Default
            && (InStore.Contains(type) || InStore.Contains($"{type}/{state.Name}") || (isMadeUp && InStore.Contains(MadeUp))));
    }
}

/// <summary>Tells the other silos of the site what this one keeps per site, as a digest in a property of every grain type.</summary>
internal sealed class SharingDigest(SharedGrains grains, SiteProviders providers) : IGrainPropertiesProvider
{
    public const string Property = "aa.sharing";

    public string Value => field ??= Convert.ToHexStringLower(SHA256.HashData(JsonSerializer.SerializeToUtf8Bytes<object[]>(
    [
        grains.Options.Default, grains.Options.KeepProviders,
        grains.Classes.SelectMany(c => (grains.Of(c).SharesStorage ? grains.Of(c).LocalStates : [""]).Select(state => $"{c}/{state}")),
    ])).AsSpan(0, 8));

    /// <inheritdoc/>
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (providers.AreShared) properties[Property] = Value;
    }
}

/// <summary>Sends another site the <see cref="SiteInventory"/> of this one. The request is empty.</summary>
internal sealed class SiteInventoryHandler(IServiceProvider services, SharedGrains grains, SiteProviders providers, SharingDigest digest)
    : ISiteLinkHandler
{
    public const string Name = "import.inventory";

    /// <summary>With more grain types in it, the store counts as a database.</summary>
    private const int MostTypes = 10_000;

    private readonly Lock _gate = new();
    private Task<SiteInventory>? _taking;

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken) =>
        response.Write((await TakeAsync(cancellationToken)).Encode());

    /// <exception cref="SiteUnavailableException">It may still change.</exception>
    public Task<SiteInventory> TakeAsync(CancellationToken cancellationToken)
    {
        Task<SiteInventory>? taking;
        // Taken once: no shared state gets a record afterwards. A large store may outlast several requests.
        lock (_gate) taking = _taking = !AllShareAlike() ? null : _taking is { IsFaulted: false } ? _taking : ListAsync();
        if (taking is null) throw new SiteUnavailableException("the silos of this site do not all share the same states yet.");
        return taking.WaitAsync(cancellationToken);
    }

    private bool AllShareAlike()
    {
        var manifests = services.GetRequiredService<IClusterManifestProvider>().Current.Silos;
        // A silo that is stopping still writes.
        return providers.AreShared && services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Values
            .Where(member => member.Status is not (SiloStatus.Dead or SiloStatus.Joining))
            .All(member => manifests.TryGetValue(member.SiloAddress, out var manifest)
                && manifest.Grains.Values.First().Properties.GetValueOrDefault(SharingDigest.Property) == digest.Value);
    }

    private async Task<SiteInventory> ListAsync()
    {
        var names = services.GetRequiredService<StandIns>().Names
            .Concat(grains.Classes.SelectMany(DeclaredState.Of).Select(state => state.Provider));
        var inventory = new SiteInventory([.. names.Where(n => !providers.IsDatabase(n))], []);
        if (providers.Named(SiteProviders.Default) is not StrongGrainStorage) inventory.InStore.UnionWith(KeptPerSite());
        if (!inventory.NoDatabases.Contains(SiteProviders.Default)) return inventory;
        await foreach (var (record, _) in services.GetRequiredService<StoredKeys>().ListSiteStoreAsync("", ""))
        {
            var type = SiteInventory.TypeIn(record);
            if (!inventory.InStore.Contains($"{type}/{record[(record.LastIndexOf('/') + 1)..]}")) inventory.InStore.Add(type);
            if (inventory.InStore.Count <= MostTypes) continue;
            inventory.NoDatabases.Remove(SiteProviders.Default);
            inventory.InStore.Clear();
            break;
        }

        return inventory;
    }

    private IEnumerable<string> KeptPerSite()
    {
        if (grains.Options.Default != SharingMode.Strong) yield return SiteInventory.MadeUp;
        foreach (var grain in grains.Classes)
        {
            var type = SiteInventory.TypeIn($"{services.GetRequiredService<GrainTypeResolver>().GetGrainType(grain)}");
            if (!grains.Of(grain).SharesStorage) yield return type;
            foreach (var state in grains.Of(grain).LocalStates) yield return $"{type}/{state}";
        }
    }
}
