using System.ComponentModel;
using ActiveActive.Operations;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Silo;

/// <summary>Section <c>Arbiter</c>: where ownership of strong state is recorded.</summary>
public sealed class ArbiterOptions
{
    /// <summary>An etcd cluster.</summary>
    public const string Etcd = "etcd";

    /// <summary>The small Raft arbiter of <c>src/LocalArbiter</c>.</summary>
    public const string Embedded = "embedded";

    /// <summary>An in-process arbiter. Cannot be configured.</summary>
    internal const string InMemory = "memory";

    /// <summary><see cref="Etcd"/>, <see cref="Embedded"/>, the name of a provider, or empty: this silo has no arbiter.</summary>
    [Description("etcd, embedded (the small Raft arbiter of src/LocalArbiter), or empty: no arbiter")]
    public string Kind { get; set; } = "";

    /// <summary>
    /// Client addresses of all members, including remote ones: if a member is cut off from the leader, another may still reach it.
    /// </summary>
    [Description("client addresses of all members, including those in other locations")]
    public IList<string> Endpoints { get; init; } = [];

    /// <summary>For <see cref="Embedded"/>: the file with the members' key.</summary>
    [Description("embedded: file with the key that the members require")]
    public string KeyFile { get; set; } = "";

    /// <summary>For <see cref="Etcd"/>: the prefix of all keys, so that one cluster can serve several installations.</summary>
    [Description("etcd: key prefix; the same in both sites")]
    public string KeyPrefix { get; set; } = "active-active/";

    /// <summary>For <see cref="Etcd"/>: the user for etcd authentication; set with <see cref="PasswordFile"/>.</summary>
    [Description("etcd: user name; requires Arbiter:PasswordFile")]
    public string UserName { get; set; } = "";

    /// <summary>File with the user's password; it may be replaced while the silo runs.</summary>
    [Description("etcd: file with the user's password")]
    public string PasswordFile { get; set; } = "";

