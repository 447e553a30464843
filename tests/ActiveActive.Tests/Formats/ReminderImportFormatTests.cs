using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Formats;

/// <summary>What the import of an application's reminders sends and stores.</summary>
public sealed class ReminderImportFormatTests
{
    private static readonly JsonStrongStateCodec Codec = new();

    [Fact]
    public void Request() => Capture.Holds(
        "former-reminders-request", 1, Codec.Encode(new FormerRemindersRequest { Group = 7, Types = ["order"], After = "order/1" }),
        bytes => FormerRemindersHandler.Read(bytes) is var r ? $"{r.Group} {r.Types.Single()} {r.After}" : "", "7 order order/1");

    [Fact]
    public void Progress() => Capture.Holds(
        "state-reminder-import", 1,
        Codec.Encode(new ReminderIndex().WithRemoved("order/1\u001fdue").WithImported([SiteId.Parse("a")], ["order"], isComplete: false)),
        bytes => Codec.Decode<ReminderIndex>(bytes) is var i ? $"{i.Imported!.Single()} {i.Removed!.Single()}" : "",
        "a/order order/1\u001fdue");
}
