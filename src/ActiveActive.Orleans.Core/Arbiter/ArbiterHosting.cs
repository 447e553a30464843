using ActiveActive.Arbitration;
using ActiveActive.Operations;
using ActiveActive.Silo.InMemory;

namespace ActiveActive.Silo;

/// <summary>Registers the arbiter configured in section <c>Arbiter</c>, if any, as <see cref="IArbiter"/>.</summary>
internal static class ArbiterHosting
{
    /// <exception cref="ConfigurationException">A file it is configured with cannot be used.</exception>
    public static IServiceCollection AddArbiter(this IServiceCollection services, ArbiterOptions options, InMemorySite? memory)
    {
        if (memory is not null) return services.AddSingleton<IArbiter>(memory.World.Arbiter);
        if (options.Kind.Length == 0) return services;
        // Use factories: the container disposes only what it creates.
        if (options.Kind == ArbiterOptions.Embedded)
        {
            var key = Read("Arbiter:KeyFile", options.KeyFile, OperationsKeyFile.Follow);
            var embedded = Fill(
                new EmbeddedArbiterOptions { Endpoints = Endpoints(options), Key = key.Text, CurrentKey = () => key.Text }, options);
            return services.AddSingleton<IArbiter>(s => new EmbeddedArbiter(embedded, s.GetRequiredService<TimeProvider>()));
        }

        if (NamedProviders.Create<IArbiterProvider>(IArbiterProvider.Kind, options.Kind) is { } provider)
        {
            var connection = Fill(new ArbiterConnection
            {
                Endpoints = Endpoints(options), KeyPrefix = options.KeyPrefix, UserName = options.UserName,
                CurrentPassword = PasswordFile.Follow("Arbiter:PasswordFile", options.PasswordFile, "the arbiter"),
            }, options);
            return services.AddSingleton(
                s => provider.Open(connection, s.GetRequiredService<TimeProvider>(), s.GetRequiredService<ILogger<IArbiter>>()));
        }

        var etcd = Fill(
            new EtcdArbiterOptions { Endpoints = Endpoints(options), KeyPrefix = options.KeyPrefix, KeepHistory = options.KeepHistory },
            options);
        if (options.UserName.Length > 0)
            (etcd.UserName, etcd.CurrentPassword) =
                (options.UserName, PasswordFile.Follow("Arbiter:PasswordFile", options.PasswordFile, "etcd"));
        return services.AddSingleton<IArbiter>(
            s => new EtcdArbiter(etcd, s.GetRequiredService<TimeProvider>(), s.GetRequiredService<ILogger<EtcdArbiter>>()));
    }

    private static Uri[] Endpoints(ArbiterOptions options) => [.. options.Endpoints.Select(e => new Uri(e))];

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
