using System.CommandLine;
using ActiveActive.Client.Terminal;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>outbox</c>: the events of strong state that wait for their subscribers.</summary>
internal static class OutboxCommands
{
    private const string Naming = "--subscriber takes a grain's type/key or its type, as 'outbox list' shows them, not the name of a class";
    private const string OnlyParked = $"only parked backlogs count; {Naming}";
    private const string OnlyFirst = "--id takes the 'first' of a backlog that has a failure, and of that --subscriber if one is given";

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
        {
            var report = await admin.GetOutboxAsync(parsed.GetValue(subscriber), stop).ConfigureAwait(false);
            return Show(common, parsed, "waiting", report, parsed.GetValue(subscriber) is null ? null : Naming);
        });
    }

    private static Command Replay(CommonOptions common)
    {
        var subscriber = SubscriberOption();
        var command = new Command("replay", "Resume the delivery of parked events. Exits 1 if --subscriber has none.") { subscriber };
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var report = await admin.ChangeOutboxAsync("replay", new(parsed.GetValue(subscriber), null), stop).ConfigureAwait(false);
            var code = Show(common, parsed, "resumed", report, OnlyParked);
            return report.Events > 0 || parsed.GetValue(subscriber) is null ? code : ClientProgram.Failed;
        });
    }

    private static Command Drop(CommonOptions common)
    {
        var subscriber = SubscriberOption();
        var id = new Option<string?>("--id") { Description = "only this failing event; those behind it are delivered", HelpName = "ID" };
        var command = new Command("drop", "Discard one failing event, or parked ones. Exits 1 if there is none.") { subscriber, id };
        command.Validators.Add(result =>
        {
            if (result.GetResult(subscriber) is null && result.GetResult(id) is null) result.AddError("drop takes --id or --subscriber.");
        });
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var choice = new OutboxChoice(parsed.GetValue(subscriber), parsed.GetValue(id));
            var report = await admin.ChangeOutboxAsync("drop", choice, stop).ConfigureAwait(false);
            var code = Show(common, parsed, "dropped", report, choice.Id is null ? OnlyParked : OnlyFirst);
            return report.Events > 0 ? code : ClientProgram.Failed;
        });
    }

    private static Option<string?> SubscriberOption() =>
        new("--subscriber") { Description = "only the events for this grain (type/key), or for all of this type", HelpName = "GRAIN" };

    private static int Show(CommonOptions common, ParseResult parsed, string fate, OutboxReport report, string? ifNone)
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
            if (report.Events == 0 && ifNone is not null) console.WriteLine(ifNone);
            if (report.Unreached is [var first, ..])
                console.WriteLine(FormattableString.Invariant($"groups without an answer: {report.Unreached.Count}, such as {first}"));
        });
        return report.Unreached.Count == 0 ? ClientProgram.Ok : ClientProgram.Failed;
    }
}
