using System.Text.Json;

namespace ActiveActive.Tests.Client;

/// <summary>Store credit on the command line: a transfer happens once, and one in doubt can be found again.</summary>
public sealed class CreditCommandTests : ClientTests
{
    /// <summary>On a busy machine an attempt may time out and be repeated: no test counts on the first one.</summary>
    private static readonly string[] Credit = ["shop", "credit", "--timeout", "300"];

    private readonly StubShop.State _state = new() { Credit = { ["ann"] = new(1000, 1) } };

    [Fact]
    public async Task Credit_SetSentAndShown_Works()
    {
        await using var stub = await StartAsync();

        Assert.Contains("cy has 12.50", await CreditAsync("set", "cy", "12.50"), StringComparison.Ordinal);
        Assert.Contains(
            "transfer t/1: 0.05 from cy to bob", await CreditAsync("transfer", "cy", "bob", "0.05", "--id", "t/1"),
            StringComparison.Ordinal);
        Assert.Contains("cy has 12.45, version 2", await CreditAsync("show", "cy"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transfer_AnswerLost_IsRepeatedUnderItsId()
    {
        await using var stub = await StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;

        var document = JsonElement.Parse(await CreditAsync("transfer", "ann", "bob", "3", "--json"));

        Assert.NotEqual(1, document.GetProperty("served").GetProperty("attempts").GetInt32());
        Assert.Equal(700, document.GetProperty("value").GetProperty("fromCredit").GetProperty("cents").GetInt64());
        Assert.Single(_state.Transfers);
    }

    [Fact]
    public async Task Transfer_Aborted_IsRepeated()
    {
        await using var stub = await StartAsync();
        stub.Before = async (http, number) =>
        {
            if (number == 1) await StubShop.ProblemAsync(http, 503, "transaction-aborted", "not-applied");
            return number == 1;
        };

        Assert.Contains(" attempts", await CreditAsync("transfer", "ann", "bob", "3"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transfer_OutcomeUnknown_NamesTheIdToAskFor()
    {
        await using var stub = await StartAsync();
        stub.LoseAnswer = (_, number) => number == 1;
        stub.Before = async (http, number) =>
        {
            var isRepeat = number > 1 && http.Request.Method == "POST";
            if (isRepeat) await StubShop.ProblemAsync(http, 500, "internal", "unknown");
            return isRepeat;
        };

        var (code, _, error) = await RunAsync([.. Credit, "transfer", "ann", "bob", "3"]);

        var id = Assert.Single(_state.Transfers.Keys);
        Assert.Equal(1, code);
        Assert.Contains($"transfer-status {id}", error, StringComparison.Ordinal);
        Assert.Contains("bob has 3.00", await CreditAsync("transfer-status", id), StringComparison.Ordinal);
    }

    [Fact]
    public async Task TransferStatus_ToldOfOneCustomerOnly_ShowsThatOne()
    {
        await using var stub = await StartAsync();
        _state.Transfers["t"] = new("t", "ann", "bob", 300, new(700, 2), null);

        var output = await CreditAsync("transfer-status", "t");

        Assert.Contains("ann has 7.00", output, StringComparison.Ordinal);
        Assert.DoesNotContain("bob has", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("transfer ann bob 10.01", "too little")]
    [InlineData("transfer-status never", "not-found: no such thing")]
    [InlineData("show nobody", "not-found: no such thing")]
    public async Task Credit_Refused_IsOneLineAndExitCode1(string line, string expected)
    {
        await using var stub = await StartAsync();

        var (code, _, error) = await RunAsync([.. Credit, .. line.Split(' ')]);

        Assert.Equal(1, code);
        Assert.Contains(expected, Assert.Single(error.Trim().Split('\n')), StringComparison.Ordinal);
    }

    private Task<string> CreditAsync(params string[] args) => OkAsync([.. Credit, .. args]);

    private async Task<StubShop> StartAsync()
    {
        var stub = await StubShop.StartAsync(state: _state);
        Variables["ACTIVEACTIVE_GATEWAY"] = stub.Url.ToString();
        return stub;
    }
}
