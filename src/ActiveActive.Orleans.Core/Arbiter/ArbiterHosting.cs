using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Silo.InMemory;

namespace ActiveActive.Silo;

/// <summary>Registers the arbiter configured in section <c>Arbiter</c>, if any, as <see cref="IArbiter"/>.</summary>
internal static class ArbiterHosting
{
    /// <summary>With a far site, it registers both arbiters for <see cref="FarSiteSection.AddTo"/> to choose from.</summary>
    /// <exception cref="ConfigurationException">A file it is configured with cannot be used.</exception>
    public static IServiceCollection AddArbiter(
        this IServiceCollection services, ArbiterOptions options, InMemorySite? memory, FarSiteSection? far = null)
    {
        if (options.Kind.Length == 0 && memory is null) return services;
        // Use factories: the container disposes only what it creates.
        var city = memory is null ? FactoryOf(options, options.Endpoints) : _ => memory.Arbiter;
        if (far is not { Site.Length: > 0 }) return services.AddSingleton(city);
        var other = memory is null ? FactoryOf(options, far.Endpoints) : _ => memory.World.FarArbiter;
        return services.AddKeyedSingleton(nameof(ArbiterPair.City), (s, _) => city(s))
            .AddKeyedSingleton(nameof(ArbiterPair.Far), (s, _) => other(s)).AddSingleton(s => new ArbiterPair(
                s.GetRequiredKeyedService<IArbiter>(nameof(ArbiterPair.City)),
                s.GetRequiredKeyedService<IArbiter>(nameof(ArbiterPair.Far))));
    }

    private static Func<IServiceProvider, IArbiter> FactoryOf(ArbiterOptions options, IEnumerable<string> members)
    {
        Uri[] endpoints = [.. members.Select(member => new Uri(member))];
        if (options.Kind == ArbiterOptions.Embedded)
        {
            var key = Read("Arbiter:KeyFile", options.KeyFile, OperationsKeyFile.Follow);
            var embedded = Fill(new EmbeddedArbiterOptions { Endpoints = endpoints, Key = key.Text, CurrentKey = () => key.Text }, options);
            return s => new EmbeddedArbiter(embedded, s.GetRequiredService<TimeProvider>());
        }

        if (NamedProviders.Create<IArbiterProvider>(IArbiterProvider.Kind, options.Kind) is { } provider)
        {
            var connection = Fill(new ArbiterConnection
            {
                Endpoints = endpoints, KeyPrefix = options.KeyPrefix, UserName = options.UserName,
                CurrentPassword = PasswordFile.Follow("Arbiter:PasswordFile", options.PasswordFile, "the arbiter"),
            }, options);
            return s => provider.Open(connection, s.GetRequiredService<TimeProvider>(), s.GetRequiredService<ILogger<IArbiter>>());
        }

        var etcd = Fill(
            new EtcdArbiterOptions { Endpoints = endpoints, KeyPrefix = options.KeyPrefix, KeepHistory = options.KeepHistory }, options);
        if (options.UserName.Length > 0)
            (etcd.UserName, etcd.CurrentPassword) =
                (options.UserName, PasswordFile.Follow("Arbiter:PasswordFile", options.PasswordFile, "etcd"));
        return s => new EtcdArbiter(etcd, s.GetRequiredService<TimeProvider>(), s.GetRequiredService<ILogger<EtcdArbiter>>());
    }

    private static T Fill<T>(T http, ArbiterOptions options) where T : ArbiterHttpOptions
    {
        (http.RequestTimeout, http.AttemptTimeout) = (options.RequestTimeout, options.AttemptTimeout);
        if (options.AuthorityFile.Length > 0) http.AuthorityFile = options.AuthorityFile;
        if (options.CertificateFile.Length > 0)
            (http.CertificateFile, http.PrivateKeyFile) = (options.CertificateFile, options.PrivateKeyFile);
        http.Validate();
        return http;
    }

    private static T Read<T>(string key, string file, Func<string, T> read)
    {
        try
        {
            return read(file);
        }
        catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(key, file, $"{error.Message} Specify a file that this process can read.");
        }
    }
}
