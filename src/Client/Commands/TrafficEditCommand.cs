using System.CommandLine;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Files;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Client.Commands;

/// <summary><c>traffic edit</c>: opens the policy in an editor, repeatedly, until it can be applied or the user gives up.</summary>
internal static class TrafficEditCommand
{
    private const string Head = """
        // The traffic policy. What you save is put in force when you leave the editor; comments are not kept.
        // weights: a number for each site; without them, callers stay in their own. Leave version as it is.
        """;

    private const string Marker = "// MISTAKE: ";

    /// <summary>The editor may be a script that changes the file every time.</summary>
    private const int MostRounds = 20;

    private static readonly JsonWriterOptions Indented = new()
    {
        Indented = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    public static Command Create(CommonOptions common)
    {
        var command = new Command(
            "edit", "Edit the policy in $VISUAL or $EDITOR, and apply it on exit. The editor reopens after an error; exit "
                + "without changes to cancel.");
        return common.WithAdmin(command, async (parsed, admin, stop) =>
        {
            var screen = common.Screen(parsed);
            var draft = Encoding.UTF8.GetBytes(Draft(await admin.GetTrafficAsync(stop).ConfigureAwait(false)));
            var path = Path.Combine(Path.GetTempPath(), $"traffic-{Guid.NewGuid():N}.json");
            await File.WriteAllBytesAsync(path, draft, stop).ConfigureAwait(false);
            try
            {
                if (await EditUntilInForceAsync(screen, admin, path, draft, common.Environment, stop).ConfigureAwait(false))
                    File.Delete(path);
                else screen.Show(new { changed = false }, console => console.WriteLine("nothing was changed"));
                return ClientProgram.Ok;
            }
            catch (AdminException failed)
            {
                throw new AdminException(failed.Slug, failed.Outcome, $"{failed.Message} Your edits are saved in {path}", failed);
            }
            finally
            {
                // Keep a rejected draft, so nobody has to retype it.
                if (Saved(path).SequenceEqual(draft)) File.Delete(path);
            }
        });
    }

    /// <summary>False if the draft was left unchanged.</summary>
    private static async Task<bool> EditUntilInForceAsync(
        Screen screen, AdminClient admin, string path, byte[] draft, Func<string, string?> environment, CancellationToken stop)
    {
        byte[]? refusedBefore = null;
        for (var round = 1; ; round++)
        {
            await EditAsync(path, environment, stop).ConfigureAwait(false);
            var saved = Saved(path);
            if (saved.SequenceEqual(draft)) return false;
            await File.WriteAllBytesAsync(path, saved, stop).ConfigureAwait(false);
            var isLast = round == MostRounds || (refusedBefore is not null && saved.SequenceEqual(refusedBefore));
            if (JsonFile.TryRead(path, out var mistake) is { } file)
            {
                try
                {
                    await TrafficCommands.SendAsync(screen, admin, file, isCheck: false, stop).ConfigureAwait(false);
                    return true;
                }
                catch (AdminException refused) when (refused.Field is { } field)
                {
                    mistake = isLast ? throw file.Locate(refused) : file.At(field, refused.Message);
                }
            }

            if (isLast) throw new UsageException(mistake.In(path));
            screen.Line(mistake.In(path));
            await File.WriteAllBytesAsync(path, Marked(refusedBefore = saved, mistake), stop).ConfigureAwait(false);
        }
    }

    /// <summary>The file without the error comment. Works on bytes, so a rejected encoding is preserved.</summary>
    private static byte[] Saved(string path) => !File.Exists(path) ? [] : Encoding.Latin1.GetBytes(
        string.Join('\n', Lines(File.ReadAllBytes(path)).Where(line => !line.TrimStart().StartsWith(Marker, StringComparison.Ordinal))));

    /// <summary>The file with an error as a comment above its line. A byte order mark must stay at the start.</summary>
    private static byte[] Marked(byte[] saved, Remark mistake)
    {
        if (saved.Contains((byte)0) || (saved is [0xef, ..] && mistake.Line == 1)) return saved;
        var lines = Lines(saved).ToList();
        lines.Insert(
            Math.Min(mistake.Line - 1, lines.Count),
            Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(Marker + mistake.Text.ReplaceLineEndings(" "))));
        return Encoding.Latin1.GetBytes(string.Join('\n', lines));
    }

    private static string[] Lines(byte[] bytes) => Encoding.Latin1.GetString(bytes).Split('\n');

    /// <summary>The policy in force as a file to edit.</summary>
    private static string Draft(JsonElement traffic)
    {
        using var written = new MemoryStream();
        using (var json = new Utf8JsonWriter(written, Indented))
        {
            json.WriteStartObject();
            foreach (var member in traffic.GetProperty("policy").EnumerateObject().Where(m => m.Name is not ("shift" or "failover")))
                member.WriteTo(json);
            if (!traffic.GetProperty("policy").TryGetProperty("rules", out _))
            {
                json.WriteStartArray("rules");
                json.WriteEndArray();
            }

            json.WriteEndObject();
        }

        var text = Encoding.UTF8.GetString(written.ToArray());
        const string Rules = "\n  \"rules\": [";
        var inside = text.IndexOf(Rules, StringComparison.Ordinal) + Rules.Length;
        return $"{Head}\n{text[..inside]}\n{Examples(traffic)}{(text[inside] == ']' ? "\n  " : "")}{text[inside..]}\n";
    }

    private static string Examples(JsonElement traffic)
    {
        string[] sites = [.. GatewayReports.Items(traffic, "sites").Select(site => GatewayReports.Text(site, "site"))];
        var (first, last) = (sites[0], sites[^1]);
        return $$"""
                // The first rule that a call matches counts. Examples, to take the // from:
                // { "name": "freeze", "match": { "route": "/shop/products" }, "forbid": "writes" },
                // { "name": "acme", "match": { "tenant": "acme" }, "site": "{{last}}", "only": true },
                // { "name": "a-tenth", "match": { "percentTo": 10 }, "site": "{{last}}" },
                // { "name": "rest", "shares": { {{(first == last ? "" : $"\"{first}\": 3, ")}}"{{last}}": 1 } },
                // A match may also have grain, key, keyFrom, keyTo, percentFrom, headers, claims and networks.
            """;
    }

    /// <summary>Runs the editor the user has chosen, as git does.</summary>
    private static async Task EditAsync(string path, Func<string, string?> environment, CancellationToken stop)
    {
        var editor = environment("VISUAL") ?? environment("EDITOR") ?? (OperatingSystem.IsWindows() ? "notepad" : "vi");
        var start = OperatingSystem.IsWindows()
            ? new ProcessStartInfo("cmd", ["/c", $"{editor} \"{path}\""])
            : new ProcessStartInfo("/bin/sh", ["-c", $"{editor} \"$1\"", "sh", path]);
        start.UseShellExecute = false;
        try
        {
            using var process = Process.Start(start)!;
            await process.WaitForExitAsync(stop).ConfigureAwait(false);
            if (process.ExitCode != 0)
                throw new UsageException(
                    $"the editor '{editor}' exited with code {process.ExitCode}; nothing was changed. Set EDITOR to one that works.");
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            throw new UsageException($"the editor '{editor}' cannot be started: {error.Message}. Set EDITOR, or use 'traffic apply FILE'.");
        }
    }
}
