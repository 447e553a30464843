using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using ActiveActive.Operations;

namespace ActiveActive.Tests.Silo;

/// <summary>An application that makes itself a silo, as its <c>Program.cs</c> does it.</summary>
public sealed class OwnApplicationTests : IAsyncLifetime
{
    private readonly TestSilo _silo = new();
    private readonly TestLog _log = new();
    private readonly HttpClient _http = new() { Timeout = LastResort.Limit };
    private readonly string _own = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
    private WebApplication _app = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateBuilder([.. _silo.Arguments, $"--urls={_own}"]);
        builder.Logging.AddProvider(_log.Of("application"));
        builder.AddActiveActiveSilo();
        _app = builder.Build();
        _app.MapActiveActive();
        _app.MapGet("/hello", () => "hello");
        _app.MapPost("/seats", string () => throw new ConflictException("all seats are taken."));
        await _app.StartAsync(TestContext.Current.CancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _app.StopAsync(TestContext.Current.CancellationToken);
        await _app.DisposeAsync();
        _http.Dispose();
        _silo.Dispose();
        _log.Dispose();
    }

    [Fact]
    public async Task Routes_AreServedWhereTheApplicationListens_WithoutAKey()
    {
        Assert.Equal("hello", await _http.GetStringAsync($"{_own}/hello", TestContext.Current.CancellationToken));
        using var elsewhere = await _http.GetAsync($"{_silo.OperationsUrl}/hello", TestContext.Current.CancellationToken);
        Assert.Equal(HttpStatusCode.NotFound, elsewhere.StatusCode);
        Assert.Contains(_log.Lines, line => line.Contains(_own, StringComparison.Ordinal));
        Assert.DoesNotContain(_log.Lines, line => line.Contains("Overriding address", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/healthz", HttpStatusCode.OK)]
    [InlineData("/metrics", HttpStatusCode.OK)]
    [InlineData("/dashboard/", HttpStatusCode.Unauthorized)]
    public async Task WhatOperatorsSee_IsServedOnItsOwnListenerAlone(string path, HttpStatusCode there)
    {
        using var operations = await _http.GetAsync(_silo.OperationsUrl + path, TestContext.Current.CancellationToken);
        using var own = await _http.GetAsync(_own + path, TestContext.Current.CancellationToken);

        Assert.Equal((there, HttpStatusCode.NotFound), (operations.StatusCode, own.StatusCode));
    }

    [Fact]
    public async Task Failure_OfACall_IsAProblemThatSaysWhatBecameOfIt()
    {
        using var answer = await _http.PostAsync($"{_own}/seats", null, TestContext.Current.CancellationToken);
        var problem = await answer.Content.ReadFromJsonAsync<JsonElement>(TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.Conflict, answer.StatusCode);
        Assert.Equal(("conflict", "not-applied"), (problem.GetProperty("type").GetString(), problem.GetProperty("outcome").GetString()));
    }

    [Fact]
    public void Settings_ThatAreMissing_AreAllToldAtOnce()
    {
        var refused = Assert.Throws<ConfigurationException>(
            () => WebApplication.CreateBuilder(["--Silo:SiloPort=11111", "--Store:CommandTimeout=00:00:01"]).AddActiveActiveSilo());

        Assert.Superset(
            new HashSet<string> { "Silo:Site", "Membership:ConnectionString", "Store:ConnectionString" },
            refused.Problems.Select(p => p.Key).ToHashSet());
    }
}
