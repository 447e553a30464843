using System.Diagnostics;

namespace ActiveActive.WorldTests.LocalBroker;

/// <summary>Conformance with Debian's kcat, whose librdkafka is years older than the one the product uses.</summary>
public sealed class KcatTests
{
    private readonly string _folder = TestFolder.Create();

    [Fact]
    public async Task Kcat_ListsProducesAndConsumes()
    {
        Tool.Require("kcat", "kcat");
        await using var broker = await BrokerProcess.StartAsync(_folder, 0, "--topics", "t:2");
        var lines = string.Concat(Enumerable.Range(0, 1_000).Select(i => $"k{i}:value {i}\n"));

        var listed = await Kcat(broker, "", "-L");
        await Kcat(broker, lines, "-P", "-t", "t", "-p", "1", "-K:", "-X", "enable.idempotence=true", "-z", "gzip");
        var consumed = await Kcat(broker, "", "-C", "-t", "t", "-p", "1", "-o", "beginning", "-e", "-q", "-K:");
        var tail = await Kcat(broker, "", "-C", "-t", "t", "-p", "1", "-o", "-1", "-e", "-q", "-f", "%o");

        Assert.Contains("topic \"t\" with 2 partitions", listed, StringComparison.Ordinal);
        Assert.Equal(lines, consumed);
        Assert.Equal("999", tail);
    }

    [Fact]
    public async Task Kcat_LogsIn()
    {
        Tool.Require("kcat", "kcat");
        var passwordFile = Path.Combine(_folder, "password");
        await File.WriteAllTextAsync(passwordFile, "right\n", TestContext.Current.CancellationToken);
        await using var broker = await BrokerProcess.StartAsync(_folder, 0, "--topics", "t:1", "--sasl", $"alice:{passwordFile}");
        string[] logIn = ["-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=alice"];

        Assert.Contains("topic \"t\"", await Kcat(broker, "", ["-L", .. logIn, "-X", "sasl.password=right"]), StringComparison.Ordinal);
        await KcatSaysAsync(broker, "user name or password is wrong", ["-L", "-m", "600", .. logIn, "-X", "sasl.password=wrong"]);
    }

    /// <summary>kcat retries until its timeout, so only its output shows whether it was refused.</summary>
    private static async Task KcatSaysAsync(BrokerProcess broker, string what, params string[] arguments)
    {
        using var process = Start(broker, arguments);
        using var deadline = new CancellationTokenSource(LastResort.Limit);
        try
        {
            while (await process.StandardError.ReadLineAsync(deadline.Token) is { } line)
                if (line.Contains(what, StringComparison.Ordinal)) return;
            Assert.Fail($"kcat ended with no word of '{what}'");
        }
        finally
        {
            process.Kill();
        }
    }

    private static Process Start(BrokerProcess broker, string[] arguments) =>
        Process.Start(new ProcessStartInfo("kcat", ["-b", broker.BootstrapServers, .. arguments])
        {
            RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;

    private static async Task<string> Kcat(BrokerProcess broker, string input, params string[] arguments)
    {
        using var process = Start(broker, arguments);
        using var deadline = new CancellationTokenSource(LastResort.Limit);
        var (output, errors) =
            (process.StandardOutput.ReadToEndAsync(deadline.Token), process.StandardError.ReadToEndAsync(deadline.Token));
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync(deadline.Token);
        return process.ExitCode == 0
            ? await output : throw new InvalidOperationException($"kcat ended with {process.ExitCode}: {await errors}");
    }
}
