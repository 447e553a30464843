using ActiveActive.Arbitration;
using ActiveActive.Operations.Web.Core;
using ActiveActive.Silo.Web.Core;

namespace ActiveActive.Tests.Formats;

/// <summary>What strong state keeps for web applications.</summary>
public sealed class WebFormatTests
{
    internal const string Secret = "a secret";

    [Fact]
    public void Ring_Sealed_IsAsCaptured() => Capture.Holds(
        "web-keys", RingSeal.Format, RingSeal.Seal("<ring />", Secret, new byte[RingSeal.NonceBytes]),
        bytes => RingSeal.TryOpen(bytes, Secret), "<ring />");

    [Fact]
    public void Page_OfTheCache_IsAsCaptured()
    {
        var written = new CachePage([new("é", 5, 6, 7, "tea"u8.ToArray())]).Encode();

        Assert.True(CellContent.IsWellFormed(written));
        Assert.Equal(179, CachePage.NumberOf("é"));
        Capture.Holds("cache-page", CachePage.Format, written, Read, "é 5 6 7 746561");

        static string Read(byte[] bytes) => Assert.Single(CachePage.Decode(bytes).Entries) is var one
            ? $"{one.Key} {one.EndsAt} {one.Sliding} {one.UsedBy} {Convert.ToHexString(one.Value.Span)}" : "";
    }
}
