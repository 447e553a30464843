using System.Globalization;
using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Client.World;
using ActiveActive.Operator.Stores;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using ActiveActive.World;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Operator.Ownership;

/// <summary>Finds the arbiter and the stores: from the operator's options, or else from a local world's <c>world.json</c>.</summary>
internal sealed class OwnershipAccess
{
    /// <summary>Addresses of the arbiter's members.</summary>
    public IReadOnlyList<string> Arbiter { get; init; } = [];

    /// <summary>Assemblies with providers of stores and arbiters.</summary>
    public IReadOnlyList<string> Providers { get; init; } = [];

    /// <summary><c>etcd</c>, <c>embedded</c>, or the name of a provider.</summary>
    public string? ArbiterKind { get; init; }

    /// <summary><c>SITE=CONNECTION</c>; or <c>SITE=@FILE</c> or <c>SITE=$VARIABLE</c>, which hold the connection string.</summary>
    public IReadOnlyList<string> Stores { get; init; } = [];

    /// <summary>Looks up an environment variable.</summary>
    public required Func<string, string?> Environment { get; init; }

    /// <summary>PEM file of the CA for the members' certificates.</summary>
    public string? AuthorityFile { get; init; }

    /// <summary>PEM file of the client certificate, and of its key.</summary>
    public (string? Certificate, string? PrivateKey) Certificate { get; init; }

    /// <summary>The etcd user and its password file.</summary>
    public (string? Name, string? PasswordFile) User { get; init; }

    /// <summary>Prefix of all etcd keys.</summary>
    public string KeyPrefix { get; init; } = new EtcdArbiterOptions().KeyPrefix;

    /// <summary>The service that the operator has named; null to take it from elsewhere.</summary>
    public string? ServiceId { get; init; }

    /// <summary>The local world, used as the fallback.</summary>
    public required WorldLocator World { get; init; }

    /// <summary>Whether <see cref="Connect"/> has addresses to go by.</summary>
    public bool KnowsArbiter => Arbiter.Count > 0 || (Stores.Count == 0 && World.TryReadWorld() is not null);

    /// <summary>A client of the arbiter.</summary>
    /// <param name="timeout">Of one request.</param>
    /// <param name="patience">How long a request that is refused waits for a leader.</param>
    /// <exception cref="UsageException">Not found, or misconfigured.</exception>
    public IArbiter Connect(TimeSpan timeout, TimeSpan? patience = null) => new DecidingArbiter(ConnectPlain(timeout, patience));

    /// <summary>The same, also if it does not decide now.</summary>
    public PatientArbiter ConnectPlain(TimeSpan timeout, TimeSpan? patience = null) =>
        new(Open(Arbiter, isFar: false, timeout), patience ?? PatientArbiter.DefaultPatience, TimeProvider.System);

    /// <summary>The same for a far site's arbiter, which has the same kind and credentials.</summary>
    public PatientArbiter ConnectFar(IReadOnlyList<string> members, TimeSpan timeout) =>
        new(Open(members, isFar: true, timeout), PatientArbiter.DefaultPatience, TimeProvider.System);

    private IArbiter Open(IReadOnlyList<string> members, bool isFar, TimeSpan timeout)
    {
        LoadProviders();
        var provider = ArbiterKind is null or "etcd" or "embedded" ? null
            : NamedProviders.Create<IArbiterProvider>(IArbiterProvider.Kind, ArbiterKind) ?? throw new UsageException(
                $"'{ArbiterKind}' (--arbiter-kind) is neither etcd nor embedded: name the assembly of its provider with --provider FILE.");
        var (world, option) = (members.Count > 0 ? null : World.TryReadWorld(), isFar ? "--far-arbiter" : "--arbiter");
        var addresses = world?.Arbiters.Where(m => m.Name == WorldProcess.FarArbiter == isFar).Select(m => m.Endpoint) ?? members;
        Uri[] endpoints = [.. addresses.Select(text =>
            Uri.TryCreate(text, UriKind.Absolute, out var url)
            ? url : throw new UsageException($"'{text}' ({option}) is not an address: use http://host:port."))];
        if (endpoints.Length == 0)
            throw new UsageException(
                $"there is no arbiter: name all its members with {option} URL,URL,URL, or a local world with --world DIR.");
        var isEtcd = (ArbiterKind ?? (world is null || world.Arbiters[0].Kind == "etcd" ? "etcd" : "embedded")) == "etcd";
        try
        {
            if (provider is not null)
                return provider.Open(Fill(new ArbiterConnection
                {
                    Endpoints = endpoints, KeyPrefix = KeyPrefix, UserName = User.Name ?? "",
                    CurrentPassword = Read(User.PasswordFile) is { } password ? () => password : null,
                }, timeout), TimeProvider.System, NullLogger.Instance);
            return isEtcd
                ? new EtcdArbiter(
                    Fill(new EtcdArbiterOptions
                    {
                        Endpoints = endpoints, KeyPrefix = KeyPrefix, UserName = User.Name,
                        Password = Read(User.PasswordFile)
                    }, timeout), TimeProvider.System)
                : new EmbeddedArbiter(
                    Fill(new EmbeddedArbiterOptions { Endpoints = endpoints, Key = World.Key() }, timeout), TimeProvider.System);
        }
        catch (Exception error)
            when (error is ArgumentException or FormatException or IOException or UnauthorizedAccessException
                or System.Security.Cryptography.CryptographicException)
        {
            throw new UsageException($"the arbiter cannot be reached with these options: {error.Message}");
        }
    }

