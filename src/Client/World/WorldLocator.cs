using System.Text.Json;
using ActiveActive.Client.Shop;
using ActiveActive.Security;
using ActiveActive.World;

namespace ActiveActive.Client.World;

/// <summary>
/// Finds gateways, admin listeners and the admin key: from the user's options, or else from a local world's <c>world.json</c>.
/// </summary>
/// <param name="settings">The user's options.</param>
public sealed class WorldLocator(WorldSettings settings)
{
    /// <summary>Data folder of a local world when none is named.</summary>
    public const string DefaultFolder = ".world";

    private const string StartOne = "start one with 'activeactive', or name its folder with --world DIR";

    /// <summary>The gateways, in the order in which to try them.</summary>
    /// <exception cref="UsageException">None can be found.</exception>
    public IReadOnlyList<GatewayAddress> Gateways()
    {
        if (settings.Gateways.Count > 0) return [.. settings.Gateways.Select(text => new GatewayAddress(Url(text, "--gateway")))];
        var world = ReadWorld("--gateway URL");
        var gateways = world.Gateways.Where(g => g.Endpoint.Length > 0)
            .Select(g => new GatewayAddress(Url(g.Endpoint, "world.json"), g.Site.Length > 0 ? g.Site : null)).ToArray();
        return gateways.Length > 0
            ? gateways : throw new UsageException($"the world in '{Folder}' lists no gateway yet: wait until it is ready.");
    }

    /// <summary>The admin listeners.</summary>
    /// <param name="target">The target of an upcoming fault: listeners it may take down come last. Null if there is none.</param>
    /// <exception cref="UsageException">None can be found.</exception>
    public IReadOnlyList<Uri> Admins(string? target = null)
    {
        if (settings.Admins.Count > 0) return [.. settings.Admins.Select(text => Url(text, "--admin"))];
        var world = ReadWorld("--admin URL and --key-file FILE");
        var admins = world.Gateways.Where(g => g.OperationsUrl is not null)
            .OrderBy(g => target is not null && (target == g.Name || target == $"site:{g.Site}"))
            .Select(g => Url(g.OperationsUrl!, "world.json")).ToArray();
        return admins.Length > 0
            ? admins : throw new UsageException(
                $"the world in '{Folder}' lists no admin listener: wait until it is ready, or name one with --admin URL.");
    }

    /// <summary>Operations addresses of a silo of each site.</summary>
    /// <exception cref="UsageException">None can be found.</exception>
    internal IReadOnlyList<Uri> Silos()
    {
        var silos = ReadWorld("--silo URL and --key-file FILE").Silos
            .Where(silo => silo is { OperationsUrl: not null, Status: WorldStatus.Up })
            .DistinctBy(silo => silo.Site).Select(silo => Url(silo.OperationsUrl!, "world.json")).ToArray();
        return silos.Length > 0
            ? silos
            : throw new UsageException($"the world in '{Folder}' lists no silo that is up: wait until it is ready.");
    }

    /// <summary>Addresses that an option names.</summary>
    internal static IReadOnlyList<Uri> Urls(string text, string option) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) is { Length: > 0 } named
            ? [.. named.Select(url => Url(url, option))] : throw new UsageException($"{option} has no address: use http://host:port.");

    /// <summary>The admin key.</summary>
    /// <exception cref="UsageException">There is none.</exception>
    public string Key() => FollowKey()();

    /// <summary>The admin key, kept current with its file.</summary>
    internal Func<string> FollowKey() => FollowKey(settings.Admins.Count > 0 ? "--admin" : null);

    /// <param name="option">The option that gave the addresses it is for; null for a local world's.</param>
    internal Func<string> FollowKey(string? option)
    {
        var file = settings.KeyFile ?? (option is not null
            ? throw new UsageException($"{option} needs the admin key: specify it with --key-file FILE.")
            : Path.Combine(Folder, "admin.key"));
        try
        {
            var key = new WatchedFiles<string>(() => [File.ReadAllText(file)], texts => Credential(texts[0]));
            return () => key.Current;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new UsageException(
                $"the key file '{file}' cannot be read ({e.Message}): specify the admin key with --key-file FILE.");
        }
    }

    /// <summary>The key or token in use, from the text of its file.</summary>
    /// <exception cref="FormatException">It has none that is valid in a header.</exception>
    internal static string Credential(string text) =>
        KeyRing.Parse(text).Current is { Length: > 0 } key && key.All(c => c is > ' ' and <= '~')
        ? key : throw new FormatException("it is empty, or holds more than one key or token of visible ASCII characters.");

    /// <summary>The published world; null when there is none.</summary>
    public WorldDocument? TryReadWorld() => File.Exists(WorldFile) ? ReadWorld("--admin URL") : null;

    /// <summary>Data folder of the local world.</summary>
    internal string Folder => settings.Folder ?? DefaultFolder;

    /// <summary>Whether the operator has named that folder.</summary>
    internal bool IsNamed => settings.Folder is not null;

    private string WorldFile => Path.Combine(Folder, "world.json");

    private WorldDocument ReadWorld(string instead)
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllText(WorldFile), WorldJson.Default.WorldDocument)
                ?? throw new JsonException("it is empty");
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new UsageException($"there is no world in '{Folder}' ({WorldFile} does not exist): {StartOne}, or use {instead}.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new UsageException($"'{WorldFile}' cannot be read ({e.Message}): {StartOne}, or use {instead}.");
        }
    }

    private static Uri Url(string text, string from)
    {
        if (!Uri.TryCreate(text, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new UsageException($"'{text}' ({from}) is not an address: use http://host:port.");

        // Without the slash, the last segment of a path prefix would be replaced instead of extended.
        return url.AbsolutePath.EndsWith('/') ? url : new UriBuilder(url) { Path = url.AbsolutePath + "/" }.Uri;
    }
}

/// <summary>The world's location as given by the user; null where not given.</summary>
/// <param name="Folder">Data folder of a local world.</param>
/// <param name="Gateways">Addresses of gateways.</param>
/// <param name="Admins">Addresses of admin listeners.</param>
/// <param name="KeyFile">File with the admin key.</param>
public sealed record WorldSettings(string? Folder, IReadOnlyList<string> Gateways, IReadOnlyList<string> Admins, string? KeyFile);

/// <summary>The user asked for something impossible; the message says what to do. Exit code 2.</summary>
public sealed class UsageException(string message) : Exception(message);
