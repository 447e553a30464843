using System.ComponentModel;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Operations;
using Microsoft.IdentityModel.Tokens;
using IPNetwork = System.Net.IPNetwork;

namespace ActiveActive.Gateway.Callers;

/// <summary>How the gateway learns who its callers are: section <c>Callers</c>, and the older settings in <c>Gateway</c>.</summary>
/// <param name="Proxies">Trusted proxies.</param>
/// <param name="Issuer">The issuer whose tokens are accepted; null for none.</param>
/// <param name="Keys">Keys of programs.</param>
/// <param name="Quota">The per-caller quota.</param>
/// <param name="RuleTokens">Checks tokens by <c>Gateway:TokenKeysFile</c>; null without that. Their issuer is not checked, so they serve
/// the rules of the traffic policy and give no scope.</param>
/// <param name="Scopes">Where the issuer's tokens have their scopes; null for the usual claims.</param>
internal sealed record CallerSettings(
    IReadOnlyList<IPNetwork> Proxies, TokenIssuer? Issuer, IReadOnlyList<CallerKey> Keys, QuotaOptions Quota,
    TokenValidationParameters? RuleTokens, ScopeClaims? Scopes)
{
    /// <summary>Lines of <c>--help</c>.</summary>
    public static IEnumerable<OptionHelp> Help =>
        [.. OptionsSection.Describe<CallerOptions>("Callers"), .. OptionsSection.Describe<KeyOptions>("Callers:Keys:{name}")];

    /// <summary>Whether bearer tokens are read.</summary>
    public bool AreTokensRead => Issuer is not null || RuleTokens is not null;

    /// <summary>Whether any caller can have a scope.</summary>
    public bool HasCredentials => Issuer is not null || Keys.Count > 0;

    public static CallerSettings Read(IConfiguration configuration, GatewayOptions gateway, ConfigurationProblems problems)
    {
        var options = OptionsSection.Bind<CallerOptions>(configuration, "Callers", problems);
        var proxies = new List<IPNetwork>();
        foreach (var text in gateway.TrustedProxies.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            if (problems.Require(
                IPNetwork.TryParse(text, out var network), "Gateway:TrustedProxies", text,
                "networks separated by commas, e.g. 10.0.0.0/8."))
                proxies.Add(network);
        var keys = new List<CallerKey>();
        foreach (var (name, named) in options.Keys)
            if (NamedKey.Open($"Callers:Keys:{name}:File", named.File, problems) is { } key)
                keys.Add(new CallerKey(name, key, named.Scopes.Replace(',', ' ')));
        options.Quota.Validate(problems);
        var issuer = TokenIssuer.Read("Callers", options, options.Audience, problems);
        problems.Require(
            issuer is null || gateway.TokenKeysFile.Length == 0, "Gateway:TokenKeysFile", gateway.TokenKeysFile,
            "Callers:Issuer takes its place: remove it.");
        var ruleTokens = ReadKeys(gateway.TokenKeysFile, problems) is not { } signing ? null : new TokenValidationParameters
        {
            IssuerSigningKeys = signing, ValidateIssuer = false, AuthenticationType = CallerIdentity.ForRulesOnly,
            ValidateAudience = gateway.TokenAudience.Length > 0, ValidAudience = gateway.TokenAudience, ClockSkew = options.ClockSkew,
        };
        var scopes = options is { ScopeClaim: ScopeClaims.Usual, ScopePrefix: "" }
            ? null : new ScopeClaims(options.ScopeClaim, options.ScopePrefix);
        return new CallerSettings(proxies, issuer, keys, options.Quota, ruleTokens, scopes);
    }

    private static IList<SecurityKey>? ReadKeys(string path, ConfigurationProblems problems)
    {
        if (path.Length == 0) return null;
        try
        {
            var keys = new JsonWebKeySet(File.ReadAllText(path)).GetSigningKeys();
            problems.Require(keys.Count > 0, "Gateway:TokenKeysFile", path, "has no signing key.");
            return keys;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            problems.AddSecret("Gateway:TokenKeysFile", path, error switch
            {
                ArgumentException => "is not a key set (JWKS): {\"keys\": [ … ]}.",
                UnauthorizedAccessException => "this process may not read it.",
                _ => "there is no such file, or it cannot be read.",
            });
            return null;
        }
    }

    private sealed class CallerOptions : IssuerOptions
    {
        [Description("required audience of callers' tokens, or several separated by commas")]
        public string Audience { get; set; } = "";

        [Description("claims with a caller's scopes, separated by commas: names, or paths such as realm_access.roles")]
        public string ScopeClaim { get; set; } = ScopeClaims.Usual;

        [Description("what the issuer puts before each scope, e.g. shop/; scopes without it do not count")]
        public string ScopePrefix { get; set; } = "";

        public Dictionary<string, KeyOptions> Keys { get; set; } = [];

        public QuotaOptions Quota { get; set; } = new();
    }

    private sealed class KeyOptions
    {
        [Description("file with the key of a calling program; emptying it revokes the key")]
        public string File { get; set; } = "";

        [Description("its scopes, separated by spaces")]
        public string Scopes { get; set; } = "";
    }
}

/// <summary>A calling program's key and its space-separated scopes.</summary>
internal sealed record CallerKey(string Name, OperationsKey Key, string Scopes);