    /// <summary>The service that is meant.</summary>
    /// <param name="recorded">That of the arbiter or of a backup; null if there is none.</param>
    public string ServiceOr(string? recorded) => ServiceId ?? recorded
        ?? (Environment("ActiveActive__Silo__ServiceId") is { Length: > 0 } prefixed ? prefixed
            : Environment("Silo__ServiceId") is { Length: > 0 } ofSilos ? ofSilos
            : (Stores.Count == 0 || World.IsNamed ? World.TryReadWorld() : null) is { ServiceId.Length: > 0 } world ? world.ServiceId
            : Orleans.Configuration.ClusterOptions.DefaultServiceId);

    /// <summary>Looks at whose the arbiter is, if there is one. Writes nothing.</summary>
    /// <exception cref="ConflictException">It is another service's.</exception>
    public async Task<GivenStores> LookAsync(IArbiter? arbiter, CancellationToken cancellationToken, string? ofBackup = null)
    {
        var stores = AllStores();
        var view = arbiter is null ? null
            : new InstallationView(await new OwnershipRegister(arbiter).ListAsync(cancellationToken).ConfigureAwait(false));
        var service = ServiceOr(ofBackup ?? view?.Installation?.Service);
        return view?.RefuseService(service) is { } refusal ? throw new ConflictException(refusal)
            : new([.. stores.Select(set => set with { ServiceId = service })], view);
    }

    /// <summary>The stores of all sites.</summary>
    /// <exception cref="UsageException">They cannot be found.</exception>
    public IReadOnlyList<StoreSet> AllStores()
    {
        var given = Stores.Count > 0
            ? [.. Stores.Select(Parse)]
            : World.TryReadWorld()?.Stores.Where(s => s.Kind is "garnet" or "redis" or "postgres-store").GroupBy(s => s.Site)
                .SelectMany(site => site.Select((s, number) => (Site: SiteId.Parse(s.Site), Number: number, s.Endpoint))).ToArray() ?? [];
        if (given.Length == 0)
            throw new UsageException(
                "there are no stores: name each site's with --store SITE=CONNECTION, or a local world with --world DIR.");
        if (given.DistinctBy(store => (store.Site, store.Number)).Count() < given.Length)
            throw new UsageException("--store names one store twice: a site's further stores are SITE/1=…, SITE/2=… and so on.");
        if (given.GroupBy(store => store.Endpoint).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new UsageException(
                $"--store gives {string.Join(" and ", twice.Select(s => StoreLabel.NameOf(s.Site, s.Number)))} the same address: "
                + "each needs a store of its own.");
        return [.. given.GroupBy(
            s => s.Site, (site, all) => new StoreSet(site, all.ToDictionary(s => s.Number, s => s.Endpoint), ServiceOr(null)))];
    }

    /// <summary>A connection string, or the one in <c>@FILE</c> or <c>$VARIABLE</c>.</summary>
    /// <exception cref="UsageException">It cannot be read, or there is no provider for it.</exception>
    public string ConnectionIn(string text)
    {
        LoadProviders();
        var connection = Expand(text);
        var kind = StoreKinds.Of(connection);
        return kind == StoreKinds.Redis || NamedProviders.Create<IStoreProvider>(StoreKinds.ProviderKind, kind) is not null ? connection
            : throw new UsageException(
                $"a store's URL begins with {kind}://, not with redis://, rediss:// or postgres://: name the assembly of its provider "
                + "with --provider FILE.");
    }

    /// <returns>Null unless it is the number of a store.</returns>
    public static int? NumberIn(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < StoreLayout.MostStores
            ? number : null;

    private void LoadProviders()
    {
        foreach (var file in Providers)
            try
            {
                NamedProviders.Add(Assembly.LoadFrom(file));
            }
            catch (Exception error) when (error is IOException or BadImageFormatException or ArgumentException)
            {
                throw new UsageException($"'{file}' (--provider) cannot be loaded: {error.Message}");
            }
    }

    private string Expand(string text) => text switch
    {
        ['@', .. var file] => Read(file)!,
        ['$', .. var name] => Environment(name) is { Length: > 0 } value
            ? value : throw new UsageException($"the environment variable '{name}' is not set."),
        _ => text,
    };

    private (SiteId, int, string) Parse(string text)
    {
        var parts = text.Split('=', 2);
        var name = parts[0].Split('/', 2);
        if (parts.Length != 2 || !SiteId.TryParse(name[0], out var site) || parts[1].Length == 0
            || NumberIn(name.ElementAtOrDefault(1) ?? "0") is not { } number)
            throw new UsageException(
                "--store takes SITE=CONNECTION, e.g. a=redis-a:6379, or SITE=@FILE or SITE=$VARIABLE to read the "
                + "connection string from there. A further store is SITE/1=… up to SITE/15=….");
        return (site, number, ConnectionIn(parts[1]));
    }

    private T Fill<T>(T options, TimeSpan timeout) where T : ArbiterHttpOptions
    {
        // An operator can wait longer than a silo.
        options.RequestTimeout = timeout;
        options.AttemptTimeout = timeout / 4;
        (options.AuthorityFile, options.CertificateFile, options.PrivateKeyFile) =
            (AuthorityFile, Certificate.Certificate, Certificate.PrivateKey);
        return options;
    }

    private static string? Read(string? file)
    {
        try
        {
            return file is null ? null : File.ReadAllText(file).Trim();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{file}' cannot be read: {error.Message}");
        }
    }
}
