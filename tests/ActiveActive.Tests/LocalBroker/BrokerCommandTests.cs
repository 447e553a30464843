using ActiveActive.LocalBroker;

namespace ActiveActive.Tests.LocalBroker;

/// <summary>Invalid options end the broker with exit code 2, before it touches its log and without printing a password.</summary>
public sealed class BrokerCommandTests
{
    private readonly string _folder = TestFolder.Create();

    [Theory]
    [InlineData("9092", "127.0.0.1:9092", null)]
    [InlineData("0.0.0.0:9092", "0.0.0.0:9092", null)]
    [InlineData("9092=relay:19092", "127.0.0.1:9092", "relay:19092")]
    [InlineData("0.0.0.0:9092=hub-a:9092", "0.0.0.0:9092", "hub-a:9092")]
    [InlineData("[::]:9092=hub-a:9092", "[::]:9092", "hub-a:9092")]
    public void Listener_InEachWayItMayBeWritten_IsUnderstood(string text, string listener, string? advertised)
    {
        var parsed = BrokerCommand.ParseListener(text);

        Assert.Equal(
            (listener, advertised), (parsed.Listener.ToString(), parsed.Advertised is { } told ? $"{told.Host}:{told.Port}" : null));
    }

    [Theory]
    [InlineData("--sasl site: there is no such file", "--sasl", "site:hunter2")]
    [InlineData("--sasl: user:passwordfile is expected", "--sasl", "hunter2")]
    [InlineData("with ports up to 65535", "--listener", "9092=relay:99999")]
    [InlineData("[address:]port[=host:port] is expected", "--port", "70000")]
    [InlineData("'7' not recognized", "--fsync", "7")]
    [InlineData("--throughput-units 0: 1 or more is expected", "--throughput-units", "0")]
    public async Task Option_ThatCannotWork_IsRefusedWithItsRemedy(string expected, params string[] args)
    {
        using var output = new StringWriter();
        using var errors = new StringWriter();

        Assert.Equal(2, await BrokerCommand.RunAsync(["--data", _folder, .. args], output, errors).WaitAsync(LastResort.Limit));
        Assert.Contains(expected, errors.ToString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", $"{output}{errors}", StringComparison.Ordinal);
    }
}
