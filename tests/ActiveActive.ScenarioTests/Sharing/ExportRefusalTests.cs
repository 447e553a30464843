using ActiveActive.Tests.Export;
using ActiveActive.Tests.Habits;
using static ActiveActive.Tests.Export.MovingOut;

namespace ActiveActive.Tests.Sharing;

/// <summary>O11: an export overwrites nothing newer, and one row or one grain does not keep it from ending.</summary>
public sealed class ExportRefusalTests : IAsyncLifetime
{
    private readonly MemoryDatabase _database = new();
    private readonly MovingOut _application;

    public ExportRefusalTests() => _application = new((silo, name) => MemoryDatabase.Add(silo, name, _ => _database));

    private IGrainFactory Grains => _application.Sites.A.Grains;

    public ValueTask InitializeAsync() => new(_application.MoveInAsync());

    public ValueTask DisposeAsync() => _application.DisposeAsync();

    [Fact]
    public async Task ExportAndCancel_AfterPlainOrleansHasWritten_AreRefusedUnlessForced()
    {
        await IncrementAsync(Grains, "k");
        Assert.Equal(0, (await _application.ExportAsync()).Code);
        await using (var plain = await _application.StartPlainAsync()) await IncrementAsync(plain.Grains, "k");

        var (again, cancel) = (await _application.ExportAsync(), await _application.ExportAsync("--cancel"));

        Assert.Equal((1, 1, 2), (again.Code, cancel.Code, _database.Read<Page>("test.Declared/k/page").Count));
        Assert.All([again.Text, cancel.Text], text => Assert.Matches("(?s)such as test.Declared/k.*move in again.*--force", text));
        await Assert.ThrowsAsync<SiteUnavailableException>(() => CountAsync(Grains, "k"));

        Assert.Equal(0, (await _application.ExportAsync("--force")).Code);
        Assert.Equal(1, _database.Read<Page>("test.Declared/k/page").Count);
    }

    [Fact]
    public async Task Export_WithAKeyRing_NamesItAndGoesOn()
    {
        var ring = Grains.GetGrain<IWebKeysGrain>("default");
        await ring.TryReplaceAsync(await ring.ReadAsync() with { Bytes = [1] });

        var (code, text) = await _application.ExportAsync();

        Assert.Equal(0, code);
        Assert.Matches("(?s)not carried in site .: the web servers' key ring.*All but the above", text);
    }

    [Fact]
    public async Task Export_WasCutShort_GoesOnUnlessPlainOrleansHasWrittenARowThatItLeft()
    {
        foreach (var key in (string[])["fine", "left", "left", "left"]) await IncrementAsync(Grains, key);
        _database.Refused = "test.Declared/left/page";
        var (first, second) = (await _application.ExportAsync(), await _application.ExportAsync());
        Assert.All([first.Text, second.Text], text => Assert.Contains("The export is not complete", text, StringComparison.Ordinal));
        _database.Refused = null;
        await using (var plain = await _application.StartPlainAsync()) await IncrementAsync(plain.Grains, "left");

        var (again, cancel) = (await _application.ExportAsync(), await _application.ExportAsync("--cancel"));

        Assert.Equal((1, 1, 1), (again.Code, cancel.Code, _database.Read<Page>("test.Declared/left/page").Count));
        Assert.Contains("such as test.Declared/left): it has changed", again.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_StopsInAPartOfSeveralPages_NoticesAWriteToAnyRow()
    {
        await Task.WhenAll(Enumerable.Range(0, 600).Select(key => IncrementAsync(Grains, $"{key}")));
        _database.MostWrites = 0;
        Assert.Equal(1, (await _application.ExportAsync()).Code);
        _database.MostWrites = int.MaxValue;
        _database.Put("page", new(MovingIn.Pages, IdSpan.Create("599")), """{"Count":7}""");

        var (code, text) = await _application.ExportAsync();

        Assert.Equal((1, 0), (code, _database.Writes));
        Assert.Contains("(1, such as test.Declared/599): it has changed", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Partial_ProviderRefusesOneRow_GivesItUpButNotAProviderThatFails()
    {
        foreach (var key in (string[])["fine", "long"]) await IncrementAsync(Grains, key);
        _database.MostWrites = 0;
        var failing = await _application.ExportAsync("--partial");
        (_database.MostWrites, _database.Refused) = (int.MaxValue, "test.Declared/long/page");

        var (whole, partial) = (await _application.ExportAsync(), await _application.ExportAsync("--partial"));

        Assert.Equal((1, 1, 0), (failing.Code, whole.Code, partial.Code));
        Assert.Contains("such as test.Declared/long): the provider 'pages' refuses it", partial.Text, StringComparison.Ordinal);
        Assert.Equal((1, 0), (_database.Read<Page>("test.Declared/fine/page").Count, _database.TrialRows));
    }

    [Fact]
    public async Task Plan_SerializerAddsToAListWithEachRead_NamesTheState()
    {
        await Grains.GetGrain<IInherits<Preset>>("k").SwapAsync(new());

        var (code, text) = await _application.ExportAsync("--plan");

        Assert.Equal(1, code);
        Assert.Contains("does not read back all of Preset", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Export_GrainWakesItselfWheneverItDeactivates_EndsWithWhatItSaved()
    {
        await IncrementAsync(Grains, "k");
        await Grains.Script<Bare>("restless").ReadAsync(grain => StayAwake(grain));

        var export = _application.ExportAsync();
        await Until.TrueAsync("the export to end", () =>
        {
            _application.Sites.Advance(TimeSpan.FromMilliseconds(100));
            return export.IsCompleted;
        });

        Assert.Equal((0, 1), ((await export).Code, _database.Read<Page>("test.Declared/k/page").Count));

        static bool StayAwake(Bare grain)
        {
            var again = GrainScripts.Add<Bare, bool>(next => Task.FromResult(StayAwake(next)));
            grain.OnDeactivate = () => grain.AsReference<IScripted>().SendAsync(again);
            return true;
        }
    }
}

[GenerateSerializer, Alias("test.sharing.Preset")]
public sealed class Preset
{
    [Id(0)]
    public List<string> Roles { get; set; } = ["user"];
}
