using ActiveActive.Store.InMemory;

namespace ActiveActive.Tests.Stores;

public sealed class VolatileKeysTests
{
    [Theory]
    [InlineData("ZRANGEBYSCORE scored (1 3", "b c d")]
    [InlineData("ZRANGEBYSCORE scored 2 (3 WITHSCORES", "b 2 c 2")]
    [InlineData("ZRANGEBYSCORE scored -inf +inf LIMIT 1 2", "b c")]
    [InlineData("ZRANGEBYSCORE scored -inf +inf LIMIT 9 2", "")]
    [InlineData("ZRANGEBYSCORE scored 3 1", "")]
    [InlineData("ZREVRANGEBYSCORE scored (3 1 LIMIT 1 -1", "b a")]
    [InlineData("ZCOUNT scored 2 2", "2")]
    [InlineData("ZRANGE scored -2 -1", "c d")]
    [InlineData("ZRANGE scored 7 9", "")]
    [InlineData("ZRANGEBYLEX named (a [b", "aa b")]
    [InlineData("ZRANGEBYLEX named [a (b LIMIT 1 5", "aa")]
    [InlineData("ZLEXCOUNT named - +", "3")]
    [InlineData("ZLEXCOUNT named [b (a", "0")]
    [InlineData("HSTRLEN hash field", "5")]
    [InlineData("HSTRLEN hash other", "0")]
    public void Command_OnARange_AnswersAsRedisDoes(string command, string expected)
    {
        var keys = new VolatileKeys();
        Run(keys, "ZADD scored 1 a 2 b 2 c 3 d");
        Run(keys, "ZADD named 0 a 0 aa 0 b");
        Run(keys, "HSET hash field value");

        Assert.Equal(expected, Run(keys, command));
    }

    private static string Run(VolatileKeys keys, string command)
    {
        var words = command.Split(' ');
        var answer = keys.Run(words[0], words.AsSpan(1));
        return string.Join(' ', answer as object?[] ?? [answer]);
    }
}
