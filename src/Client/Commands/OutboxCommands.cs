using System.CommandLine;
using ActiveActive.Client.Terminal;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>outbox</c>: the events of strong state that wait for their subscribers.</summary>
internal static class OutboxCommands
{
    public static Command Create(CommonOptions common) =>
        new("outbox", "List, replay and drop the events that grains have published with their strong state.")
        {
            List(common), Replay(common), Drop(common),
        };

    private static Command List(CommonOptions common)
    {
        var subscriber = SubscriberOption();
        var command = new Command("list", "Show the events that wait, and why. Exits 1 if a group does not answer.") { subscriber };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
            Show(common, parsed, "waiting", await admin.GetOutboxAsync(parsed.GetValue(subscriber), stop).ConfigureAwait(false)));
    }

    private static Command Replay(CommonOptions common)
    {
        var subscriber = SubscriberOption();
        var command = new Command("replay", "Resume the delivery of parked events. 'outbox list' shows how it goes.") { subscriber };
        return common.WithAdmin(command, async (parsed, admin, stop) => Show(
            common, parsed, "resumed",
            await admin.ChangeOutboxAsync("replay", new(parsed.GetValue(subscriber), null), stop).ConfigureAwait(false)));
    }

    private static Command Drop(CommonOptions common)
    {
        var subscriber = SubscriberOption();
        var id = new Option<string?>("--id") { Description = "only this failing event; those behind it are delivered", HelpName = "ID" };
        var command = new Command("drop", "Discard parked events for good. Exits 1 if there are none.") { subscriber, id };
        command.Validators.Add(result =>
        {
            if (result.GetResult(subscriber) is null && result.GetResult(id) is null) result.AddError("drop takes --id or --subscriber.");
        });
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var choice = new OutboxChoice(parsed.GetValue(subscriber), parsed.GetValue(id));
            var report = await admin.ChangeOutboxAsync("drop", choice, stop).ConfigureAwait(false);
            var code = Show(common, parsed, "dropped", report);
            return report.Events > 0 ? code : ClientProgram.Failed;
        });
    }

    private static Option<string?> SubscriberOption() =>
        new("--subscriber") { Description = "only the events for this grain (type/key), or for all of this type", HelpName = "GRAIN" };

    private static int Show(CommonOptions common, ParseResult parsed, string fate, OutboxReport report)
    {
        common.Screen(parsed).Show(report, console =>
        {
            var now = TimeProvider.System.GetUtcNow();
            var table = Tables.New("subscriber", ">events", "first", "from", ">age s", "state", "last failure");
            foreach (var one in report.Backlogs)
                table.AddRow(
                    one.Subscriber, one.Events, one.First, one.Publisher, (long)Math.Max(0, (now - one.Since).TotalSeconds),
                    one.IsParked && fate == "waiting" ? "parked" : fate, one.Failure ?? "");
            if (report.Backlogs.Count > 0) console.Write(table);
            console.WriteLine(FormattableString.Invariant($"events {fate}: {report.Events}"));
            if (report.Unreached is [var first, ..])
                console.WriteLine(FormattableString.Invariant($"groups without an answer: {report.Unreached.Count}, such as {first}"));
        });
        return report.Unreached.Count == 0 ? ClientProgram.Ok : ClientProgram.Failed;
    }
}
