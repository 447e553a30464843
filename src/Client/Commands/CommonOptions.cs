using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Shop;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using ActiveActive.Security;

namespace ActiveActive.Client.Commands;

/// <summary>The options common to all commands, and what is built from them.</summary>
internal sealed class CommonOptions(TextWriter output, TextWriter error, Func<string, string?> environment)
{
    private readonly Option<string?> _world = new(
        "--world")
    {
        Description = $"data folder of a local world (default {WorldLocator.DefaultFolder}; env ACTIVEACTIVE_WORLD)",
        HelpName = "DIR", Recursive = true
    };
    private readonly Option<string?> _gateway = new(
        "--gateway")
    {
        Description = "gateways to try, in order, instead of the world's (env ACTIVEACTIVE_GATEWAY)",
        HelpName = "URL[,URL]", Recursive = true
    };
    private readonly Option<string?> _admin = new(
        "--admin")
    {
        Description = "admin listeners to use instead of the world's (env ACTIVEACTIVE_ADMIN)", HelpName = "URL[,URL]",
        Recursive = true
    };
    private readonly Option<string?> _keyFile = new(
        "--key-file")
    {
        Description = "file with an operator's key or token (default: the world's admin.key; env ACTIVEACTIVE_KEY_FILE)",
        HelpName = "FILE", Recursive = true
    };
    private readonly Option<string?> _authority = new("--authority")
    {
        Description = "PEM file of a CA to trust for https, in addition to the system's (env ACTIVEACTIVE_AUTHORITY)", HelpName = "FILE",
        Recursive = true,
    };
    private readonly Option<string?> _tokenFile = new("--token-file")
    {
        Description = "file with the token or key for the shop (env ACTIVEACTIVE_TOKEN_FILE)", HelpName = "FILE", Recursive = true,
    };
    private readonly Option<bool> _json = new("--json") { Description = "print JSON instead of text", Recursive = true };
    private readonly Option<GivenTime?> _timeout =
        Durations.Option("--timeout", "total timeout for a call, including retries", ("1ms", "1h"), "30s").ForSubcommands();

    public TextWriter Output => output;

    public TextWriter Error => error;

    /// <summary>Looks up an environment variable.</summary>
    public Func<string, string?> Environment => environment;

    public static CommonOptions OfConsole() => new(Console.Out, Console.Error, System.Environment.GetEnvironmentVariable);

    public void AddTo(Command root)
    {
        root.Options.Add(_world);
        root.Options.Add(_gateway);
        root.Options.Add(_admin);
        root.Options.Add(_keyFile);
        root.Options.Add(_tokenFile);
        root.Options.Add(_authority);
        root.Options.Add(_timeout);
        root.Options.Add(_json);
    }

    public Screen Screen(ParseResult parsed) => new(output, error, parsed.GetValue(_json), environment("COLUMNS"));

    public TimeSpan Timeout(ParseResult parsed) => parsed.Time(_timeout);

    /// <summary>What a suggested command needs at its end to reach the same admin listeners as this one.</summary>
    public string SameWorld(ParseResult parsed) => string.Concat(
        new[] { _world, _admin, _keyFile, _authority }
            .Select(option => parsed.GetValue(option) is { Length: > 0 } given ? $" {option.Name} \"{given}\"" : ""));

    public WorldLocator World(ParseResult parsed) => new(new WorldSettings(
        Text(parsed, _world, "ACTIVEACTIVE_WORLD"),
        List(Text(parsed, _gateway, "ACTIVEACTIVE_GATEWAY")),
        List(Text(parsed, _admin, "ACTIVEACTIVE_ADMIN")),
        Text(parsed, _keyFile, "ACTIVEACTIVE_KEY_FILE")));

    public ShopHttpClient Shop(ParseResult parsed, string? session = null) => new(ShopOptions(parsed, session), Connections(parsed));

    public ShopHttpClientOptions ShopOptions(ParseResult parsed, string? session = null)
    {
        var timeout = Timeout(parsed);
        return new ShopHttpClientOptions
        {
            Gateways = World(parsed).Gateways(),
            Timeout = timeout,
            AttemptTimeout = timeout < TimeSpan.FromSeconds(5) ? timeout : TimeSpan.FromSeconds(5),
            Session = session,
            Token = Token(parsed),
        };
    }

    public AdminClient Admin(ParseResult parsed, string? target = null)
    {
        var world = World(parsed);
        var (admins, key) = (world.Admins(target), world.FollowKey());
        return new AdminClient(admins, key(), Timeout(parsed), Connections(parsed)) { CurrentKey = key };
    }

    /// <summary>Makes a command act through the admin listeners. The action returns the exit code.</summary>
    public Command WithAdmin(Command command, Func<ParseResult, AdminClient, CancellationToken, Task<int>> act)
    {
        command.SetAction(async (parsed, stop) =>
        {
            using var admin = Admin(parsed);
            return await act(parsed, admin, stop).ConfigureAwait(false);
        });
        return command;
    }

    /// <summary>The token for the shop; null for none. It is reloaded from its file, so a long load survives expiry or rotation.</summary>
    public Func<string>? Token(ParseResult parsed)
    {
        if (Text(parsed, _tokenFile, "ACTIVEACTIVE_TOKEN_FILE") is not { } file) return null;
        var token = Open(
            "--token-file", () => new WatchedFiles<string>(() => [File.ReadAllText(file)], texts => WorldLocator.Credential(texts[0])));
        return () => token.Current;
    }

    /// <summary>A process-lifetime handler that also trusts <c>--authority</c>; null if that is not given.</summary>
    public HttpMessageHandler? Connections(ParseResult parsed)
    {
        if (Text(parsed, _authority, "ACTIVEACTIVE_AUTHORITY") is not { } file) return null;
        var trusted = Open("--authority", () => TlsCredentials.Follow(null, null, file)).Current;
        var handler = ShopCaller.NewHandler();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, sent, errors) =>
        {
            // The shop may have a public certificate while the admin listener's is from the deployment's own CA.
            if (errors != SslPolicyErrors.RemoteCertificateChainErrors) return errors == SslPolicyErrors.None;
            using var chain = new X509Chain { ChainPolicy = trusted.Trust()! };
            chain.ChainPolicy.ExtraStore.AddRange(sent!.ChainPolicy.ExtraStore);
            foreach (var purpose in sent.ChainPolicy.ApplicationPolicy) chain.ChainPolicy.ApplicationPolicy.Add(purpose);
            return chain.Build((X509Certificate2)shown!);
        };
        return handler;
    }

    private static T Open<T>(string option, Func<T> open)
    {
        try
        {
            return open();
        }
        catch (Exception error) when (WatchedFiles.IsUnusable(error))
        {
            // Omit the name, which may be the secret itself.
            throw new UsageException(error is FormatException ? $"{option}: {error.Message}" : $"{option} is not a readable file.");
        }
    }

    private string? Text(ParseResult parsed, Option<string?> option, string variable) =>
        parsed.GetValue(option) is { Length: > 0 } given ? given : environment(variable) is { Length: > 0 } set ? set : null;

    private static string[] List(string? text) =>
        text?.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries) ?? [];
}
