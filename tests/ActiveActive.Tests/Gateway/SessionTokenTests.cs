using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using ActiveActive.Gateway.Requests;
using ActiveActive.Traffic;
using CsCheck;

namespace ActiveActive.Tests.Gateway;

/// <summary>The session token carries the newest keyed writes and their sites; malformed tokens are never accepted.</summary>
public sealed class SessionTokenTests
{
    private static readonly SiteId A = SiteId.Parse("a");
    private static readonly SiteId Long = SiteId.Parse("a-long-site-name");

    [Fact]
    public void Token_AnyWrites_RemembersTheNewestAndIsReadBack() => Gen.Select(Gen.ULong[0, 12], Gen.Bool).Array[0, 30]
        .Seeded().Sample(writes =>
    {
        var token = SessionToken.Issue();
        var model = new List<WritePin>();
        foreach (var (write, isLong) in writes)
        {
            var pin = new WritePin(write, isLong ? Long : A);
            token = SessionToken.ReadOrIssue(token.With(pin).ToString());
            model.RemoveAll(p => p.Write == write);
            model.Insert(0, pin);
        }

        for (var write = 0UL; write <= 12; write++)
            Assert.Equal(model.Take(SessionToken.MaxPins).FirstOrDefault(p => p.Write == write).Site, token.SiteOf(write));
        Assert.InRange(token.ToString().Length, 24, 300);
    });

    [Fact]
    public void Token_DamagedInAnyWay_IsReplacedOrReadWhole() =>
        Gen.Select(Gen.Int[0, 400], Gen.Char[" -~"], Gen.Int[0, 30]).Seeded().Sample((at, c, cut) =>
        {
            var sent = SessionToken.Issue().With(new WritePin(1, A)).With(new WritePin(2, Long)).ToString();
            var damaged = sent.ToCharArray();
            damaged[at % damaged.Length] = c;
            var presented = new string(damaged)[..Math.Max(0, damaged.Length - (cut / 3))];

            var read = SessionToken.ReadOrIssue(presented).ToString();

            // It is either accepted as it is, or starts an empty session.
            Assert.True(read == presented || read.Length == 24, $"{presented} was read as {read}");
        });

    /// <summary>A token's holder could brute-force a human-chosen key. A generated key cannot be guessed.</summary>
    [Theory, InlineData("summer-of-2026-00", false), InlineData("0123456789012345678901234567890123456789012", true)]
    public void Signature_OfAChosenKey_CostsEachGuessMoreThanAHash(string secret, bool isHash)
    {
        var hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "activeactive session token v1"u8);
        var quick = Base64Url.EncodeToString(HMACSHA256.HashData(hash, "token"u8));

        Assert.Equal(isHash, quick.StartsWith(new SessionToken.SessionKey(secret).Sign("token"), StringComparison.Ordinal));
    }

    /// <summary>
    /// T3: the record of what was written is trusted only if signed by this installation's gateways; where writes went is always used.
    /// </summary>
    [Fact]
    public void Token_WithAllItCanHold_IsBelowAKilobyteAndSigned()
    {
        var key = new SessionToken.SessionKey("the-admin-key-00");
        var (token, marks, at) = (SessionToken.Issue(key), SessionMarks.None, DateTimeOffset.UnixEpoch.AddYears(50));
        for (var i = 0; i < 100; i++)
        {
            var site = i % 2 == 0 ? Long : SiteId.Parse("another-long-one");
            marks = marks.With(site, at = at.AddSeconds(1));
            token = token.With(new WritePin((ulong)i, site));
        }

        var sent = (token with { Marks = marks }).ToString();

        Assert.InRange(sent.Length, 300, 500);
        Assert.Equal(marks.ToBytes(), SessionToken.ReadOrIssue(sent, key).Marks.ToBytes());
        var elsewhere = SessionToken.ReadOrIssue(sent, new SessionToken.SessionKey("another-key-0000"));
        Assert.True(elsewhere.Marks.IsEmpty);
        Assert.Equal(token.SiteOf(99), elsewhere.SiteOf(99));
    }

    [Fact]
    public void Write_IsNamedByMethodPathAndKey()
    {
        var digest = WritePin.DigestOf("POST", "/shop/carts/c/items", OperationId.Parse("k"));

        Assert.Equal(digest, WritePin.DigestOf("POST", "/shop/carts/c/items", OperationId.Parse("k")));
        Assert.NotEqual(digest, WritePin.DigestOf("POST", "/shop/carts/d/items", OperationId.Parse("k")));
        Assert.NotEqual(digest, WritePin.DigestOf("PUT", "/shop/carts/c/items", OperationId.Parse("k")));
        Assert.NotEqual(digest, WritePin.DigestOf("POST", "/shop/carts/c/items", OperationId.Parse("l")));
    }
}
