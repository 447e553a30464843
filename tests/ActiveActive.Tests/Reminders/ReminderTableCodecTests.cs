using System.Text;
using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Reminders;

public sealed class ReminderTableCodecTests
{
    private readonly JsonStrongStateCodec _json = new();

    [Fact]
    public void Encode_RowsComeChangeAndGo_IsWhatTheJsonCodecWrites()
    {
        var (random, codec, table) = (new Random(1), ReminderTableCodec.For(_json), new ReminderTable());
        var shared = new StrongReminder(1, 2, Cron: "* * * * *");
        for (var round = 0; round < 1_000; round++)
        {
            var key = ReminderTable.Key(GrainId.Create("test", $"\"é{random.Next(12)}"), random.Next(2) == 0 ? "$id" : "tick");
            table = random.Next(4) switch
            {
                0 => table.Without(key),
                1 => table.With(key, shared),
                _ => table.With(key, new(round, 60_000)),
            };

            Assert.Equal(_json.Encode(table), codec.Encode(table));
        }
    }

    [Fact]
    public void Encode_ALaterReleaseHasAddedMembers_KeepsThem()
    {
        var codec = ReminderTableCodec.For(_json);
        var stored = """{"Reminders":{"a":{"DueAt":1,"Period":2,"OfARow":3}},"OfTheTable":4}""";
        var header = _json.Encode(new ReminderTable()).TakeWhile(next => next != '{');
        var table = codec.Decode<ReminderTable>((byte[])[.. header, .. Encoding.UTF8.GetBytes(stored)]);
        foreach (var key in (string[])["b", "c"])
        {
            var next = table.With(key, new(5, 6));
            codec.Follow(table, next);
            table = next;

            Assert.Equal(_json.Encode(table), codec.Encode(table));
            Assert.Contains("OfTheTable", Encoding.UTF8.GetString(codec.Encode(table)), StringComparison.Ordinal);
        }
    }
}
