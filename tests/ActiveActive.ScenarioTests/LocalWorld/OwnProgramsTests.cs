using System.Net;
using ActiveActive.LocalWorld.Launch;
using ActiveActive.LocalWorld.Terminal;
using ActiveActive.Silo;
using Orleans.Dashboard;

namespace ActiveActive.Tests.LocalWorld;

/// <summary>Under the launcher an application has its own settings, static files and routes.</summary>
public sealed class OwnProgramsTests
{
    private readonly string _folder = TestFolder.Create();

    [Theory]
    [InlineData(true, "bin/appsettings.json")]
    [InlineData(true, "bin/appsettings.json", "Other.csproj", "appsettings.json")]
    [InlineData(false, "bin/appsettings.json", "My.Polls.csproj")]
    [InlineData(true, "bin/wwwroot/site.css", "My.Polls.csproj")]
    [InlineData(false, "appsettings.json")]
    public void ContentRoot_ByWhereTheFilesAre_IsBesideTheProgramOrStays(bool isBeside, params string[] files)
    {
        foreach (var file in files) Write(file, "");

        var settings = OwnPrograms.FilesOf($"{_folder}/bin/My.Polls.dll", _folder);

        Assert.Equal(isBeside ? $"{_folder}/bin" : null, settings.GetValueOrDefault("ASPNETCORE_CONTENTROOT"));
    }

    [Fact]
    public async Task Application_BuiltInAnotherFolder_HasItsSettingsScriptsAndDashboard()
    {
        var stop = TestContext.Current.CancellationToken;
        using var http = new HttpClient { Timeout = LastResort.Limit };
        var options = new WorldOptions { Data = $"{_folder}/world", Silos = 2, OnlyPlanned = true, SiloProgram = WriteProgram() };
        using var world = await PreparedWorld.OpenAsync(options, http, TimeProvider.System, stop);
        var given = world.Processes.Single(process => process.Name == "a-1").Environment;
        var (own, operations) = (given["URLS"], given["Silo__OperationsUrl"]);
        // Without the site's settings it runs in memory.
        var builder = WebApplication.CreateBuilder(
        [
            $"--urls={own}", $"--Silo:OperationsUrl={operations}", $"--Silo:OperationsKeyFile={world.Plan.Folder.KeyFile}",
            $"--contentRoot={given["ASPNETCORE_CONTENTROOT"]}", $"--staticWebAssets={given["ASPNETCORE_STATICWEBASSETS"]}",
        ]);
        builder.AddActiveActiveSilo(silo => silo.AddDashboard());
        await using var app = builder.Build();
        app.UseStaticFiles();
        app.MapOrleansDashboard("/dashboard");
        await app.StartAsync(stop);

        Assert.Equal(SharingMode.Strong, app.Services.GetRequiredService<SiloSettings>().Sharing.Default);
        Assert.Equal("script", await http.GetStringAsync($"{own}/_framework/blazor.server.js", stop));
        Assert.Contains("Orleans Dashboard", await http.GetStringAsync($"{own}/dashboard/", stop), StringComparison.Ordinal);
        using var guarded = await http.GetAsync($"{operations}/dashboard/", stop);
        Assert.Equal(HttpStatusCode.Unauthorized, guarded.StatusCode);
        Assert.Contains($"        your pages {own}", PlainReporter.Addresses(world.Plan, "key"));
        Assert.NotEqual(own, world.Processes.Single(process => process.Name == "a-2").Environment["URLS"]);
        await app.StopAsync(stop);
    }

    [Fact]
    public async Task Silo_ThatTheUserStarts_HasTheSecretOfTheKeyRing()
    {
        using var http = new HttpClient();
        var options = new WorldOptions { Data = $"{_folder}/world", OnlyPlanned = true, OwnSilos = true };

        using var world = await PreparedWorld.OpenAsync(options, http, TimeProvider.System, TestContext.Current.CancellationToken);

        var folder = world.Plan.Folder;
        Assert.Contains($"WebKeys__SecretFile={folder.WebKeysFile}", File.ReadLines(folder.SettingsOf("b-1")));
    }

    /// <param name="code">An assembly that stands for the application's own.</param>
    /// <param name="setting">One that the user gives.</param>
    /// <param name="replicates">Whether the silos start replication.</param>
    [Theory]
    [InlineData("Shop.Contracts", null, false)]
    [InlineData("Shop.Contracts", "Sharing:Default", false)]
    [InlineData("Shop.Contracts", "ActiveActive:Replication:Enabled", true)]
    [InlineData("Shop.Contracts", "Streams:Hub", true)]
    [InlineData("Shop.Grains", null, true)] // has replicated state
    [InlineData("ActiveActive.Orleans", null, true)] // uses streams
    public async Task Replication_ByWhatTheApplicationUses_StartsInAllSilosOrNone(string code, string? setting, bool replicates)
    {
        var program = WriteProgram();
        File.Copy(Path.Combine(AppContext.BaseDirectory, "Shop.Contracts.dll"), program);
        File.Copy(Path.Combine(AppContext.BaseDirectory, $"{code}.dll"), $"{_folder}/bin/Orleans.Polls.Grains.dll");
        foreach (var library in (string[])["ActiveActive.Orleans.dll", "ActiveActive.Drills.Silo.dll", "Orleans.Streaming.EventHubs.dll"])
            File.Copy(Path.Combine(AppContext.BaseDirectory, library), $"{_folder}/bin/{library}");
        using var http = new HttpClient();
        var options = new WorldOptions
        {
            Data = $"{_folder}/world", Silos = 2, OnlyPlanned = true, SiloProgram = program, StartsOnlyWhatIsUsed = true,
            SiloSettings = setting is null ? [] : new Dictionary<string, string> { [setting] = "true" },
        };

        using var world = await PreparedWorld.OpenAsync(options, http, TimeProvider.System, TestContext.Current.CancellationToken);

        var silos = world.Processes.Where(process => process.Kind == "silo")
            .Select(silo => silo.Environment.GetValueOrDefault("ActiveActive__Replication__Enabled") != "false");
        Assert.Equal(Enumerable.Repeat(replicates, 4), silos);
    }

    /// <summary>What a build leaves beside a program.</summary>
    private string WriteProgram()
    {
        Write("bin/appsettings.json", """{ "Sharing": { "Default": "Strong" } }""");
        Write("package/_framework/blazor.server.js", "script");
        Write("bin/Polls.staticwebassets.runtime.json", $$"""
            { "ContentRoots": ["{{_folder}}/package/"], "Root": { "Patterns": [{ "ContentRootIndex": 0, "Pattern": "**", "Depth": 0 }] } }
            """);
        return $"{_folder}/bin/Polls.dll";
    }

    private void Write(string file, string text)
    {
        var path = Path.Combine(_folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
