using ActiveActive.Gateway.Application.Core;

namespace ActiveActive.Tests.Gateway;

/// <summary>T9: only the token of a SignalR connection is changed, and the server gets it back as it was.</summary>
public sealed class ConnectionTokensTests
{
    private const string Token = "Zy0_9-aBcDeFgHiJkLmNoP";

    [Theory]
    [InlineData("""{"connectionId":"T","connectionToken":"T@","availableTransports":[]}""")]
    [InlineData("""{"negotiateVersion":0,"connectionId":"T@","availableTransports":[]}""")]
    public void Negotiation_OfEitherVersion_NamesItsServer(string shape)
    {
        var response = shape.Replace(":\"T", $":\"{Token}", StringComparison.Ordinal);

        var marked = ConnectionTokens.Mark(response.Replace("@", "", StringComparison.Ordinal), "site-1.12");

        Assert.Equal(response.Replace("@", ".via.site-1.12", StringComparison.Ordinal), marked);
    }

    [Theory]
    [InlineData($$"""{"connectionId":"{{Token}}"}""")]
    [InlineData("""{"connectionToken":"other","availableTransports":[]}""")]
    [InlineData("""{"url":"https://service.example/client","accessToken":"t","availableTransports":[]}""")]
    public void Response_OfAnotherKind_IsLeftAlone(string response) => Assert.Null(ConnectionTokens.Mark(response, "a.0"));

    [Theory]
    [InlineData($"/chat?id={Token}.via.a.0", $"/chat?id={Token}", "a.0")]
    [InlineData($"/chat?room=1&id={Token}.via.site-1.12&_=17", $"/chat?room=1&id={Token}&_=17", "site-1.12")]
    [InlineData("/trips?id=rome.via.milan.2", "/trips?id=rome.via.milan.2", null)]
    [InlineData($"/trips?grid={Token}.via.a.0", $"/trips?grid={Token}.via.a.0", null)]
    public void Target_WithOrWithoutAServer_IsWhatTheServerExpects(string target, string expected, string? server) =>
        Assert.Equal((expected, server), ConnectionTokens.Unmark(target));
}
