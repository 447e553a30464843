using System.Net.Security;
using System.Text.RegularExpressions;
using ActiveActive.Security;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace ActiveActive.Store;

/// <summary>
/// Connection string options that name files, which the client library lacks. Each new connection uses the files' current contents.
/// </summary>
internal sealed partial class StoreFiles
{
    private readonly Dictionary<string, string> _files = new(StringComparer.OrdinalIgnoreCase);

    public StoreFiles(string connectionString) => Rest = Option().Replace(connectionString, option =>
    {
        if (option.Groups["file"].Value.Trim() is { Length: > 0 } file) _files[option.Groups["name"].Value] = file;
        return "";
    });

    /// <summary>The connection string without them.</summary>
    public string Rest { get; }

    /// <exception cref="FormatException">A file is unusable. Its name is omitted: it may be a misplaced password.</exception>
    public void ApplyTo(ConfigurationOptions configuration)
    {
        var (certificate, authority) = (_files.GetValueOrDefault("certificateFile"), _files.GetValueOrDefault("authorityFile"));
        if (certificate is not null || authority is not null)
        {
            var credentials = Open(
                "an authorityFile, certificateFile or privateKeyFile that cannot be read as PEM",
                () => TlsCredentials.Follow(certificate, _files.GetValueOrDefault("privateKeyFile"), authority));
            configuration.Ssl = true;
            configuration.SslClientAuthenticationOptions =
                host => credentials.Current.Apply(new SslClientAuthenticationOptions { TargetHost = host });
        }

        if (!_files.TryGetValue("passwordFile", out var file)) return;
        if (!string.IsNullOrEmpty(configuration.Password)) throw new FormatException("has a password and a passwordFile: remove one");
        var watched = Open(
            "a passwordFile that is empty or cannot be read",
            () => new WatchedFiles<string>(
                () => [File.ReadAllText(file)],
                texts => KeyRing.Parse(texts[0]).Current is { Length: > 0 } password
                    ? password : throw new FormatException($"{file} is empty.")));
        configuration.FollowPassword(() => watched.Current);
    }

    private static T Open<T>(string otherwise, Func<T> open)
    {
        try
        {
            return open();
        }
        catch (Exception error) when (WatchedFiles.IsUnusable(error))
        {
            throw new FormatException($"names {otherwise}");
        }
    }

    [GeneratedRegex(@",\s*(?<name>(authority|certificate|privateKey|password)File)\s*=(?<file>[^,]*)", RegexOptions.IgnoreCase)]
    private static partial Regex Option();
}

/// <summary>A password that can be rotated.</summary>
internal static class StorePassword
{
    /// <summary>Fetches it for each new connection.</summary>
    public static void FollowPassword(this ConfigurationOptions configuration, Func<string> password) =>
        (configuration.Password, configuration.Defaults) = (null, new Asked(configuration.Defaults, password));

    /// <summary>The library's hook for a changing password. Keeps its TLS defaults inferred from the host.</summary>
    private sealed class Asked(DefaultOptionsProvider inferred, Func<string> password) : DefaultOptionsProvider
    {
        public override string Password => password();

        public override bool GetDefaultSsl(EndPointCollection endPoints) => inferred.GetDefaultSsl(endPoints);
    }
}
