using System.Text.Json;
using ActiveActive.Client.Commands;
using ActiveActive.World;

namespace ActiveActive.Tests.Client;

/// <summary>The command line as its users meet it: help, mistakes, the shop.</summary>
public sealed class ClientCommandTests : ClientTests
{
    [Theory]
    [InlineData("--help", "load")]
    [InlineData("shop --help", "checkout")]
    [InlineData("shop add --help", "QUANTITY")]
    [InlineData("shop credit --help", "transfer-status")]
    [InlineData("shop credit transfer --help", "--id")]
    [InlineData("load --help", "--rate")]
    [InlineData("partition --help", "--mode")]
    [InlineData("kill --help", "--for")]
    [InlineData("status --help", "--json")]
    [InlineData("drain --help", "SITE")]
    [InlineData("verify --help", "--wait")]
    [InlineData("replication --help", "parked")]
    [InlineData("ownership --help", "move")]
    [InlineData("replication drop --help", "--all")]
    [InlineData("sites --help", "register")]
    public async Task Help_Everywhere_IsThere(string line, string expected)
    {
        var (code, output, error) = await RunAsync(line.Split(' '));

        Assert.Equal((0, ""), (code, error));
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("nonsense", "nonsense")]
    [InlineData("shop add c", "SKU")]
    [InlineData("shop add c s 0", "QUANTITY takes 1 to 1000000")]
    [InlineData("shop put-product s name 1.234", "PRICE takes")]
    [InlineData("shop credit set ann 1.234", "AMOUNT takes 0.00 to")]
    [InlineData("shop credit set ann 10000000000000.01", "AMOUNT takes")]
    [InlineData("shop credit transfer ann bob 0", "AMOUNT takes 0.01 to")]
    [InlineData("shop credit transfer ann bob", "Required argument")]
    [InlineData("load --rate 0", "--rate takes")]
    [InlineData("load --rate many", "--rate")]
    [InlineData("kill a-1 --for long", "--for")]
    [InlineData("verify --wait -1", "--wait takes")]
    [InlineData("verify --timeout 1,5", "got '1,5'")]
    [InlineData("kill a-1 --for 1,5", "got '1,5'")]
    [InlineData("replication replay --all", "--site")]
    [InlineData("ownership move b", "either --group or --all")]
    [InlineData("ownership move b --all --group 1", "either --group or --all")]
    [InlineData("ownership move --all", "either a SITE or --back")]
    [InlineData("ownership move b --back", "either a SITE or --back")]
    [InlineData("sites remove b", "--reason")]
    [InlineData("replication replay --site a", "either --partition and --id, or --all")]
    [InlineData("replication drop --site a --partition 1", "either --partition and --id, or --all")]
    [InlineData("replication drop --site a --partition 1 --id x --all", "either --partition and --id, or --all")]
    [InlineData("replication drop --site a --partition 64 --id x", "--partition takes 0 to 63")]
    [InlineData("kill a-1 --for 1000", "--for takes 100ms to 10m")]
    [InlineData("partition a-1 --mode sideways", "sideways")]
    [InlineData("shop cart c --timeout 0", "--timeout takes")]
    [InlineData("shop cart c --gateway not-an-address", "use http://host:port")]
    public async Task Mistake_OnTheCommandLine_IsOneLineAndExitCode2(string line, string expected)
    {
        var (code, output, error) = await RunAsync(line.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal(2, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", output + error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task NoWorld_AnyCommand_SaysHowToStartOne()
    {
        var (code, _, error) = await RunAsync("shop", "browse", "--world", Path.Combine(Folder, "none"));

        Assert.Equal(2, code);
        Assert.Contains("start one with 'activeactive'", error, StringComparison.Ordinal);
        Assert.Single(error.Trim().Split('\n'));
    }

    [Fact]
    public async Task Shop_AWholePurchase_WorksAndShowsTheSite()
    {
        await using var stub = await StubShop.StartAsync();
        var gateway = stub.Url.ToString();

        await OkAsync("shop", "put-product", "apple", "An [Apple]", "1.25", "--gateway", gateway);
        await OkAsync("shop", "stock", "apple", "--set", "10", "--gateway", gateway);
        Assert.Contains("An [Apple]", await OkAsync("shop", "browse", "--gateway", gateway), StringComparison.Ordinal);
        await OkAsync("shop", "add", "c", "apple", "3", "--gateway", gateway);
        var order = await OkAsync("shop", "checkout", "c", "--order", "o-1", "--gateway", gateway);
        Assert.Contains("confirmed", order, StringComparison.Ordinal);
        Assert.Contains("served by site a (home)", order, StringComparison.Ordinal);
        Assert.Contains("the cart is empty", await OkAsync("shop", "cart", "c", "--gateway", gateway), StringComparison.Ordinal);
        Assert.Contains("confirmed", await OkAsync("shop", "order", "o-1", "--gateway", gateway), StringComparison.Ordinal);
        Assert.Contains(
            "apple is removed", await OkAsync("shop", "remove-product", "apple", "--gateway", gateway), StringComparison.Ordinal);
        Assert.Contains("apple: 1 views", await OkAsync("shop", "view", "apple", "--gateway", gateway), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shop_WithJson_AnswersOneDocument()
    {
        await using var stub = await StubShop.StartAsync();
        Variables["ACTIVEACTIVE_GATEWAY"] = stub.Url.ToString();

        var document = JsonElement.Parse(await OkAsync("shop", "add", "c", "apple", "3", "--json"));

        Assert.Equal(3, document.GetProperty("value").GetProperty("items")[0].GetProperty("quantity").GetInt64());
        Assert.Equal("a", document.GetProperty("served").GetProperty("site").GetString());
    }

    [Fact]
    public async Task Shop_Refused_IsOneLineAndExitCode1()
    {
        await using var stub = await StubShop.StartAsync();

        var (code, _, error) = await RunAsync("shop", "order", "missing", "--gateway", stub.Url.ToString());

        Assert.Equal(1, code);
        Assert.Equal("not-found: no such thing", error.Trim());
    }

    [Fact]
    public async Task Shop_RefusedWithJson_IsOneDocumentOnTheErrorStream()
    {
        await using var stub = await StubShop.StartAsync();

        var (code, output, error) = await RunAsync("shop", "order", "missing", "--json", "--gateway", stub.Url.ToString());

        Assert.Equal((1, ""), (code, output));
        Assert.Equal("not-found", JsonElement.Parse(error).GetProperty("error").GetString());
    }
}
