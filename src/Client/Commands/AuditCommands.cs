using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>audit</c>: who changed what. Each gateway has a log of its own, so all are asked.</summary>
internal static class AuditCommands
{
    public static Command Create(CommonOptions common) =>
        new("audit", "Show who changed what, and check the audit log for tampering.") { List(common), Verify(common) };

    private static Command List(CommonOptions common)
    {
        var last = new Option<int>("--last")
        { Description = "number of entries to show per gateway", HelpName = "N", DefaultValueFactory = _ => 20 };
        last.Between(1, 1000);
        var command = new Command("list", "Show the latest changes. Exits 1 if a gateway does not respond.") { last };
        command.SetAction(async (parsed, stop) =>
        {
            var logs = await AskAllAsync(common, parsed, $"admin/audit?last={parsed.GetValue(last)}", stop).ConfigureAwait(false);
            common.Screen(parsed).Show(logs, console => Show(console, logs));
            return logs.All(log => log.Problem is null) ? ClientProgram.Ok : ClientProgram.Failed;
        });
        return command;
    }

    private static Command Verify(CommonOptions common)
    {
        var head = new Option<string?>("--head")
        {
            Description = "head hash from an earlier check of the gateway given by --admin; it must still be in the log", HelpName = "HASH",
        };
        var from = new Option<string?>("--from")
        { Description = "hash at which that gateway's log starts, if you archived its older files", HelpName = "HASH" };
        var command = new Command("verify", "Verify each log's hash chain. Exits 1 if one is broken or could not be checked.")
        { head, from };
        command.SetAction(async (parsed, stop) =>
        {
            var known = string.Join('&', new[] { head, from }.Where(option => parsed.GetValue(option) is not null)
                .Select(option => $"{option.Name[2..]}={Uri.EscapeDataString(parsed.GetValue(option)!.Trim())}"));
            if (known.Length > 0 && common.World(parsed).Admins().Count > 1)
                throw new UsageException("a hash applies to one gateway's log: select that gateway with --admin URL.");
            var logs = await AskAllAsync(common, parsed, $"admin/audit/verify?{known}", stop).ConfigureAwait(false);
            var screen = common.Screen(parsed);
            if (screen.IsJson) screen.Document(logs);
            foreach (var (admin, answer, problem) in logs)
                screen.Line(answer is not { } verdict ? $"{admin} is not checked: {problem}"
                    : problem is not null ? $"{admin} is BROKEN: {problem}"
                    : $"{admin} is whole: {verdict.GetProperty("lines")} lines, head {verdict.GetProperty("head")}");
            return logs.All(log => log.Problem is null) ? ClientProgram.Ok : ClientProgram.Failed;
        });
        return command;
    }

    private static void Show(IAnsiConsole console, GatewayLog[] logs)
    {
        string[] columns = ["gateway", "actor", "action", "target", "outcome"];
        var table = Tables.New(["at", .. columns]);
        var entries = logs.Select(log => log.Answer).OfType<JsonElement>().SelectMany(page => page.GetProperty("items").EnumerateArray());
        foreach (var entry in entries.OrderBy(At))
            table.AddRow(columns.Select(column => Tables.Text(entry.GetProperty(column)))
                .Prepend(Tables.Text(At(entry).ToString("u", CultureInfo.InvariantCulture))));
        console.Write(table);
        foreach (var log in logs.Where(log => log.Problem is not null)) console.WriteLine(log.Problem!);

        static DateTimeOffset At(JsonElement entry) => entry.GetProperty("at").GetDateTimeOffset();
    }

    private static Task<GatewayLog[]> AskAllAsync(CommonOptions common, ParseResult parsed, string path, CancellationToken stop)
    {
        var world = common.World(parsed);
        var (admins, key) = (world.Admins(), world.Key());
        return Task.WhenAll(admins.Select(async url =>
        {
            using var admin = new AdminClient([url], key, common.Timeout(parsed), common.Connections(parsed));
            try
            {
                var answer = await admin.SendJsonAsync(HttpMethod.Get, path, null, stop).ConfigureAwait(false);
                return new GatewayLog(url, answer, answer.TryGetProperty("problem", out var problem) ? problem.GetString() : null);
            }
            catch (AdminException error)
            {
                return new GatewayLog(url, null, error.Message);
            }
        }));
    }

    private sealed record GatewayLog(Uri Admin, JsonElement? Answer, string? Problem);
}
