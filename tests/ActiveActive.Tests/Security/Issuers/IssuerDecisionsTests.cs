using System.Security.Claims;
using System.Security.Cryptography;
using System.Text.Json;
using ActiveActive.Gateway.Admin.Access;
using ActiveActive.Gateway.Callers;
using ActiveActive.Gateway.Issuers.Core;
using ActiveActive.Operations;

namespace ActiveActive.Tests.Security.Issuers;

/// <summary>X3, X4: what is decided about tokens without an issuer.</summary>
public sealed class IssuerDecisionsTests
{
    [Theory]
    [InlineData("a.b", """{"a":{"b":["x","y z"]}}""", "x|y z")]
    [InlineData("a.b", """{"a":{"b":"inner"},"a.b":"whole"}""", "whole")]
    [InlineData("access.my.app.roles", """{"access":{"my":{"app":1},"my.app":{"roles":["x"]}}}""", "x")]
    [InlineData("https://a.example/app.roles", """{"https://a.example/app":{"roles":"x y"}}""", "x y")]
    [InlineData("a, scope", """{"scope":"y  z","a":[true,7,null,{"b":"x"},["x"]]}""", "true|7|y|z")]
    [InlineData("a.b,A,.a,a.", """{"a":"x"}""", "")]
    [InlineData("a", """{"a":{"break":"x"}}""", "")]
    public void ClaimPaths_InAToken_FindExactlyThese(string setting, string claims, string values) =>
        Assert.Equal(values, string.Join('|', new ClaimPaths(setting).In(JsonElement.Parse(claims))));

    [Fact]
    public void Scopes_FromAListOfRoles_AreWholeNames()
    {
        var caller = new ClaimsIdentity([new("scp", "shop.manage")], "test");

        var scoped = new ScopeClaims("roles", "").Apply(caller, JsonElement.Parse("""{"roles":["shop.buy","no shop.manage"]}"""));

        Assert.Equal(["scope: shop.buy"], scoped.Claims.Select(claim => $"{claim}"));
    }

    [Fact]
    public void Tally_OverAQuarterOfAnHour_KeepsTheLastTenMinutes()
    {
        var (tally, now) = (new RejectionTally(), DateTimeOffset.UnixEpoch);
        tally.Add(new("issuer", "old"), 4, now);

        for (var minute = 4; minute < 15; minute++)
            Assert.Equal(
                (true, false), (tally.Add(new("expired", "a"), minute, now), tally.Add(new("expired", $"{minute}"), minute, now)));

        Assert.Equal([("expired", 20L, "14")], tally.Recent(14).Select(recent => (recent.Reason, recent.Count, recent.LastDetail)));
        Assert.Empty(tally.Recent(24));
    }

    [Fact]
    public void Seal_ChangedCutOrForAnotherPurpose_DoesNotOpen()
    {
        var seal = new SessionSeal(OperationsKey.Generate(), () => "terms");
        var protector = seal.CreateProtector("a").CreateProtector("b");
        var message = protector.Protect([1, 2, 3]);

        Assert.Equal([1, 2, 3], protector.Unprotect(message));
        Assert.Throws<CryptographicException>(() => seal.CreateProtector("ab").Unprotect(message));
        for (var i = 0; i < message.Length; i++)
        {
            byte[] changed = [.. message[..i], (byte)(message[i] ^ 1), .. message[(i + 1)..]];
            Assert.Throws<CryptographicException>(() => protector.Unprotect(changed));
            Assert.Throws<CryptographicException>(() => protector.Unprotect(message[..i]));
        }
    }
}
