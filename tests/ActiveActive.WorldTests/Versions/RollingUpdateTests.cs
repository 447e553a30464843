using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Load;
using ActiveActive.Client.Shop;
using ActiveActive.Drills.Nemesis;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.World;
using ActiveActive.WorldTests.Harness;
using Shop.Contracts;

namespace ActiveActive.WorldTests.Versions;

/// <summary>A team updates a world from the last release to this one, and goes back, while callers of both sites work.</summary>
[Collection(AloneTests.Name)]
public sealed class RollingUpdateTests : IDisposable
{
    /// <summary>Calls that each site's callers make while it has silos of both versions.</summary>
    private const int Enough = 50;

    private readonly string _folder = TestFolder.CreateForWorld();
    private ChosenPrograms _programs;

    public RollingUpdateTests() => _programs = new ChosenPrograms(Path.Combine(_folder, "programs"));

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null) Directory.Delete(_folder, recursive: true);
    }

    /// <summary>G3, S2: no call fails, and what silos of either version have acknowledged is there in the end, in both sites.</summary>
    [Fact]
    public async Task World_IsUpdatedAndTakenBackUnderLoad_FailsNoCallAndLosesNothing()
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        await _programs.PrepareAsync();
        _programs.Choose(Version.Released);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"),
            ["--profile", WorldOptions.Services, "--silos", "2", "--store", "a=postgres,b=redis", .. _programs.Options,
                "--gateway-setting", "Gateway:BusyLimit=1", .. WorldFixture.Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        using var enough = new CancellationTokenSource();
        await using var a = Shoppers(access, "a", "b");
        await using var b = Shoppers(access, "b", "a");
        await Task.WhenAll(a.PrepareAsync(enough.Token), b.PrepareAsync(enough.Token));
        var shopping = Task.WhenAll(a.RunAsync(enough.Token), b.RunAsync(enough.Token));

        try
        {
            foreach (var version in (Version[])[Version.Today, Version.Released]) await UpdateAsync(access, version, a, b);
        }
        finally
        {
            await enough.CancelAsync();
        }

        foreach (var summary in await shopping) Judge(summary);
        using var told = new StringWriter();
        var verified = await ClientProgram.RunAsync(
            ["verify", "--world", launcher.Data, "--wait", "60"], told, told, _ => null, TestContext.Current.CancellationToken);
        Assert.True(verified == 0, told.ToString());
    }

    /// <summary>G3, S2, S5: an application's state classes count every write through the update, and keep their results.</summary>
    [Fact]
    public async Task Application_IsUpdatedAndTakenBackUnderWrites_LosesNothing()
    {
        _programs = new ChosenPrograms(Path.Combine(_folder, "programs"), "Ballots");
        await _programs.PrepareAsync();
        _programs.Choose(Version.Released);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"),
            ["--profile", WorldOptions.Embedded, "--silos", "2", .. _programs.Options, .. WorldFixture.Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        await using var voters = new Voters(access);
        var writers = new Writers(access);

        foreach (var version in (Version[])[Version.Today, Version.Released])
        {
            _programs.Choose(version);
            foreach (var (index, silo) in access.World.Silos.Index())
            {
                await voters.GoOnAsync();
                await writers.WriteAsync($"{version}-{silo.Name}", 10 + index);
                await ReplaceAsync(access, silo.Name, version);
            }
        }

        await voters.GoOnAsync();
        await voters.VerifyAsync();
        await writers.RepeatAllAsync();
    }

    /// <summary>Silo after silo, then the gateway; one site after the other.</summary>
    private async Task UpdateAsync(WorldAccess access, Version version, params LoadRun[] shoppers)
    {
        _programs.Choose(version);
        foreach (var site in access.Addresses.Sites)
        {
            await ReplaceAsync(access, $"{site}-1", version);
            await AnsweredAsync(shoppers);
            await ReplaceAsync(access, $"{site}-2", version);
            await OrderUnlistedAsync(access, $"{version}-{site}-1");
            await ReplaceAsync(access, $"gateway-{site}", version);
            await OrderUnlistedAsync(access, $"{version}-{site}-2");
        }
    }

    private static ShopHttpClientOptions ClientOf(WorldAccess access, string site, string other) => new()
    {
        Gateways = [.. new[] { site, other }.Select(s => new GatewayAddress(new Uri(access.Addresses.Gateways[s]), s))],
        // None is to time out because the machine is busy. It makes as many attempts as any caller's client.
        Timeout = LastResort.Limit, AttemptTimeout = TimeSpan.FromSeconds(30),
    };

    /// <summary>They use the gateway of their site, and the other one after that did not answer.</summary>
    internal static LoadRun Shoppers(WorldAccess access, string site, string other) => new(
        new LoadOptions
        {
            Rate = 25, Shoppers = 16, Duration = TimeSpan.FromHours(1), Seed = 1, RunId = $"update-{site}",
            Sites = [.. access.Addresses.Sites],
        },
        ClientOf(access, site, other));

    internal static async Task AnsweredAsync(LoadRun[] shoppers)
    {
        var before = shoppers.Select(Answers).ToArray();
        await Until.HoldsAsync("calls of both sites to be answered", () => Task.FromResult(
            shoppers.Zip(before).Min(s => Answers(s.First) - s.Second) is var answers && answers >= Enough ? null : $"{answers} were"));

        static long Answers(LoadRun run) => run.TakeProgress() is var progress ? progress.Begun - progress.Open : 0;
    }

    /// <summary>Orders what no site has put up for sale: a gateway asks all of them for it, of whatever version they are.</summary>
    private static async Task OrderUnlistedAsync(WorldAccess access, string name)
    {
        foreach (var (site, other) in ((string, string)[])[("a", "b"), ("b", "a")])
        {
            using var shop = new ShopHttpClient(ClientOf(access, site, other));
            await shop.SetStockAsync("unlisted", 1_000);
            await shop.AddToCartAsync($"{name}-{site}", new CartLine("unlisted", 1));
            await shop.PlaceOrderAsync($"{name}-{site}", $"{name}-{site}");
        }
    }

    /// <summary>As an operator does it: a planned stop, and nothing else until it is back.</summary>
    private async Task ReplaceAsync(WorldAccess access, string name, Version version)
    {
        var before = (await FindAsync(access, name)).Pid;
        await StopAsync(access, name);
        WorldProcess? now = null;
        await Until.HoldsAsync($"{name} to be replaced", async () =>
            (now = await FindAsync(access, name)) is { Status: WorldStatus.Up, Pid: { } pid } && pid != before
                ? null : $"it is {now.Status}");
        Assert.True(_programs.AreRunBy(now!.Pid!.Value, version), $"{name} is not of version {version}");
    }

    private static async Task StopAsync(WorldAccess access, string name)
    {
        var order = new JsonObject { ["kind"] = DrillFaultKinds.Stop, ["target"] = name };
        using var answer = await access.SendAsync(HttpMethod.Post, $"{access.Control}/faults", order, withKey: true);
        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
    }

    private static async Task<WorldProcess> FindAsync(WorldAccess access, string name)
    {
        using var answer = await access.SendAsync(HttpMethod.Get, $"{access.Control}/world", withKey: true);
        var world = JsonSerializer.Deserialize(await answer.Content.ReadAsStringAsync(), WorldJson.Default.WorldDocument)!;
        return world.Silos.Concat(world.Gateways).Single(p => p.Name == name);
    }

    internal static void Judge(LoadSummary summary)
    {
        var told = JsonSerializer.Serialize(summary);
        TestContext.Current.TestOutputHelper?.WriteLine(told);
        Assert.True(summary is { Failed: 0, Verification: { Holds: true, Unchecked: 0 } }, told);
    }
}
