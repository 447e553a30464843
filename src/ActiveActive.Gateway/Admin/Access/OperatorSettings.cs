using System.ComponentModel;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using ActiveActive.Security;

namespace ActiveActive.Gateway.Admin.Access;

/// <summary>Section <c>Operators</c>, with its files read: who has access besides holders of the admin key.</summary>
/// <param name="Options">As configured.</param>
/// <param name="Keys">Keys with a name and a role.</param>
/// <param name="Issuer">The trusted token issuer; null for none.</param>
/// <param name="ClientSecret">The console's secret at the issuer; null for none.</param>
internal sealed record OperatorSettings(
    OperatorOptions Options, IReadOnlyList<OperatorKey> Keys, TokenIssuer? Issuer, WatchedFiles<string>? ClientSecret)
{
    /// <summary>Lines of <c>--help</c>.</summary>
    public static IEnumerable<OptionHelp> Help =>
        [.. OptionsSection.Describe<OperatorKeyOptions>("Operators:Keys:{name}"), .. OptionsSection.Describe<OperatorOptions>("Operators")];

    /// <summary>Whether browsers sign in at the issuer.</summary>
    public bool HasSignOn => Issuer is not null && Options.ClientId.Length > 0;

    public static OperatorSettings Read(IConfiguration configuration, ConfigurationProblems problems)
    {
        var options = OptionsSection.Bind<OperatorOptions>(configuration, "Operators", problems);
        var keys = new List<OperatorKey>();
        foreach (var (name, named) in options.Keys)
        {
            problems.Require(named.Role != OperatorRole.None, $"Operators:Keys:{name}:Role", null, "one of look, operate, break.");
            if (NamedKey.Open($"Operators:Keys:{name}:File", named.File, problems) is { } key)
                keys.Add(new OperatorKey(key, named.Role, name));
        }

        problems.Require(
            options.ConsoleUrl.Length == 0
            || (Uri.TryCreate(options.ConsoleUrl, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"),
            "Operators:ConsoleUrl", options.ConsoleUrl, "the address that browsers open, e.g. https://ops.example/site-a/.");
        var audience = options.Audience.Length > 0 ? options.Audience : options.ClientId;
        var secret = options.ClientSecretFile.Length == 0 ? null : TlsSettings.Open(
            "Operators:ClientSecretFile", options.ClientSecretFile, problems,
            () => new WatchedFiles<string>(() => [File.ReadAllText(options.ClientSecretFile)], texts => texts[0].Trim()));
        return new OperatorSettings(
            options, keys, TokenIssuer.Read("Operators", options, audience, problems), secret);
    }
}

/// <summary>Section <c>Operators</c>.</summary>
internal sealed class OperatorOptions : IssuerOptions
{
    public Dictionary<string, OperatorKeyOptions> Keys { get; set; } = [];

    [Description("required audience of operators' tokens, or several separated by commas; by default Operators:ClientId")]
    public string Audience { get; set; } = "";

    [Description("the console's client id at the issuer; enables single sign-on")]
    public string ClientId { get; set; } = "";

    [Description("file with the console's client secret, if it has one")]
    public string ClientSecretFile { get; set; } = "";

    [Description("address of the console as browsers see it, if behind a proxy")]
    public string ConsoleUrl { get; set; } = "";

    [Description("scopes that the console asks for, separated by spaces; openid is always among them")]
    public string Scopes { get; set; } = "openid profile";

    [Description("where a sign-in finds Operators:RoleClaim: IdToken, AccessToken or UserInfo")]
    public RoleSource RolesFrom { get; set; }

    [Description("claim that names an operator in the audit log")]
    public string NameClaim { get; set; } = "sub";

    [Description("claim with an operator's roles or groups: a name, or a path such as realm_access.roles")]
    public string RoleClaim { get; set; } = "roles";

    [Description("claim value that grants the role look")]
    public string Look { get; set; } = "look";

    [Description("claim value that grants the role operate")]
    public string Operate { get; set; } = "operate";

    [Description("claim value that grants the role break")]
    public string Break { get; set; } = "break";
}

/// <summary>Where the issuer puts the roles of somebody who signs in.</summary>
internal enum RoleSource
{
    IdToken,
    AccessToken,
    UserInfo,
}

/// <summary>Section <c>Operators:Keys:{name}</c>.</summary>
internal sealed class OperatorKeyOptions
{
    [Description("file with the key of an operator or a script; emptying it revokes the key")]
    public string File { get; set; } = "";

    [Description("look, operate or break")]
    public OperatorRole Role { get; set; }
}
