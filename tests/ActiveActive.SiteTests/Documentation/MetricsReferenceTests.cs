using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using ActiveActive.LocalArbiter;
using ActiveActive.Operations;
using ActiveActive.Tests.Architecture;
using ActiveActive.Tests.Gateway;
using ActiveActive.Tests.SiteLink;
using Orleans.Transactions;
using Shop.Grains;

namespace ActiveActive.Tests.Documentation;

/// <summary>
/// <c>docs/reference/metrics.md</c> lists the instruments that the product creates, by the names that its exporter gives them.
/// </summary>
[Collection<OnShopGateway>]
public sealed partial class MetricsReferenceTests(ShopGateway shop)
{
    private const string Page = "docs/reference/metrics.md";

    [Fact]
    public async Task Instruments_AsExported_AreThoseOfThePage()
    {
        // The doctor's watches name instruments of others, too.
        var sources = string.Concat(Manual.Files("*.cs", "src").Where(file => Path.GetFileName(file) != "Watches.cs").Select(Manual.Read));
        // The process also has the instruments of Orleans, of the runtime and of other tests.
        var instruments = (await PublishedAsync()).Where(i => IsNamed(i.Meter.Name) && IsNamed(i.Name)).DistinctBy(i => i.Name).ToArray();
        var unseen = Created().Matches(sources).Select(m => m.Groups[1].Value).Except(instruments.Select(i => i.Name)).ToArray();
        Assert.True(unseen.Length == 0, $"{nameof(PublishedAsync)} must also start what creates {string.Join(", ", unseen)}.");

        var exported = await ExportAsync(instruments);

        Manual.AssertRows(
            Page, Manual.Rows(Page),
            from i in instruments
            select new[] { $"`{exported[i.Name].Name}`<br>`{i.Name}`", exported[i.Name].Kind, UnitOf(i), "TAGS", i.Description ?? "" },
            compared: 3);

        bool IsNamed(string name) => sources.Contains($"\"{name}\"", StringComparison.Ordinal);
    }

    /// <summary>Starts every part that has instruments, and lists those.</summary>
    private async Task<IEnumerable<Instrument>> PublishedAsync()
    {
        var published = new ConcurrentDictionary<(string Meter, string Name), Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) => published.TryAdd((instrument.Meter.Name, instrument.Name), instrument);
        listener.Start(); // also reports what exists already, such as the running gateway's
        CreateStaticInstruments();
        shop.Sites[0].Services.GetRequiredService<ShopMetrics>();
        await using var sites = await ActiveActive.Testing.TwoSites.StartAsync();
        sites.A.Services.GetRequiredService<ITransactionAgent>();
        await using var link = await LinkPair.StartAsync();
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        _ = new ArbiterMemberMetrics(services.GetRequiredService<IMeterFactory>(), member: null!); // its gauges are not read here
        return published.Values;
    }

    /// <summary>A static instrument exists only once its class has been used.</summary>
    private static void CreateStaticInstruments()
    {
        var libraries = Repository.Sources().Keys.Where(name => name.StartsWith("ActiveActive.", StringComparison.Ordinal))
            .Except(["ActiveActive.Analyzers", "ActiveActive.Aspire"])
            .Select(name => Path.Combine(AppContext.BaseDirectory, $"{name}.dll")).Where(File.Exists).Select(Assembly.LoadFrom);
        foreach (var type in libraries.SelectMany(library => library.GetTypes()).Where(type => !type.ContainsGenericParameters))
            if (type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic).Select(field => field.FieldType)
                .Any(held => held == typeof(Meter) || held == typeof(RareEvents) || held.IsAssignableTo(typeof(Instrument))))
                RuntimeHelpers.RunClassConstructor(type.TypeHandle);
    }

    /// <summary>The exporter leaves out an instrument without a value, so it is given a copy of each that has one.</summary>
    private static async Task<Dictionary<string, (string Name, string Kind)>> ExportAsync(Instrument[] instruments)
    {
        using var copies = new Meter("Copies");
        var builder = HostProgram.CreateBuilder([]);
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddOperations("test", "a-1", metrics => metrics.AddMeter(copies.Name));
        await using var app = builder.Build();
        app.MapOperations();
        await app.StartAsync();
        foreach (var instrument in instruments) Copy(instrument, copies);

        using var http = new HttpClient();
        return Exported().Matches(await http.GetStringAsync($"{app.Urls.Single()}/metrics"))
            .ToDictionary(m => m.Groups["of"].Value, m => (m.Groups["name"].Value, m.Groups["kind"].Value));
    }

    private static void Copy(Instrument instrument, Meter meter)
    {
        // The prefix keeps it apart from the original, which the exporter sees too.
        var (name, unit, help) = ($"copy.{instrument.Name}", instrument.Unit, $"copy of {instrument.Name}");
        switch (instrument.GetType().Name.Split('`')[0].Replace("Observable", "", StringComparison.Ordinal))
        {
            case "Counter":
                meter.CreateCounter<long>(name, unit, help).Add(1);
                break;
            case "UpDownCounter":
                meter.CreateUpDownCounter<long>(name, unit, help).Add(1);
                break;
            case "Histogram":
                meter.CreateHistogram<long>(name, unit, help).Record(1);
                break;
            default:
                meter.CreateGauge<long>(name, unit, help).Record(1);
                break;
        }
    }

    private static string UnitOf(Instrument instrument) => instrument.Unit switch
    {
        null or "" or "1" => "",
        "By" => "bytes",
        var unit => unit.Trim('{', '}'),
    };

    [GeneratedRegex("""(?:Create\w*(?:Counter|Gauge|Histogram)(?:<\w+>)?\(|\b_?[mM]eter(?:\([^)]*\))?,)\s*"([a-z]+\.[\w.-]+)",""")]
    private static partial Regex Created();

    [GeneratedRegex(@"^# TYPE copy_(?<name>\S+) (?<kind>\w+)\n(?:# UNIT .*\n)?# HELP \S+ copy of (?<of>\S+)$", RegexOptions.Multiline)]
    private static partial Regex Exported();
}
