using System.Diagnostics;
using System.Text.RegularExpressions;
using ActiveActive.Tests.Architecture;

namespace ActiveActive.Tests.Merging;

/// <summary>A private Azure Storage emulator. Skips its tests with a reason if it is not installed.</summary>
public sealed partial class PrivateAzureStorage : IAsyncLifetime
{
    private const string Account = "devstoreaccount1";

    /// <summary>The emulator's well-known key.</summary>
    private const string Key = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw==";

    private static readonly string Folder = Path.Combine(Repository.Root, "tests", "ActiveActive.ToolTests", "Merging", "AzureStorage");

    private readonly Dictionary<string, string> _services = [];
    private Process? _emulator;

    public async ValueTask InitializeAsync()
    {
        var program = Path.Combine(Folder, "node_modules", "azurite", "dist", "src", "azurite.js");
        if (!File.Exists(program)) return;
        _emulator = Process.Start(new ProcessStartInfo("node",
            [program, "--disableTelemetry", "--inMemoryPersistence", "--skipApiVersionCheck",
                "--blobPort", "0", "--tablePort", "0", "--queuePort", "0"])
        { RedirectStandardOutput = true })!;
        using var deadline = new CancellationTokenSource(LastResort.Limit);
        while (_services.Count < 3 && await _emulator.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
            if (Listening.Match(line) is { Success: true } said) _services[said.Groups[1].Value] = said.Groups[2].Value;
        _ = _emulator.StandardOutput.ReadToEndAsync(CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        if (_emulator is not { } emulator) return;
        emulator.Kill();
        await emulator.WaitForExitAsync();
        emulator.Dispose();
    }

    /// <summary>What an application would have in its settings.</summary>
    public string ConnectionString()
    {
        if (_emulator is null) Assert.Skip($"the emulator of Azure Storage is not installed: npm ci --prefix {Folder}");
        return $"DefaultEndpointsProtocol=http;AccountName={Account};AccountKey={Key};BlobEndpoint={_services["Blob"]}/{Account};"
            + $"TableEndpoint={_services["Table"]}/{Account};QueueEndpoint={_services["Queue"]}/{Account}";
    }

    [GeneratedRegex(@"Azurite (\w+) service is successfully listening at (\S+)")]
    private static partial Regex Listening { get; }
}
