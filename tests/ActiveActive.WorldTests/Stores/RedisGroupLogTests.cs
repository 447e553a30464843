using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.WorldTests.Stores;

public sealed class RedisGroupLogTests() : GroupLogConformance(new RedisProcess())
{
    /// <summary>
    /// Positions before a copy never existed in the receiving store. Its first trim must skip them, as there may be millions.
    /// </summary>
    [Fact]
    public async Task Trim_FirstAfterACopy_DeletesOnlyWhatIsThere()
    {
        const long Base = 300_000;
        await using var store = await ConnectAsync();
        await CreateAsync(store, new(1), new GroupLog(Life));
        await ExecuteAsync(new(1, StoreRequestKind.BeginJoin, new(1), "x") { Attempt = 1 });
        await ExecuteAsync(
            new(2, StoreRequestKind.Install, new(1), "x")
            {
                StoreIncarnation = Life, Attempt = 1,
                Copy = new LogCopy(Base, default, [], Base)
            });
        var body = new CommitBody("cell", [], [], new byte[1]).Encode();
        await ExecuteAsync(new(3, StoreRequestKind.Append, new(1), "x")
        {
            StoreIncarnation = Life, After = Base, Entries = [new(new(1), Base + 1, default, body)], Committed = Base + 1, Trim = Base + 1,
        });
        var before = await CallsOfAsync("hdel");

        var trimmed = await ExecuteAsync(new(4, StoreRequestKind.Trim, new(1), "x") { StoreIncarnation = Life, Trim = Base + 1 });

        Assert.Equal(Base + 1, trimmed.Confirmed);
        Assert.Equal(1, await CallsOfAsync("hdel") - before);

        async Task<LogReply> ExecuteAsync(StoreRequest request)
        {
            var reply = await store.ExecuteAsync(new(1), request, Life, Cancellation);
            Assert.Equal(LogStatus.Accepted, reply.Status);
            return reply;
        }
    }

    [Fact]
    public async Task Trim_WithAPlanThatFitsOrNot_ReadsNoEntryOrMakesItsOwn()
    {
        await using var store = await ConnectAsync(batches: true);
        await CreateAsync(store, new(1), new GroupLog(Life));
        var tail = new GroupTail(filterBytes: 1024);
        var trim = new StoreRequest(1, StoreRequestKind.Trim, new(1), "x") { StoreIncarnation = Life };
        for (var place = 1; place <= 5; place++)
        {
            var body = new CommitBody($"cell é{place}", [], [], new[] { (byte)place }) { Term = "0123456789ab" };
            var entry = new LogEntry(new(1), place, default, body.Encode());
            var append = trim with { Kind = StoreRequestKind.Append, After = place - 1, Entries = [entry], Committed = place };
            await store.ExecuteAsync(new(1), append with { Trim = place }, Life, Cancellation);
            tail.Add(entry, body);
        }

        // The first has to learn the generation. The third would leave an entry out.
        var scripts = new List<long>();
        foreach (var (from, to) in new[] { (0, 1), (1, 2), (3, 4), (5, 5) })
        {
            var before = await CallsOfAsync("evalsha");
            var reply = await store.ExecuteAsync(new(1), trim with { Trim = to, Plan = tail.Plan(from, to) }, Life, Cancellation);
            Assert.Equal(to, reply.Confirmed);
            scripts.Add(await CallsOfAsync("evalsha") - before);
        }

        Assert.Equal([2, 1, 2, 2], scripts);
        using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync(Server.ConnectionString);
        foreach (var place in Enumerable.Range(1, 5))
        {
            var state = await redis.GetDatabase().HashGetAsync(new StrongKeys("test").Cell(new(1), "0.1", $"cell é{place}"), "s");
            Assert.Equal([(byte)place], ((ReadOnlyMemory<byte>)state).ToArray());
        }
    }

    /// <summary>
    /// The comparison must be able to fail: removing any rule from the script must be noticed. Some need a rare request order, so the
    /// search starts at a seed that has it.
    /// </summary>
    [Theory]
    [InlineData("if epoch < e then return", "if false then return")]
    [InlineData("if epoch == e and nonce ~= n then return", "if false then return")]
    [InlineData("if after > l then return", "if false then return")]
    [InlineData("if after > math.max(committed, b) and epoch_of(entry_at(after)) ~= epoch then return", "if false then return")]
    [InlineData("if after < b and epoch > tb then return", "if false then return")]
    [InlineData("if rest_of(entry) ~= ARGV[7 + at - after] then return", "if false then return")]
    [InlineData("if restamped and after + count < c then return", "if false then return", 16)]
    [InlineData("l = math.max(at, c)", "l = l")]
    [InlineData("c, t = newc, newt", "c, t = c, newt")]
    [InlineData("math.min(number(ARGV[5]), t, ", "math.min(number(ARGV[5]), ")]
    [InlineData("if attempt < j or attempt < 1 then return", "if attempt < 1 then return")]
    [InlineData("if not r then return finish('ok', l) end", "")]
    [InlineData("if last < least or (rf > 0 and rf > last + 1) then return", "if last < least then return", 5)]
    public async Task Execute_RuleLeftOutOfTheScript_IsNoticed(string rule, string instead, int firstSeed = 1)
    {
        Assert.Equal(2, GroupLogStore.Script.Text.Split(rule).Length);
        var script = new StoreScript("mutant", GroupLogStore.Script.Text.Replace(rule, instead, StringComparison.Ordinal));
        await using var store = await ConnectAsync(script: script);

        for (var seed = firstSeed; seed < firstSeed + 20; seed++)
            if ((await CompareAsync(store, seed, rounds: 40)).Difference is not null) return;
        Assert.Fail($"nothing was noticed without '{rule}'");
    }

    /// <summary>The same for appends that travel together.</summary>
    [Theory]
    [InlineData("(log[1] == ARGV[at + 1] or ", "(true or ")]
    [InlineData("log[2] == epoch and ", "")]
    [InlineData("log[3] == ARGV[at + 3] and ", "")]
    [InlineData("and log[4] == after ", "")]
    [InlineData("and log[5] == '0'", "")]
    [InlineData("and committed >= tonumber(log[6])", "")]
    [InlineData("(is_settled or stamp == epoch)", "true")]
    [InlineData("or ARGV[at + 8] ~= log[6]", "")]
    [InlineData("trims and at + 5 or at + 7", "at + 5")]
    [InlineData("has_entries and epoch or stamp", "epoch")]
    public async Task Execute_RuleLeftOutOfTheScriptForMany_IsNoticed(string rule, string instead)
    {
        Assert.Equal(2, GroupAppends.Script.Text.Split(rule).Length);
        var script = new StoreScript("mutant", GroupAppends.Script.Text.Replace(rule, instead, StringComparison.Ordinal));
        await using var store = await ConnectAsync(batches: true, script);

        for (var seed = 1; seed <= 20; seed++)
            if (await CompareTogetherAsync(store, seed) is not null) return;
        Assert.Fail($"nothing was noticed without '{rule}'");
    }

    private async Task<long> CallsOfAsync(string name)
    {
        using var redis = await StackExchange.Redis.ConnectionMultiplexer.ConnectAsync($"{Server.ConnectionString},allowAdmin=true");
        var commands = (await redis.GetServers()[0].InfoAsync("commandstats")).SelectMany(section => section);
        var calls = commands.FirstOrDefault(command => command.Key == $"cmdstat_{name}").Value;
        return calls is null ? 0 : long.Parse(calls.Split('=', ',')[1], System.Globalization.CultureInfo.InvariantCulture);
    }
}
