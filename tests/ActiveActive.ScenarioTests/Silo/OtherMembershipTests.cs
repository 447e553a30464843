using System.Net;
using ActiveActive.Operations;

namespace ActiveActive.Tests.Silo;

/// <summary>An application with its own membership provider instead of our database.</summary>
public sealed class OtherMembershipTests : IDisposable
{
    private readonly TestSilo _silo = new();

    private string[] Arguments => [.. _silo.Arguments.Where(argument => !argument.StartsWith("--Membership:", StringComparison.Ordinal))];

    public void Dispose() => _silo.Dispose();

    [Fact]
    public async Task Silo_WithAProviderOfOrleans_JoinsItsCluster()
    {
        var builder = WebApplication.CreateBuilder(Arguments);
        builder.AddActiveActiveSilo(silo => silo.UseDevelopmentClustering(IPEndPoint.Parse($"127.0.0.1:{_silo["Silo:SiloPort"]}")));
        await using var app = builder.Build();
        await app.StartAsync(TestContext.Current.CancellationToken);

        using var http = new HttpClient { Timeout = LastResort.Limit };
        using var readiness = await http.GetAsync($"{_silo.OperationsUrl}/readyz", TestContext.Current.CancellationToken);
        var reasons = await readiness.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.Contains("the store at", reasons, StringComparison.Ordinal); // there is none
        Assert.DoesNotContain("membership", reasons, StringComparison.Ordinal);
    }

    [Fact]
    public void Silo_WithoutAny_IsToldWhatToAdd()
    {
        var refused = Assert.Throws<ConfigurationException>(() => WebApplication.CreateBuilder(Arguments).AddActiveActiveSilo(_ => { }));

        Assert.StartsWith("Membership:ConnectionString", refused.Message, StringComparison.Ordinal);
        Assert.Contains("silo.Use...Clustering(...)", refused.Message, StringComparison.Ordinal);
    }
}
