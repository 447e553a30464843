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

/// <summary>A team updates a world from a released version to this one, and goes back, while callers of both sites work.</summary>
[Collection(AloneTests.Name)]
public sealed class RollingUpdateTests : IDisposable
{
    /// <summary>Calls that each site's callers make while it has silos of both versions.</summary>
    private const int Enough = 50;

    /// <summary>On their defaults, releases up to 0.2.0 take a busy machine for a failure.</summary>
    private static readonly string[] Patience =
    [
        "--silo-setting", "Membership:ProbeTimeout=00:00:03", "--silo-setting", "Store:CommandTimeout=00:00:10",
        "--silo-setting", "Silo:ResponseTimeout=00:00:30", "--gateway-setting", "Gateway:CallTimeout=00:00:20", .. WorldFixture.Patience,
    ];

    private readonly string _folder = TestFolder.CreateForWorld();
    private ChosenPrograms _programs;

    public RollingUpdateTests() => _programs = new ChosenPrograms(Path.Combine(_folder, "programs"));

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Environment.GetEnvironmentVariable("KEEP_WORLDS") is null) Directory.Delete(_folder, recursive: true);
    }

    /// <summary>G3, S2: no call fails, and what silos of either version have acknowledged is there in the end, in both sites.</summary>
    [Theory]
    [InlineData("9e86158", 1, "redis")]
    [InlineData("d78e04c", 1, "redis")]
    [InlineData("ef45450", 2, "a=postgres,b=redis")]
    [InlineData("6f6b934", 2, "a=postgres,b=redis")]
    public async Task World_IsUpdatedAndTakenBackUnderLoad_FailsNoCallAndLosesNothing(string release, int format, string stores)
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        await _programs.PrepareAsync(release);
        _programs.SetForToday("Strong:Format", $"{format}");
        _programs.Choose(Version.Released);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"),
            ["--profile", WorldOptions.Services, "--silos", "2", "--store", stores, .. _programs.Options,
                "--gateway-setting", "Gateway:BusyLimit=1", .. Patience]);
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

    /// <summary>G3: a state class counts every vote through the update, and no old silo is given format 2.</summary>
    [Fact]
    public async Task StateClass_IsUpdatedUnderWrites_LosesNothingAndChangesItsFormatLast()
    {
        _programs = new ChosenPrograms(Path.Combine(_folder, "programs"), "Ballots");
        await _programs.PrepareAsync("d78e04c");
        _programs.Choose(Version.Released);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"),
            ["--profile", WorldOptions.Embedded, "--silos", "2", .. _programs.Options, .. Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        await using var voters = new Voters(access);
        int Changed() => access.World.Silos.Count(silo => File.ReadAllText(Path.Combine(launcher.Data, "logs", $"{silo.Name}.log"))
            .Contains("written in format 2 from now on", StringComparison.Ordinal));

        _programs.Choose(Version.Today);
        foreach (var silo in access.World.Silos)
        {
            await voters.GoOnAsync();
            Assert.Equal(0, Changed());
            await ReplaceAsync(access, silo.Name, Version.Today);
        }

        // The last to start may find it decided.
        await Until.TrueAsync("the silos to change the format", () => Changed() >= access.World.Silos.Count - 1);
        await voters.GoOnAsync();
        await voters.VerifyAsync();
    }

    /// <summary>S2, S5: strong state turns to format 2 with the last silo, keeps its results, and shuts older silos out.</summary>
    [Fact]
    public async Task StrongState_IsUpdatedUnderWrites_FailsNoCallAndShutsOldSilosOut()
    {
        const int Large = 1_000_000;
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        _programs = new ChosenPrograms(Path.Combine(_folder, "programs"), "Ballots");
        await _programs.PrepareAsync("d78e04c");
        _programs.Choose(Version.Released);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"),
            ["--profile", WorldOptions.Services, "--silos", "2", .. _programs.Options,
                "--gateway-setting", "Gateway:BusyLimit=1", .. Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        using var enough = new CancellationTokenSource();
        await using var a = Shoppers(access, "a", "b");
        await using var b = Shoppers(access, "b", "a");
        await Task.WhenAll(a.PrepareAsync(enough.Token), b.PrepareAsync(enough.Token));
        var shopping = Task.WhenAll(a.RunAsync(enough.Token), b.RunAsync(enough.Token));
        var writers = new Writers(access);

        try
        {
            _programs.Choose(Version.Today);
            foreach (var (index, silo) in access.World.Silos.Index())
            {
                await AnsweredAsync([a, b]);
                await writers.WriteAsync($"before-{silo.Name}", 10 + index);
                await writers.RequireTooLargeAsync(Large);
                await ReplaceAsync(access, silo.Name, Version.Today);
            }

            await writers.WriteAsync("large", Large);
            await writers.WriteAsync("patched", Large + 1);
            await AnsweredAsync([a, b]);
        }
        finally
        {
            await enough.CancelAsync();
        }

        foreach (var summary in await shopping) Judge(summary);
        await writers.RepeatAllAsync();
        await StartUnfitSiloAsync(launcher, access, writers, Version.Released, "lacks its incarnation or its run");
    }

    /// <summary>S32: a silo that would look for states in other groups serves none, whichever version came first.</summary>
    [Theory]
    [InlineData(true, "the record of a group lacks a part")]
    [InlineData(false, "Strong:Affinity is 'key', but this installation's grains are grouped by 'none'")]
    public async Task AffinityRule_MeetsAReleaseThatHasNone_ShutsTheNewcomerOut(bool beginsWithRule, string refusal)
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        var (first, newcomer) = beginsWithRule ? (Version.Today, Version.Released) : (Version.Released, Version.Today);
        _programs = new ChosenPrograms(Path.Combine(_folder, "programs"), "Ballots");
        await _programs.PrepareAsync("ef45450");
        _programs.SetForToday("Strong:Affinity", "key");
        _programs.Choose(first);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"),
            ["--profile", WorldOptions.Services, "--silos", "2", .. _programs.Options, .. Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        var writers = new Writers(access);
        await writers.WriteAsync("before", 10);
        _programs.SetForReleasedAsIn((await FindAsync(access, "a-1")).Pid!.Value);

        await StartUnfitSiloAsync(launcher, access, writers, newcomer, refusal);
    }

    /// <summary>S6: 0.2.0 would not wait for the lease of a heartbeat, so it must not serve a log that has one.</summary>
    [Fact]
    public async Task Heartbeat_MeetsAReleaseThatKnowsNone_IsLeftToThisOne()
    {
        if (WorldFixture.MissingServices() is { } missing) Assert.Skip(missing);
        _programs = new ChosenPrograms(Path.Combine(_folder, "programs"), "Ballots");
        await _programs.PrepareAsync("6f6b934");
        _programs.Choose(Version.Today);
        await using var launcher = LauncherProcess.Start(
            Path.Combine(_folder, "world"), ["--profile", WorldOptions.Services, "--silos", "1", .. _programs.Options, .. Patience]);
        using var access = await WorldAccess.OpenAsync(launcher);
        var writers = new Writers(access);
        await writers.WriteAsync("before", 10);
        foreach (var member in access.World.Arbiters.Take(2)) await access.BreakAsync(FaultKinds.Pause, member.Name);
        await Until.HoldsAsync("every session's lease to lapse", () => SessionLeases.FindUnlessAsync(access, hasLapsed: true));
        await writers.WriteAsync("in-failsafe", 11);

        await RestartAllAsync(access, Version.Released);

        await Until.TrueAsync("a silo of 0.2.0 to refuse a log", () => access.World.Silos.Any(silo =>
            File.ReadAllText(Path.Combine(launcher.Data, "logs", $"{silo.Name}.log"))
                .Contains("cannot be served by this version", StringComparison.Ordinal)));
        await RestartAllAsync(access, Version.Today);
        await writers.RepeatAllAsync();
        await writers.WriteAsync("after", 12);
    }

    /// <summary>Kills every silo, and then ends all faults.</summary>
    private async Task RestartAllAsync(WorldAccess access, Version version)
    {
        foreach (var silo in access.World.Silos) await access.BreakAsync(FaultKinds.Kill, silo.Name);
        _programs.Choose(version);
        await access.HealAsync();
    }

    /// <summary>A deploy that does not fit the data stops at its first silo, and the others serve everything.</summary>
    private async Task StartUnfitSiloAsync(LauncherProcess launcher, WorldAccess access, Writers writers, Version version, string refusal)
    {
        var log = Path.Combine(launcher.Data, "logs", "a-1.log");
        _programs.Choose(version);
        await StopAsync(access, "a-1");
        await Until.TrueAsync($"a-1 to say: {refusal}", () => File.ReadAllText(log).Contains(refusal, StringComparison.Ordinal));
        await writers.RepeatAllAsync();
        await writers.WriteAsync("after-unfit", 21);
        Assert.NotEqual(WorldStatus.Up, (await FindAsync(access, "a-1")).Status);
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
