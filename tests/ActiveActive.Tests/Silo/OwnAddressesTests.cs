using ActiveActive.Silo;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Tests.Silo;

/// <summary>
/// An application with <c>UseHttpsRedirection</c> sends its callers to its own listener, and never to that of the site link.
/// </summary>
public sealed class OwnAddressesTests
{
    [Theory]
    [InlineData("urls", "http://*:5000", -1)]
    [InlineData("urls", "http://*:5000;https://*:5001", 5001)]
    [InlineData("Kestrel:Endpoints:Public:Url", "https://*:9443", 9443)]
    public void RedirectionPort_IsThatOfTheApplication(string key, string value, int port)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(key, value)]).Build();
        var addresses = configuration["urls"]?.Split(';').Select(BindingAddress.Parse).ToArray() ?? [];

        Assert.Equal(port, OwnAddresses.RedirectionPort(configuration, addresses));
    }
}
