using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using ActiveActive.Silo;
using ActiveActive.Tests.Documentation.Calls;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Silo;

/// <summary>The operations listener of a silo with faults enabled.</summary>
public sealed class SiloOperationsTests(SiloOperationsTests.RunningSilo silo) : IClassFixture<SiloOperationsTests.RunningSilo>
{
    [Theory]
    [InlineData("/dashboard/")]
    [InlineData("/faults/connections")]
    [InlineData("/faults/site-link")]
    [InlineData("/faults/activations")]
    [InlineData("/")]
    public async Task Path_WithoutTheKey_IsClosed(string path)
    {
        using var client = silo.Client(withKey: false);

        Assert.Equal(HttpStatusCode.Unauthorized, (await client.GetAsync(path)).StatusCode);
    }

    [Theory]
    [InlineData("/healthz", "alive")]
    [InlineData("/metrics", "orleans_")]
    public async Task Path_ForEverybody_NeedsNoKey(string path, string expected)
    {
        using var client = silo.Client(withKey: false);

        Assert.Contains(expected, await client.GetStringAsync(path), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dashboard_WithTheKey_IsServed()
    {
        using var client = silo.Client(withKey: true);

        Assert.Contains("Orleans Dashboard", await client.GetStringAsync("/dashboard/"), StringComparison.Ordinal);
    }

    /// <summary>Collected from the first visit on.</summary>
    [Fact]
    public async Task Dashboard_SomebodyLooks_ShowsTheSilosFigures()
    {
        using var client = silo.Client(withKey: true);
        using var limit = new CancellationTokenSource(LastResort.Limit);
        JsonElement hosts;
        do hosts = (await client.GetFromJsonAsync<JsonElement>("/dashboard/DashboardCounters?exclude=none", limit.Token)).GetProperty(
            "hosts");
        while (hosts.GetArrayLength() == 0);

        var address = hosts[0].GetProperty("siloAddress").GetString();
        while ((await client.GetFromJsonAsync<JsonElement>($"/dashboard/SiloCounters/{address}", limit.Token)).GetArrayLength() == 0)
            await Task.Yield();
    }

    [Theory]
    [InlineData("/faults/connections", """{"mode":"shut"}""", "mode")]
    [InlineData("/faults/connections", "{}", "mode")]
    [InlineData("/faults/connections", """{"mode":"stall","durationSeconds":601}""", "durationSeconds")]
    [InlineData("/faults/connections", """{"mode":"stall","durationSeconds":"long"}""", "durationSeconds")]
    [InlineData("/faults/connections", "no json", "body")]
    [InlineData("/faults/activations", """{"mode":"abort"}""", "keys")]
    [InlineData("/faults/activations", """{"mode":"stall","keys":"-1"}""", "mode")]
    [InlineData("/faults/site-link", """{"cut":true}""", "peer")]
    [InlineData("/faults/site-link", """{"peer":"z","cut":true}""", "peer")]
    [InlineData("/faults/site-link", """{"peer":"b","delayMilliseconds":-1}""", "delayMilliseconds")]
    public async Task Fault_NotLegal_IsRefusedNamingTheField(string path, string body, string field)
    {
        using var client = silo.Client(withKey: true);

        using var response = await client.PutAsync(path, new StringContent(body, new MediaTypeHeaderValue("application/json")));
        var problem = await response.Content.ReadFromJsonAsync<JsonElement>();

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Equal((ErrorSlugs.InvalidRequest, field),
            (problem.GetProperty("type").GetString(), problem.GetProperty("field").GetString()));
    }

    [Fact]
    public async Task Fault_OnConnections_IsSetListedAndTakenAway()
    {
        using var client = silo.Client(withKey: true);

        using var stall = await client.PutAsJsonAsync("/faults/connections", new { mode = "stall", durationSeconds = 60 });

        Assert.Contains("\"mode\":\"stall\"", await stall.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Contains("\"mode\":\"stall\"", await client.GetStringAsync("/faults/connections"), StringComparison.Ordinal);
        (await client.PutAsJsonAsync("/faults/connections", new { mode = "open" })).EnsureSuccessStatusCode();
        Assert.Equal("""{"mode":"open","until":null}""", await client.GetStringAsync("/faults/connections"));
    }

    /// <summary>A grain that is active when the fault begins has to be activated anew, as after a restart.</summary>
    [Theory]
    [InlineData("abort")]
    [InlineData("hold")]
    public async Task Fault_OnActivations_ConcernsGrainsWithSuchKeysAlone(string mode)
    {
        using var client = silo.Client(withKey: true);
        var (unfit, other) = (silo.Grains.GetGrain<IGreeter>($"{mode}-1"), silo.Grains.GetGrain<IGreeter>($"{mode}-2"));
        await unfit.Greet("Ann");

        (await client.PutAsJsonAsync("/faults/activations", new { mode, keys = "-1", durationSeconds = 600 })).EnsureSuccessStatusCode();
        var call = unfit.Greet("Ann");
        Assert.Equal("Hello, Bob!", await other.Greet("Bob"));
        if (mode == "abort") await Assert.ThrowsAsync<HttpRequestException>(() => call);
        else Assert.False(call.IsCompleted);

        (await client.PutAsJsonAsync("/faults/activations", new { mode = "allow", keys = "-1" })).EnsureSuccessStatusCode();
        if (mode == "hold") Assert.Equal("Hello, Ann!", await call);
        Assert.Equal("Hello, Ann!", await unfit.Greet("Ann"));
    }

    public sealed class RunningSilo : IAsyncLifetime
    {
        private readonly TestSilo _silo = new() { ["Faults:Enabled"] = "true" };
        private SiloHost _host = null!;

        internal IGrainFactory Grains => _host.App.Services.GetRequiredService<IGrainFactory>();

        public HttpClient Client(bool withKey)
        {
            var client = new HttpClient { BaseAddress = new Uri(_silo.OperationsUrl) };
            if (withKey) client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", _silo.Key.Text);
            return client;
        }

        public async ValueTask InitializeAsync() => _host = await _silo.StartAsync();

        public async ValueTask DisposeAsync()
        {
            await _host.DisposeAsync();
            _silo.Dispose();
        }
    }
}