    /// <summary>For <see cref="Etcd"/>: how long old revisions are kept; zero leaves it to etcd.</summary>
    [Description("etcd: how long to keep old revisions before compacting; zero leaves compaction to etcd")]
    public TimeSpan KeepHistory { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>PEM file with the CA of the members' certificates. Empty: the machine's trust store.</summary>
    [Description("PEM file of the CA that issued the members' certificates; empty: the system's CAs")]
    public string AuthorityFile { get; set; } = "";

    /// <summary>Client certificate, a PEM file, together with <see cref="PrivateKeyFile"/>.</summary>
    [Description("PEM file of the client certificate; requires Arbiter:PrivateKeyFile")]
    public string CertificateFile { get; set; } = "";

    /// <summary>Key of the client certificate, a PEM file.</summary>
    [Description("PEM file of the client certificate's key")]
    public string PrivateKeyFile { get; set; } = "";

    /// <summary>
    /// Timeout of one call across all members: 100 ms to 10 s. A lease renewal may take this long, so a higher value needs longer leases; a
    /// lower one mistakes a busy arbiter for a dead one.
    /// </summary>
    [Description("total timeout for one call, across all members")]
    public TimeSpan RequestTimeout { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>Timeout per member before the next one is tried; less than <see cref="RequestTimeout"/>.</summary>
    [Description("timeout for one member before the next is tried")]
    public TimeSpan AttemptTimeout { get; set; } = TimeSpan.FromMilliseconds(400);
}

/// <summary>Validates section <c>Arbiter</c>. Files must exist, but are not read.</summary>
internal static class ArbiterOptionsValidator
{
    private const int MaxMembers = 9;

    public static void Validate(ArbiterOptions options, ConfigurationProblems problems)
    {
        if (options.Kind.Length == 0)
        {
            problems.Require(options.Endpoints.Count == 0, "Arbiter:Endpoints", string.Join(", ", options.Endpoints),
                $"is set, but Arbiter:Kind is not: set it to {ArbiterOptions.Etcd} or {ArbiterOptions.Embedded}.");
            return;
        }

        string[] kinds = [ArbiterOptions.Etcd, ArbiterOptions.Embedded, .. NamedProviders.NamesOf(Arbitration.IArbiterProvider.Kind)];
        if (!problems.Require(kinds.Contains(options.Kind), "Arbiter:Kind", options.Kind,
                $"one of {string.Join(", ", kinds)}; or unset for a silo without an arbiter."))
            return;
        ValidateEndpoints("Arbiter:Endpoints", options.Endpoints, problems);
        SiloSettings.ValidateDuration(
            "Arbiter:RequestTimeout", options.RequestTimeout, TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(10), problems);
        problems.Require(
            options.AttemptTimeout > TimeSpan.Zero && options.AttemptTimeout < options.RequestTimeout, "Arbiter:AttemptTimeout",
            options.AttemptTimeout,
            $"positive and less than Arbiter:RequestTimeout ({options.RequestTimeout:c}), or no second member is ever asked.");
        ValidateTls(options, problems);
        if (options.Kind == ArbiterOptions.Embedded) ValidateEmbedded(options, problems);
        else ValidateEtcd(options, problems);
    }

    public static void ValidateEndpoints(string key, IList<string> endpoints, ConfigurationProblems problems)
    {
        const string Example = "Example: http://arbiter-w:2379";
        problems.Require(
            endpoints.Count is > 0 and <= MaxMembers, key, endpoints.Count == 0 ? null : $"{endpoints.Count} addresses",
            $"list every member, 1 to {MaxMembers}. {Example}");
        foreach (var (index, endpoint) in endpoints.Index())
            problems.Require(
                Uri.TryCreate(endpoint, UriKind.Absolute, out var url) && url.Scheme is "http" or "https" && url.PathAndQuery == "/",
                $"{key}:{index}", endpoint, $"an http or https address without a path. {Example}");
    }

    private static void ValidateEmbedded(ArbiterOptions options, ConfigurationProblems problems)
    {
        RequireFile("Arbiter:KeyFile", options.KeyFile, "the file with the key of the arbiter's members", problems);
        foreach (var (key, value) in new[] { ("Arbiter:UserName", options.UserName), ("Arbiter:PasswordFile", options.PasswordFile) })
            problems.Require(value.Length == 0, key, value, $"applies only to Arbiter:Kind {ArbiterOptions.Etcd}; remove it.");
    }

    private static void ValidateEtcd(ArbiterOptions options, ConfigurationProblems problems)
    {
        problems.Require(
            options.KeyFile.Length == 0, "Arbiter:KeyFile", options.KeyFile,
            $"applies only to Arbiter:Kind {ArbiterOptions.Embedded}; remove it.");
        problems.Require(
            options.KeyPrefix.Length <= ArbiterLimits.MaxKeyLength && options.KeyPrefix.All(c => c is > ' ' and <= '~'),
            "Arbiter:KeyPrefix", options.KeyPrefix,
            $"1 to {ArbiterLimits.MaxKeyLength} printable ASCII characters without spaces.");
        if (options.KeepHistory != TimeSpan.Zero)
            SiloSettings.ValidateDuration(
                "Arbiter:KeepHistory", options.KeepHistory, TimeSpan.FromSeconds(10), TimeSpan.FromDays(30), problems);
        if (problems.Require(
            options.UserName.Length == 0 == (options.PasswordFile.Length == 0), "Arbiter:UserName", options.UserName,
            "requires Arbiter:PasswordFile: set both or neither.")
            && options.PasswordFile.Length > 0)
            RequireFile("Arbiter:PasswordFile", options.PasswordFile, "the file with the user's password", problems);
    }

    private static void ValidateTls(ArbiterOptions options, ConfigurationProblems problems)
    {
        problems.Require(
            options.CertificateFile.Length == 0 == (options.PrivateKeyFile.Length == 0), "Arbiter:CertificateFile", options.CertificateFile,
            "requires Arbiter:PrivateKeyFile: set both or neither.");
        foreach (var (key, value) in new[]
        {
            ("Arbiter:AuthorityFile", options.AuthorityFile), ("Arbiter:CertificateFile", options.CertificateFile),
            ("Arbiter:PrivateKeyFile", options.PrivateKeyFile),
        })
            if (value.Length > 0) RequireFile(key, value, "an existing PEM file", problems);
    }

    private static void RequireFile(string key, string file, string what, ConfigurationProblems problems) =>
        problems.Require(File.Exists(file), key, file, $"there is no such file; name {what}.");
}
