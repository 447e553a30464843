using System.Text;
using ActiveActive.Client.Commands;

namespace ActiveActive.Tests.Client;

/// <summary>What operators type and save, right or nearly so, before any gateway has a say.</summary>
public sealed class OperatorMistakeTests : ClientTests
{
    [Theory]
    [InlineData("drian a", "'drian' is not a command: did you mean drain?")]
    [InlineData("traffic shfit --to b", "'shfit' is not a command: did you mean shift?")]
    [InlineData("shift --to b", "did you mean traffic shift?")]
    [InlineData("failover aprove", "did you mean approve?")]
    [InlineData("kill a-1 --fro 5", "'--fro' is not an option: did you mean --for?")]
    [InlineData("kill --fro 5 a-1", "did you mean --for?")]
    [InlineData("drill run x --practise", "did you mean --practice?")]
    [InlineData("status --jsno", "did you mean --json?")]
    public async Task Word_Misspelt_IsAnsweredWithTheNearest(string line, string expected) =>
        Assert.Contains(expected, await FailAsync(ClientProgram.Usage, line.Split(' ')), StringComparison.Ordinal);

    [Theory]
    [InlineData("load --rate many", "--rate takes a number; got 'many'.")]
    [InlineData("load --shoppers 1.5", "--shoppers takes a whole number; got '1.5'.")]
    [InlineData("ownership move b --group 1 x", "--group takes a whole number; got 'x'.")]
    [InlineData("traffic shift --to b --max-failed few", "--max-failed takes a number")]
    [InlineData("secrets rotate . --step sideways", "--step takes one of")]
    [InlineData("conflicts list --since yesterday", "--since takes a timestamp")]
    [InlineData("kill a-1 --for long", "--for takes a time such as 30s")]
    [InlineData("kill a-1 --for 11m", "--for takes 100ms to 10m; got '11m'.")]
    [InlineData("kill a-1 --for NaN", "--for takes a time")]
    [InlineData("delay link:a-b 1m", "TIME takes 0s to 10s")]
    public async Task Value_OfAnotherKind_IsRefusedInPlainWords(string line, string expected)
    {
        var error = await FailAsync(ClientProgram.Usage, line.Split(' '));

        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"System\.|ActiveActive\.", error);
    }

    [Theory]
    [InlineData("pause a-1 --for 2m", 120, null)]
    [InlineData("pause a-1 --for 1m30s --timeout 3m", 90, null)]
    [InlineData("pause a-1 --for 90 --timeout 180", 90, null)]
    [InlineData("delay link:a-b 1.5s --for 500ms", 0.5, 1500.0)]
    [InlineData("delay link:a-b 40 --for 5", 5, 40.0)]
    public async Task Time_WithItsUnitOrAsBefore_IsUnderstood(string line, double seconds, double? delay)
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);

        await OkAsync([.. line.Split(' '), "--world", Folder]);

        Assert.Equal((seconds, delay), (admin.Started[0].DurationSeconds!.Value, admin.Started[0].DelayMilliseconds));
    }

    [Theory]
    [InlineData("load")]
    [InlineData("verify")]
    [InlineData("kill")]
    [InlineData("delay")]
    [InlineData("shop cart")]
    [InlineData("secrets rotate")]
    [InlineData("traffic shift")]
    [InlineData("failover set")]
    public async Task Help_OfTimes_ShowsOneForm(string command) =>
        Assert.DoesNotMatch(@"SECONDS|in ms|in seconds|<TIME>.*\[default: \d+\]", await OkAsync([.. command.Split(' '), "--help"]));

    [Theory]
    [InlineData("traffic", "apply")]
    [InlineData("drill", "run")]
    public async Task File_InWindowsOldEncoding_IsRefusedWithThePlace(string group, string command)
    {
        var file = Path.Combine(Folder, "old.json");
        await File.WriteAllTextAsync(file, "{\r\n  \"name\": \"Genève\"\r\n}", Encoding.Latin1, TestContext.Current.CancellationToken);

        Assert.Contains(
            $"{file}:2: what follows '\"name\": \"Gen' is not UTF-8", await FailAsync(ClientProgram.Usage, group, command, file),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", ":1: invalid JSON: it is empty")]
    [InlineData("// nothing yet\n", "invalid JSON: it is empty")]
    [InlineData("{\n\"a\": 1\n\"b\": 2 }", ":3: invalid JSON")]
    [InlineData("{ \"a\": \"\\ud800\" }", "unpaired surrogate")]
    public async Task File_ThatIsNoJson_IsRefusedInPlainWords(string text, string expected)
    {
        var file = Path.Combine(Folder, "policy.json");
        await File.WriteAllTextAsync(file, text, TestContext.Current.CancellationToken);

        Assert.Contains(expected, await FailAsync(ClientProgram.Usage, "traffic", "check", file), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("# the key of site a\nKEY\n", ClientProgram.Ok)]
    [InlineData("\uFEFF# Schlüssel\r\nKEY\r\n", ClientProgram.Ok)]
    [InlineData("#no space\nKEY\n", ClientProgram.Usage)]
    [InlineData("# nothing but this\n", ClientProgram.Usage)]
    public async Task KeyFile_WithAComment_IsUnderstoodOrRefused(string text, int code)
    {
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        await File.WriteAllTextAsync(
            Path.Combine(Folder, "admin.key"), text.Replace("KEY", StubAdmin.Key, StringComparison.Ordinal),
            TestContext.Current.CancellationToken);

        Assert.Equal(code, (await RunAsync("doctor", "--world", Folder)).Code);
    }

    /// <summary>A shift that was just begun has made no step yet.</summary>
    [Theory]
    [InlineData("running", -1, "is under way: it has 5 % of the calls")]
    [InlineData("stopped", -1, "was stopped: it has 5 % of the calls")]
    [InlineData("running", 1, "is under way: it has 100 % of the calls")]
    public void Shift_AtAnyStep_IsDescribed(string phase, int step, string expected) => Assert.EndsWith(
        expected,
        ShiftCommands.Describe(System.Text.Json.JsonElement.Parse(
            $$"""{"to":"b","share":[50,100,0],"before":5,"step":{{step}},"phase":"{{phase}}","why":null}""")),
        StringComparison.Ordinal);

    [Theory]
    [InlineData(40)]
    [InlineData(80)]
    [InlineData(100)]
    public async Task DrillList_WithALongReason_LosesNoWordAtAnyWidth(int columns)
    {
        const string Why = "it did not begin: the installation is hurt already: group 17 of strong state is in the store of a only. "
            + "Mend that first, or begin the drill all the same with force.";
        await using var admin = await StubAdmin.StartAsync();
        Publish(admin);
        Variables["COLUMNS"] = $"{columns}";
        admin.Drills = $$"""
            {"drills":[{"name":"site-evacuation","about":"{{Why}}","next":"2026-12-22T03:00:00Z"}],"problems":[],"reports":[
              {"id":"0a1b2c3d","drill":"site-evacuation","beganAt":"2026-12-21T03:00:00Z","outcome":"Aborted","why":"{{Why}}","figures":[]},
              {"id":"4e5f6a7b","drill":"site-loss","beganAt":"2026-12-20T03:00:00Z","outcome":"Passed","isPractice":true,"figures":[]}]}
            """;

        var text = await OkAsync("drill", "list", "--world", Folder);

        TestContext.Current.TestOutputHelper?.WriteLine(text);
        Assert.All(text.Split('\n'), line => Assert.InRange(line.Length, 0, columns));
        Assert.All(
            [.. Why.Split(' '), "0a1b2c3d", "aborted", "site-evacuation", "2026-12-21", "practice"],
            word => Assert.Contains(word, text, StringComparison.Ordinal));
    }
}
