using System.Text.Json;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.WorldTests.Harness;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace ActiveActive.WorldTests.AppHosts;

/// <summary>The app host of docs/reference/aspire.md: Aspire starts every process, and no container.</summary>
[Collection(AloneTests.Name)]
public sealed class AppHostTests : IDisposable
{
    private readonly string _folder = TestFolder.CreateForWorld();
    private readonly TestLog _log = new(most: 200);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <summary>G1: what was acknowledged in one site is in the other, and there after a restart of everything.</summary>
    [Fact]
    public async Task AppHost_StartedTwice_ServesInBothSitesWithWhatTheyHad()
    {
        await using (var app = await StartAsync())
        {
            var first = await VoteAsync(app, "a", "ann");
            Assert.True(first == "1", $"The first vote was answered '{first}'. The last lines:\n{_log}");
            await CountsAsync(app, "b", "bob", "2");
            await IsShownAsync(app, "ballots-b-1", "Orleans dashboard");
            await IsShownAsync(app, "ballots-gateway-a", "Console");
        }

        await NothingLeftAsync();
        await using (var app = await StartAsync()) await CountsAsync(app, "a", "ann", "2");
        await NothingLeftAsync();
    }

    private async Task<DistributedApplication> StartAsync()
    {
        using var patience = new CancellationTokenSource(LastResort.Limit);
        var host = await DistributedApplicationTestingBuilder.CreateAsync<Projects.TutorialAppHost>(patience.Token);
        host.Configuration["Aspire:Store:Path"] = _folder;
        host.Configuration["ASPIRE_VERSION_CHECK_DISABLED"] = "true";
        host.Services.AddLogging(logging => logging.ClearProviders().AddProvider(_log));
        var app = await host.BuildAsync(patience.Token);
        try
        {
            await app.StartAsync(patience.Token);
            await app.ResourceNotifications.WaitForResourceHealthyAsync("ballots", patience.Token);
            return app;
        }
        catch (Exception error)
        {
            await app.DisposeAsync();
            throw new InvalidOperationException($"It does not serve in both sites: {error.Message} The last lines:\n{_log}", error);
        }
    }

    private static Task CountsAsync(DistributedApplication app, string site, string id, string votes) => Until.HoldsAsync(
        $"{votes} votes to count in site {site}", async () => await VoteAsync(app, site, id) is var told && told == votes ? null : told);

    /// <summary>A page that the dashboard leads to opens without being asked for a key.</summary>
    private static async Task IsShownAsync(DistributedApplication app, string resource, string page)
    {
        var state = await app.ResourceNotifications.WaitForResourceHealthyAsync(resource, TestContext.Current.CancellationToken);
        var url = state.Snapshot.Urls.Single(shown => shown.DisplayProperties.DisplayName == page).Url;
        using var http = new HttpClient();
        using var response = await http.GetAsync(new Uri(url), TestContext.Current.CancellationToken);
        Assert.True(response.IsSuccessStatusCode, $"{page} of {resource} answers {response.StatusCode}");
    }

    /// <summary>An id counts once, however often it is asked.</summary>
    private static async Task<string> VoteAsync(DistributedApplication app, string site, string id)
    {
        using var http = app.CreateHttpClient($"ballots-{site}-1", "http");
        var cancellationToken = TestContext.Current.CancellationToken;
        using var response = await http.PostAsync(new Uri($"/votes/tea/{id}", UriKind.Relative), null, cancellationToken);
        return await response.Content.ReadAsStringAsync(cancellationToken);
    }

    /// <summary>Every process carries the marker of its run, also one that Aspire lost.</summary>
    private async Task NothingLeftAsync()
    {
        var ledger = Path.Combine(_folder, ".aspire/activeactive/ballots/processes.json");
        using var run = JsonDocument.Parse(await File.ReadAllTextAsync(ledger, TestContext.Current.CancellationToken));
        var id = run.RootElement.GetProperty("runId").GetString()!;
        await Until.HoldsAsync("every process to end", () => Task.FromResult(
            RunMarker.Find(id).ToArray() is { Length: > 0 } left ? $"{left.Length} run" : null));
    }
}
