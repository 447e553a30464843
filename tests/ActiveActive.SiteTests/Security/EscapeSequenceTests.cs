using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.Tests.Silo;

namespace ActiveActive.Tests.Security;

/// <summary>X4: nobody's text can move the cursor, erase a row or reorder a line where it is read.</summary>
public sealed class EscapeSequenceTests
{
    private const string Hostile = "routine\u001b[1A\u009b2K\b\u007f\u202eZürich";
    private const string Shown = @"routine\u001b[1A\u009b2K\u0008\u007f\u202eZürich";

    [Fact]
    public void Screen_LinesTablesAndFailures_ShowThemAsText()
    {
        using var output = new StringWriter();
        var (screen, table) = (new Screen(output, output, json: false), Tables.New("reason"));
        table.AddRow(Hostile);

        screen.Line(Hostile);
        screen.Console.Write(table);
        screen.Fail($"{Hostile}\r!", "conflict", CallOutcome.NotApplied);

        Assert.Equal(3, output.ToString().Split(Shown).Length - 1);
        Assert.Contains(@"\u000d!", output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Screen_AsJson_KeepsTheText()
    {
        using var output = new StringWriter();

        new Screen(output, output, json: true).Document(new { Reason = Hostile });

        Assert.Equal(Hostile, JsonElement.Parse(output.ToString()).GetProperty("reason").GetString());
        Assert.Equal(-1, output.ToString().IndexOfAny(['\u001b', '\u009b', '\u007f', '\u202e']));
    }

    [Fact]
    public async Task Client_RepeatingAWrongArgument_ShowsThemAsText()
    {
        using var output = new StringWriter();

        await ClientProgram.RunAsync([Hostile], output, output, _ => null, TestContext.Current.CancellationToken);

        Assert.Contains(Shown, output.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Log_OfAnApplication_ShowsThemAsTextInMessagesAndExceptions(bool isSilo)
    {
        using var silo = new TestSilo();
        var (log, folder) = (new TestLog(), TestFolder.Create());
        var builder = WebApplication.CreateSlimBuilder(isSilo ? [.. silo.Arguments] :
        [
            "--Gateway:Site=a", "--Gateway:Name=gateway-a", "--Clusters:a=", "--Gateway:PublicUrl=http://127.0.0.1:0",
            "--Gateway:AdminUrl=http://127.0.0.1:0", $"--Gateway:AdminKeyFile={folder}/key", $"--Gateway:DataFolder={folder}",
        ]);
        _ = isSilo ? builder.AddActiveActiveSilo() : builder.AddActiveActiveGateway((_, _) => { });
        builder.Logging.ClearProviders().AddProvider(log);
        await using var app = builder.Build();

        app.Services.GetRequiredService<ILogger<EscapeSequenceTests>>()
            .Log(LogLevel.Error, default, Hostile, new FormatException(Hostile), (text, _) => text);

        Assert.Contains($"{Shown} System.FormatException: {Shown}", log.Lines);
    }
}
