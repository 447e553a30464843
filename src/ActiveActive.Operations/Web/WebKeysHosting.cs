using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;

namespace ActiveActive.Operations.Web;

/// <summary>Shares the key ring of an application that uses data protection and has chosen no place for its keys.</summary>
internal static partial class WebKeysHosting
{
    /// <summary>Call it after the service that starts Orleans has been added.</summary>
    /// <param name="services">The application's services, to which it may add data protection before or afterwards.</param>
    /// <param name="read">Reads the settings, when data protection is first used.</param>
    public static void AddTo(IServiceCollection services, Func<WebKeysOptions> read)
    {
        services.AddSingleton(_ => read()).AddSingleton(CreateRing);
        services.AddOptions<KeyManagementOptions>().PostConfigure<IServiceProvider>((keys, provider) =>
        {
            if (keys.XmlRepository is not null || provider.GetRequiredService<WebKeysOptions>().SecretFile.Length == 0) return;
            keys.XmlRepository = provider.GetRequiredService<SharedKeyRing>();
            // The whole ring is sealed. Without an encryptor, ASP.NET would warn that keys may be stored in plain text.
            keys.XmlEncryptor ??= new NullXmlEncryptor();
        });
        if (services.All(one => one.ServiceType != typeof(IKeyManager) || IsOfAspNet(one))) services.AddSingleton(CreateManager);
        // ASP.NET reads the ring as it starts, which needs the grains.
        foreach (var loader in services.Where(one => one.ServiceType == typeof(IHostedService) && IsOfAspNet(one)).ToArray())
        {
            services.Remove(loader);
            services.Add(loader);
        }
    }

    private static bool IsOfAspNet(ServiceDescriptor service) =>
        !service.IsKeyedService && service.ImplementationType?.Assembly == typeof(XmlKeyManager).Assembly;

    private static TimeProvider ClockOf(IServiceProvider services) => services.GetService<TimeProvider>() ?? TimeProvider.System;

    private static IKeyManager CreateManager(IServiceProvider services)
    {
        return services.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository is SharedKeyRing ring
            ? new SharedKeyManager(Create, ring, services.GetRequiredService<IDataProtectionProvider>, ClockOf(services)) : Create();

        IKeyManager Create() => ActivatorUtilities.CreateInstance<XmlKeyManager>(services);
    }

    private static SharedKeyRing CreateRing(IServiceProvider services)
    {
        var (options, loggers) = (services.GetRequiredService<WebKeysOptions>(), services.GetRequiredService<ILoggerFactory>());
        SharedKeyRing.ReadSecret(options.SecretFile);
        var earlier = ReadEarlier(options);
        var logger = loggers.CreateLogger<SharedKeyRing>();
        if (earlier.Count > 0) LogEarlierKeys(logger, earlier.Count);
        else if (options.ImportFolder.Length > 0) LogNoEarlierKeys(logger, options.ImportFolder);
        var ring = new SharedKeyRing(
            options, () => services.GetRequiredService<IGrainFactory>().GetGrain<IWebKeysGrain>(options.Name), earlier, ClockOf(services),
            logger);
        // A silo that is stopping takes no calls, and the keys that are known serve the last requests.
        services.GetService<IHostApplicationLifetime>()?.ApplicationStopping.Register(ring.Dispose);
        return ring;
    }

    /// <summary>By default from ASP.NET's own folder, which servers may have shared without any code.</summary>
    private static IReadOnlyCollection<XElement> ReadEarlier(WebKeysOptions options)
    {
        var folder = options.ImportFolder.Length > 0 ? new(options.ImportFolder) : FileSystemXmlRepository.DefaultKeyStorageDirectory;
        if (folder is not { Exists: true }) return [];
        try
        {
            var keys = folder.EnumerateFiles("*.xml").Select(file => XElement.Load(file.FullName));
            return [.. keys.Where(key => TryUnprotect(key) || RefuseIfNamed())];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or System.Xml.XmlException)
        {
            throw new ConfigurationException("WebKeys:ImportFolder", folder.FullName, $"a key file cannot be read: {error.Message}");
        }

        bool RefuseIfNamed() => options.ImportFolder.Length == 0 ? false : throw new ConfigurationException(
            "WebKeys:ImportFolder", folder.FullName,
            "a key there is encrypted with Windows' DPAPI, for another machine or user. Start one server with this setting as that user "
            + "on that machine, which gives the keys to all; or remove the setting, which signs everybody out.");
    }

    /// <summary>Takes Windows' encryption off a key, since no other server could. The whole ring is sealed.</summary>
    /// <returns>False if this machine cannot.</returns>
    private static bool TryUnprotect(XElement key)
    {
        try
        {
            foreach (var secret in key.Descendants().Where(IsOfDpapi).ToArray())
            {
                if (!OperatingSystem.IsWindows()) return false;
                secret.ReplaceWith(new DpapiXmlDecryptor().Decrypt(secret.Elements().Single()));
            }

            return true;
        }
        catch (CryptographicException)
        {
            return false;
        }

        static bool IsOfDpapi(XElement element) =>
            element.Attribute("decryptorType")?.Value.StartsWith(typeof(DpapiXmlDecryptor).FullName!, StringComparison.Ordinal) == true;
    }

    [LoggerMessage(3, LogLevel.Information, "{Count} earlier key files are added to the shared key ring")]
    private static partial void LogEarlierKeys(ILogger logger, int count);

    [LoggerMessage(4, LogLevel.Warning, "no key is brought along: WebKeys:ImportFolder, {Folder}, has no key-*.xml files")]
    private static partial void LogNoEarlierKeys(ILogger logger, string folder);
}
