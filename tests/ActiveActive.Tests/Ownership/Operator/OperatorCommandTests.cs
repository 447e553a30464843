using ActiveActive.Operator;

namespace ActiveActive.Tests.Ownership.Operator;

/// <summary>The operator's command line: a mistake gives one clear line and changes nothing.</summary>
public sealed class OperatorCommandTests
{
    [Theory]
    [InlineData("--help", "repair")]
    [InlineData("create --help", "--groups")]
    [InlineData("take-over --help", "--expected-epoch")]
    public async Task Help_Everywhere_IsThere(string line, string expected)
    {
        var (code, output, error) = await RunAsync(line);

        Assert.Equal((0, ""), (code, error));
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("show --arbiter w:2379", "'w:2379' (--arbiter) is not an address")]
    [InlineData("move-store --site a --to 127.0.0.1:1 --drop-later-writes", "needs --reopen")]
    [InlineData("show --provider missing.dll", "(--provider) cannot be loaded")]
    [InlineData("create --arbiter http://127.0.0.1:1 --store a=mysql://127.0.0.1:1", "--provider FILE")]
    [InlineData("show --arbiter-kind zookeeper", "zookeeper")]
    [InlineData("show --world /none", "there is no arbiter")]
    [InlineData("show --arbiter http://127.0.0.1:1 --arbiter-kind embedded", "--key-file")]
    [InlineData("create --groups 0", "--groups takes 1 to")]
    [InlineData("take-over 7", "--site")]
    [InlineData("take-over 7 --site B! --arbiter http://127.0.0.1:1", "not a site id")]
    [InlineData("repair", "--reason")]
    [InlineData("repair --reason x --arbiter http://127.0.0.1:1 --store a", "--store takes SITE=CONNECTION")]
    [InlineData("repair --reason x --arbiter http://127.0.0.1:1 --store a=127.0.0.1:1", "compares the stores of all sites")]
    [InlineData("repair --reason x --arbiter http://127.0.0.1:1 --store a=@/none --store b=x", "'/none' cannot be read")]
    [InlineData("repair --reason x --arbiter http://127.0.0.1:1 --store a=$NONE --store b=x", "'NONE' is not set")]
    [InlineData("repair --reason x --arbiter http://127.0.0.1:1 --store a=$STORE", "compares the stores of all sites")]
    public async Task CommandLine_Mistake_SaysWhatIsWrongAndEndsWithCode2(string line, string expected)
    {
        var (code, _, error) = await RunAsync(line);

        Assert.Equal(2, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.InRange(error.TrimEnd().Split('\n').Length, 1, 5);
    }

    [Fact]
    public async Task Show_ArbiterIsAway_FailsAsNotAppliedInJson()
    {
        var (code, _, error) = await RunAsync("show --arbiter http://127.0.0.1:1 --json --timeout 1");

        Assert.Equal(1, code);
        Assert.Contains("arbiter-unreachable", error, StringComparison.Ordinal);
    }

    private static async Task<(int Code, string Output, string Error)> RunAsync(string line)
    {
        using var output = new StringWriter();
        using var error = new StringWriter();
        var code = await OperatorProgram.RunAsync(
            line.Split(' ', StringSplitOptions.RemoveEmptyEntries), output, error, name => name == "STORE" ? "127.0.0.1:1" : null,
            TestContext.Current.CancellationToken);
        return (code, output.ToString(), error.ToString());
    }
}
