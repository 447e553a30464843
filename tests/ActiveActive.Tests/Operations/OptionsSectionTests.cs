using System.ComponentModel;
using ActiveActive.Operations;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Tests.Operations;

public sealed class OptionsSectionTests
{
    [Fact]
    public void Bind_LegalValues_OverrideDefaults()
    {
        var (options, problems) = Bind(
            ("Port", "7"), ("Inner:On", "true"), ("Peers:b:0", "x"), ("Peers:b:1", "y"), ("Others:c:0", "z"), ("Name", ""));

        Assert.Empty(problems);
        Assert.Equal(7, options.Port);
        Assert.Equal("default", options.Name);
        Assert.Equal(TimeSpan.FromSeconds(2), options.Wait);
        Assert.True(options.Inner.On);
        Assert.Equal(["x", "y"], options.Peers["b"]);
        Assert.Equal(["z"], options.Others["c"]);
    }

    [Fact]
    public void Bind_SeveralMistakes_TellsAllWithKeyValueAndRemedy()
    {
        var (_, problems) = Bind(("Prot", "7"), ("Port", "seven"), ("Inner:On", "maybe"), ("Wait", "5"));

        Assert.Equal(
        [
            "Test:Inner:On = 'maybe': invalid value; expected 'true' or 'false'.",
            "Test:Port = 'seven': invalid value; expected a whole number, digits only.",
            "Test:Prot: there is no such key; did you mean Test:Port?",
            "Test:Wait = '5': invalid value; expected a duration with its units, such as 500ms, 5s, 10m, 24h or 7d, or as "
            + "hours:minutes:seconds, such as 00:00:01.500.",
        ], problems);
    }

    [Theory]
    [InlineData("Colour", "Test:Colour: there is no such key; valid keys: Name, Port, Wait, Level, Inner, Peers, Others, Hubs.")]
    [InlineData("Inner:Om", "Test:Inner:Om: there is no such key; did you mean Test:Inner:On?")]
    [InlineData("Inner", "Test:Inner: is a section, not a value")]
    [InlineData("Port:0", "Test:Port:0: there is no such key; Test:Port takes one value.")]
    [InlineData("Peers", "Test:Peers: takes a value for each name")]
    [InlineData("Peers:b", "Test:Peers:b: takes a list; write Test:Peers:b:0")]
    [InlineData("Peers:b:0:Url", "Test:Peers:b:0:Url: there is no such key")]
    [InlineData("Hubs:a:Onn", "Test:Hubs:a:Onn: there is no such key; did you mean Test:Hubs:a:On?")]
    public void Bind_KeyThatIsNone_IsRefusedAtAnyDepthWithoutItsValue(string key, string expected)
    {
        var (_, problems) = Bind((key, "hunter2"));

        Assert.StartsWith(expected, Assert.Single(problems), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problems[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Port", "1,000")]
    [InlineData("Port", "1_000")]
    [InlineData("Port", "#10")]
    [InlineData("Port", "3000000000")]
    [InlineData("Level", "1")]
    [InlineData("Level", "Loud,Quiet")]
    [InlineData("Inner:On", "1")]
    [InlineData("Hubs:a:On", "yes")]
    public void Bind_ValueThatAnotherReaderWouldTake_IsRefusedWithKeyAndValue(string key, string value) =>
        Assert.StartsWith(
            $"Test:{key} = '{value}': invalid value", Assert.Single(Bind((key, value)).Problems), StringComparison.Ordinal);

    [Fact]
    public void Bind_EnvironmentInCapitals_SaysTheSame()
    {
        var (options, problems) = Bind(("PORT", "7"), ("LEVEL", "loud"), ("HUBS:A:ON", "TRUE"), ("PEERS:B:0", "x"), ("NAME", "n\r"));

        Assert.Empty(problems);
        Assert.Equal((7, Level.Loud, true, "n"), (options.Port, options.Level, options.Hubs["a"].On, options.Name));
        Assert.Equal(["x"], options.Peers["b"]);
    }

    [Fact]
    public void Bind_ListWithAGapOrAnEmptyValue_HoldsWhatIsThere()
    {
        var (options, problems) = Bind(
            ("Peers:b:0", "x"), ("Peers:b:1", ""), ("Peers:b:3", "y"), ("Port", ""), ("Wait", " "), ("Others", ""));

        Assert.Empty(problems);
        Assert.Equal(["x", "y"], options.Peers["b"]);
        Assert.Equal(TimeSpan.FromSeconds(2), options.Wait);
    }

    [Fact]
    public void Bind_HoursAndMinutes_AreReadWithAWarning()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([KeyValuePair.Create("Test:Wait", (string?)"12:00")]).Build();
        var problems = new ConfigurationProblems();

        Assert.Equal(TimeSpan.FromHours(12), OptionsSection.Bind<TestOptions>(configuration, "Test", problems).Wait);
        Assert.Empty(problems.All);
        Assert.Equal("Test:Wait = '12:00': read as hours and minutes, 720 minutes; write 720m to avoid ambiguity.",
            Assert.Single(problems.Warnings).ToString());
    }

    [Fact]
    public void Describe_OptionsClass_ListsKeysWithDefaults() =>
        Assert.Equal(
            [new OptionHelp("Test:Name", "default", "A name."), new OptionHelp("Test:Inner:On", "false", "A switch.")],
            OptionsSection.Describe<TestOptions>("Test"));

    [Fact]
    public async Task HostProgram_ConfigurationCannotWork_EndsWithCode2()
    {
        var help = new HostHelp("test", "tests", []);

        Assert.Equal(2, await HostProgram.RunAsync([], help, _ => throw new ConfigurationException("Test:Port", null, "set it.")));
        Assert.Equal(0, await HostProgram.RunAsync([], help, _ => Task.CompletedTask));
        await Assert.ThrowsAsync<InvalidOperationException>(
            () => HostProgram.RunAsync([], help, _ => throw new InvalidOperationException("a bug")));
    }

    private static (TestOptions Options, IReadOnlyList<string> Problems) Bind(params (string Key, string Value)[] values)
    {
        var configuration = new ConfigurationBuilder()
            .AddInMemoryCollection(values.Select(v => KeyValuePair.Create($"Test:{v.Key}", (string?)v.Value))).Build();
        var problems = new ConfigurationProblems();
        var options = OptionsSection.Bind<TestOptions>(configuration, "Test", problems);
        return (options, [.. problems.All.Select(p => p.ToString())]);
    }

    private sealed class TestOptions
    {
        [Description("A name.")]
        public string Name { get; set; } = "default";

        public int Port { get; set; }

        public TimeSpan Wait { get; set; } = TimeSpan.FromSeconds(2);

        public Level Level { get; set; }

        public InnerOptions Inner { get; } = new();

        public Dictionary<string, List<string>> Peers { get; set; } = [];

#pragma warning disable CA1859 // The binder is to meet the interface, as in options of libraries.
        public IDictionary<string, IList<string>> Others { get; } = new Dictionary<string, IList<string>>();
#pragma warning restore CA1859

        public Dictionary<string, InnerOptions> Hubs { get; } = [];
    }

    private enum Level
    {
        Quiet,
        Loud,
    }

    private sealed class InnerOptions
    {
        [Description("A switch.")]
        public bool On { get; set; }
    }
}
