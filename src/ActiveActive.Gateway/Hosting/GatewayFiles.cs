using ActiveActive.Operations;

namespace ActiveActive.Gateway.Hosting;

/// <summary>What this gateway keeps on disk, checked before anything starts.</summary>
/// <param name="Key">The admin key.</param>
/// <param name="ControlKey">The key of the local world's control endpoint; null when there is none.</param>
/// <param name="PolicyFile">The traffic policy.</param>
/// <param name="AuditFile">The audit log.</param>
/// <param name="Hold">Held while this gateway lives, so that no second one uses the same folder.</param>
internal sealed record GatewayFiles(
    OperationsKey Key, OperationsKey? ControlKey, string PolicyFile, string AuditFile, FileStream Hold) : IDisposable
{
    /// <summary>What the console's charts show.</summary>
    public string HistoryFile => Path.Combine(Path.GetDirectoryName(AuditFile)!, "history.jsonl");

    /// <summary>The keys of the issuer of <c>callers</c> or <c>operators</c>.</summary>
    public string IssuerFile(string use) => Path.Combine(Path.GetDirectoryName(AuditFile)!, $"issuer-{use}.json");

    /// <summary>Reads the keys, creates the admin key if it is missing, and creates the data folder.</summary>
    /// <exception cref="ConfigurationException">A file cannot be used.</exception>
    public static GatewayFiles Open(GatewaySettings settings)
    {
        var gateway = settings.Gateway;
        var key = Use("Gateway:AdminKeyFile", gateway.AdminKeyFile, OperationsKeyFile.FollowOrCreate);
        PlainTextRule.RefusePlaceholder(
            "Gateway:AdminKeyFile", gateway.AdminKeyFile, key,
            settings is { Admin.IsLoopback: true, Dashboard: null or { IsLoopback: true } });
        var control = settings.Control is null
            ? null : Use("World:ControlKeyFile", settings.World.ControlKeyFile, OperationsKeyFile.Follow);
        var folder = Use("Gateway:DataFolder", gateway.DataFolder, path => Directory.CreateDirectory(path).FullName);
        var hold = Use("Gateway:DataFolder", Path.Combine(folder, "gateway.lock"),
            path => new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
        return new GatewayFiles(key, control, Path.Combine(folder, "traffic.json"), Path.Combine(folder, "audit.jsonl"), hold);
    }

    /// <inheritdoc/>
    public void Dispose() => Hold.Dispose();

    private static T Use<T>(string key, string path, Func<string, T> use)
    {
        try
        {
            return use(path);
        }
        catch (Exception error) when (error is FormatException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException(key, path, $"{error.Message} Name one this process may use.");
        }
    }
}

/// <summary>The key of one operator or caller.</summary>
internal static class NamedKey
{
    /// <returns>Null, and a problem, when the file cannot be used.</returns>
    public static OperationsKey? Open(string setting, string file, ConfigurationProblems problems)
    {
        if (!problems.Require(File.Exists(file), setting, file, "there is no such file; make one with 'openssl rand -hex 32 > FILE'."))
            return null;
        var key = TlsSettings.Open(setting, file, problems, () => OperationsKeyFile.FollowRevocable(file));
        if (key is not null) PlainTextRule.RefusePlaceholder(setting, file, key, isLoopback: false);
        return key;
    }
}
