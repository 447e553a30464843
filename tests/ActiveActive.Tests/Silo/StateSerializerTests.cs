using System.Text;
using ActiveActive.Silo;
using CsCheck;
using Shop.Contracts;

namespace ActiveActive.Tests.Silo;

public sealed class StateSerializerTests
{
    private readonly StateSerializer _serializer = new(64 * 1024);

    /// <summary>Bytes as the first release stored them, header included. They stay readable for good.</summary>
    private const string Captured = "\u0001\u0000\u0001" + """{"text":"tea","version":2,"lines":[{"sku":"tea","quantity":4}]}""";

    [Fact]
    public void State_CapturedBytes_AreReadAndWrittenTheSameWithoutTypeNames()
    {
        var written = _serializer.Serialize(new Note { Text = "tea", Version = 2, Lines = [new CartLine("tea", 4)] });
        Assert.True(Captured == written.ToString(), $"written today as {written}, captured as {Captured}");

        Assert.Equal(Captured,
            _serializer.Serialize(_serializer.Deserialize<Note>(new BinaryData(Encoding.UTF8.GetBytes(Captured)))).ToString());
    }

    [Theory]
    [InlineData("", "fewer than the header")]
    [InlineData("\u0001\u0000", "fewer than the header")]
    [InlineData("\u0002\u0000\u0001{}", "format 2 is unknown")]
    [InlineData("\u0001\u0000\u0000{}", "schema 0")]
    [InlineData("\u0001\u0000\u0002{}", "schema 2 is newer")]
    [InlineData("\u0001\u0000\u0001{", "not a state")]
    [InlineData("\u0001\u0000\u0001{\"version\":\"x\"}", "not a state")]
    [InlineData("\u0001\u0000\u0001{\"lines\":4}", "not a state")]
    public void Bytes_ThatAreNoStateOfThisVersion_AreRefusedByName(string bytes, string reason)
    {
        var error = Assert.Throws<StoredStateException>(() => _serializer.Deserialize<Note>(new BinaryData(Encoding.UTF8.GetBytes(bytes))));

        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Bytes_Arbitrary_AreReadOrRefused()
    {
        var json = Gen.Select(
            Gen.String[Gen.Char["{}[]\",:0123456789truefalsn \\\u0000é"], 0, 60],
            text => (byte[])[1, 0, 1, .. Encoding.UTF8.GetBytes(text)]);
        Gen.OneOf(Gen.Byte.Array[0, 80], json).Seeded().Sample(bytes =>
        {
            try
            {
                _serializer.Deserialize<Note>(new BinaryData(bytes));
            }
            catch (StoredStateException)
            {
            }
        }, iter: 20_000);
    }

    [Fact]
    public void Payload_NestedDeeperThanAllowed_IsRefused()
    {
        var bytes = Encoding.UTF8.GetBytes("\u0001\u0000\u0001{\"unknown\":" + new string('[', 40) + new string(']', 40) + "}");

        Assert.Throws<StoredStateException>(() => _serializer.Deserialize<Note>(new BinaryData(bytes)));
    }

    [Fact]
    public void State_LargerThanAllowed_IsRefusedBothWays()
    {
        var large = new Note { Lines = [.. Enumerable.Range(0, 10_000).Select(i => new CartLine($"r-{i}", 1))] };
        var bytes = new StateSerializer(1024 * 1024).Serialize(large);

        Assert.Throws<StoredStateException>(() => _serializer.Serialize(large));
        Assert.Throws<StoredStateException>(() => _serializer.Deserialize<Note>(bytes));
    }

    /// <summary>A state of a grain.</summary>
    [StateSchema(1)]
    private sealed record Note
    {
        public string? Text { get; init; }

        public long Version { get; init; }

        public IReadOnlyList<CartLine> Lines { get; init; } = [];
    }
}
