using System.Collections.Concurrent;
using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Commands;
using ActiveActive.Client.Terminal;
using ActiveActive.Client.World;
using Spectre.Console;

namespace ActiveActive.Operator.Import;

/// <summary><c>import</c>: makes all grains of a type import their state from before the application was migrated.</summary>
/// <param name="common">The options of every command.</param>
internal sealed class ImportCommand(CommonOptions common)
{
    private const int Portion = 200;

    /// <summary>How many keys are listed on screen; a file has them all.</summary>
    private const int Told = 20;

    private static readonly string[] Columns = ["grain", "state", "storage", "storedAs"];

    private static readonly TimeSpan TellEvery = TimeSpan.FromSeconds(5);

    /// <summary>Scanning a database of millions, or waiting for a slow one, can take this long.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly Argument<string?> _grain = new("GRAIN")
    { Description = "grain type (default: list what can be imported)", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<string?> _silos = new("--silo")
    { Description = "operations address of one silo per site (default: the local world's)", HelpName = "URL,URL" };
    private readonly Option<string?> _keys = new("--keys")
    { Description = "file of grain keys, one per line, instead of listing the storage providers", HelpName = "FILE" };
    private readonly Option<string?> _rest = new("--rest")
    { Description = "write the keys that were not imported to this file, for a later run with --keys", HelpName = "FILE" };
    private readonly Option<string?> _without = new("--without")
    { Description = "a site that never ran the application and has no data", HelpName = "SITE" };
    private readonly Option<bool> _complete = new("--complete")
    { Description = "with --keys: no other grain of this type has old data, so new ones need no other site from now on" };

    public Command Build()
    {
        var command = new Command(
            "import", "Import all grains of a type from their former Orleans storage (ImportFrom). Both sites must be running. Each grain "
                + "imports once, so it is safe to interrupt and rerun. Exits 1 if any grain was not imported.")
        { _grain, _silos, _keys, _rest, _without, _complete };
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken stop)
    {
        var (screen, world, named) = (common.Screen(parsed), common.World(parsed), parsed.GetValue(_silos));
        var silos = named is null ? world.Silos() : WorldLocator.Urls(named, "--silo");
        var patience = common.Timeout(parsed) < Patience ? Patience : common.Timeout(parsed);
        var key = world.FollowKey(named is null ? null : "--silo");
        AdminClient[] sites =
            [.. silos.Select(silo => new AdminClient([silo], key(), patience, common.Connections(parsed)) { CurrentKey = key })];
        try
        {
            var can = await Task.WhenAll(sites.Select(site => site.SendJsonAsync(HttpMethod.Get, "import", null, stop)))
                .ConfigureAwait(false);
            if (parsed.GetValue(_grain) is not { } grain) return List(screen, can);
            var isAll = parsed.GetValue(_keys) is null || parsed.GetValue(_complete);
            if (isAll) RequireAll(can, grain, parsed.GetValue(_without));
            var (keys, unsure) = parsed.GetValue(_keys) is { } file
                ? (ReadKeys(file), []) : await FindAsync(sites, grain, stop).ConfigureAwait(false);
            var import = new GrainImport(sites, grain, [.. keys.Chunk(Portion)]);
            screen.Line(string.Create(CultureInfo.InvariantCulture, $"{keys.Count:N0} grains of type {grain}"));
            var began = TimeProvider.System.GetTimestamp();
            var work = import.RunAsync(stop);
            while (await Task.WhenAny(work, Task.Delay(TellEvery, TimeProvider.System, CancellationToken.None))
                .ConfigureAwait(false) != work)
                screen.Line(string.Create(
                    CultureInfo.InvariantCulture, $"  {import.Done:N0} of {keys.Count:N0}, {import.Failed.Count:N0} failed"));
            await work.ConfigureAwait(false);
            // A key that is misspelt in the file has no state, and the row that was meant stays behind.
            var lacksRows = parsed.GetValue(_keys) is not null && import.Empty > 0;
            var left = import.Failed.Select(failed => failed.Key).Concat(unsure).Concat(lacksRows ? import.EmptyKeys : []);
            if (parsed.GetValue(_rest) is { } rest) await File.WriteAllLinesAsync(rest, left, stop).ConfigureAwait(false);
            Report(screen, grain, import, unsure, TimeProvider.System.GetElapsedTime(began));
            if (lacksRows) ReportEmpty(screen, import);
            if (!import.Failed.IsEmpty || unsure.Count > 0 || lacksRows) return ClientProgram.Failed;
            if (isAll) await CompleteAsync(sites, can, grain, stop).ConfigureAwait(false);
            screen.Line(isAll ? $"The import of {grain} is complete." : "If no other grain of this type has old data, add --complete.");
            return ClientProgram.Ok;
        }
        finally
        {
            foreach (var site in sites) site.Dispose();
        }
    }

    /// <summary>A silo of 0.2.0 keeps no such record.</summary>
    private static Task<JsonElement[]> CompleteAsync(AdminClient[] sites, JsonElement[] described, string grain, CancellationToken stop) =>
        Task.WhenAll(sites.Where((_, at) => described[at].TryGetProperty("recordsCompletion", out var _))
            .Select(site => site.SendJsonAsync(HttpMethod.Put, $"import/{Uri.EscapeDataString(grain)}/complete", null, stop)));

    private static int List(Screen screen, JsonElement[] sites)
    {
        screen.Show(sites, console =>
        {
            var table = Tables.New(
                ["grain", "state", "was in", "as", .. sites.Select(site => $"site {site.GetProperty("site").GetString()}")]);
            foreach (var (at, state) in sites[0].GetProperty("states").EnumerateArray().Index())
                table.AddRow(
                [
                    .. Columns.Select(name => Tables.Text(state.GetProperty(name).GetString())),
                    .. sites.Select(site => Tables.Text(
                        site.GetProperty("states")[at].GetProperty("isHere").GetBoolean() ? "has the storage" : "does not have it")),
                ]);
            if (!table.IsEmpty) console.Write(table);
            else console.WriteLine("no state of this application has ImportFrom: name the storage there that has the old data");
        });
        return ClientProgram.Ok;
    }

    /// <summary>A site that is left out, or lacks a setting, would permanently count as having had no data.</summary>
    private static void RequireAll(JsonElement[] sites, string grain, string? without)
    {
        var asked = sites.Select(site => site.GetProperty("site").GetString()).ToHashSet();
        foreach (var site in sites[0].GetProperty("sites").EnumerateArray().Select(site => site.GetString()).Where(site => site != without))
        {
            if (!asked.Contains(site))
                throw new UsageException($"site {site} would not be queried: specify one silo per site with --silo URL,URL. If the "
                    + $"application never ran there, add --without {site}.");
            var missing = sites.First(s => s.GetProperty("site").GetString() == site).GetProperty("states").EnumerateArray()
                .FirstOrDefault(state =>
                    !state.GetProperty("isHere").GetBoolean()
                    && (state.GetProperty("grain").GetString() == grain
                        || string.Equals(state.GetProperty("class").GetString(), grain, StringComparison.OrdinalIgnoreCase)));
            if (missing.ValueKind != JsonValueKind.Undefined)
                throw new UsageException(
                    $"the silos of site {site} do not have the storage '{missing.GetProperty("storage").GetString()}': add it as before. "
                    + $"If the application never ran there, add --without {site}.");
        }
    }

    /// <summary>The distinct keys in the storages of all sites.</summary>
    private static async Task<(IReadOnlyCollection<string> Keys, IReadOnlyCollection<string> Unsure)> FindAsync(
        IEnumerable<AdminClient> sites, string grain, CancellationToken stop)
    {
        var (keys, unsure) = (new HashSet<string>(StringComparer.Ordinal), new HashSet<string>(StringComparer.Ordinal));
        foreach (var site in sites)
        {
            var found = await site.SendJsonAsync(HttpMethod.Get, $"import/{Uri.EscapeDataString(grain)}/keys", null, stop)
                .ConfigureAwait(false);
            foreach (var stored in found.EnumerateArray())
                (stored.GetProperty("isSure").GetBoolean() ? keys : unsure).Add(stored.GetProperty("key").GetString()!);
        }

        unsure.ExceptWith(keys);
        return (keys, unsure);
    }

    private static List<string> ReadKeys(string file)
    {
        try
        {
            var lines = File.ReadAllLines(file);
            // What cannot be decoded is read as U+FFFD, and UTF-16 without its mark has zeros.
            if (Array.FindIndex(lines, line => line.AsSpan().ContainsAny('\uFFFD', '\0')) is >= 0 and var at)
                throw new UsageException($"line {at + 1} of '{file}' is not valid text: save the file as UTF-8.");
            return [.. lines.Where(line => line.Length > 0).Distinct(StringComparer.Ordinal)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new UsageException($"'{file}' cannot be read ({error.Message}): specify a file with one key per line.");
        }
    }

    private static void ReportEmpty(Screen screen, GrainImport import)
    {
        screen.Line("Not complete: no state was found for some listed keys. A line is taken exactly, with its blanks and quotes. Correct "
            + "these, or remove those that have no data; --rest FILE writes all.");
        foreach (var key in import.EmptyKeys.Take(Told)) screen.Line($"  '{key}'");
    }

    private static void Report(
        Screen screen, string grain, GrainImport import, IReadOnlyCollection<string> unsure, TimeSpan took) => screen.Show(
        new { grain, import.Taken, import.Empty, import.Failed, unsure, seconds = took.TotalSeconds },
        console =>
        {
            console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{import.Taken:N0} have their state here, {import.Empty:N0} had none, "
                + $"{import.Failed.Count:N0} failed, after {took.TotalSeconds:0.0} s"));
            foreach (var (key, reason) in import.Failed.Take(Told)) console.WriteLine($"  {key}: {reason}");
            if (import.Failed.Count > Told)
                console.WriteLine($"  … and {import.Failed.Count - Told} more: --rest FILE writes the keys of all");
            if (unsure.Count == 0) return;
            console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{unsure.Count:N0} were left out: their storage does not tell '012' from '12', 'AB' from 'ab', or 'a/b' from 'a_b'"));
            console.WriteLine($"  {string.Join(", ", unsure.Take(Told))}{(unsure.Count > Told ? " …" : "")}");
            console.WriteLine("  Have them written with --rest FILE, correct those that your application writes otherwise, "
                + "and take them with --keys FILE.");
        });
}

/// <summary>The import of many grains.</summary>
/// <param name="sites">A silo of each site.</param>
/// <param name="grain">Type of the grains.</param>
/// <param name="portions">Their keys.</param>
internal sealed class GrainImport(IReadOnlyList<AdminClient> sites, string grain, IReadOnlyList<string[]> portions)
{
    private int _next = -1;
    private int _taken;
    private int _empty;

    /// <summary>Grains that have a state now.</summary>
    public int Taken => _taken;

    /// <summary>Grains that had none.</summary>
    public int Empty => _empty;

    /// <summary>Their keys, except those that a silo of 0.3.0 was asked for.</summary>
    public ConcurrentQueue<string> EmptyKeys { get; } = [];

    /// <summary>Keys with the reason.</summary>
    public ConcurrentQueue<FailedGrain> Failed { get; } = [];

    /// <summary>Grains processed.</summary>
    public int Done => Taken + Empty + Failed.Count;

    /// <summary>Imports them, in all sites at once.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(sites.Select(async site =>
    {
        while (Interlocked.Increment(ref _next) is var next && next < portions.Count)
            await ImportAsync(site, portions[next], stop).ConfigureAwait(false);
    }));

    private async Task ImportAsync(AdminClient site, string[] keys, CancellationToken stop)
    {
        try
        {
            var result = await site.SendJsonAsync(
                HttpMethod.Post, $"import/{Uri.EscapeDataString(grain)}", JsonSerializer.Serialize(keys), stop).ConfigureAwait(false);
            Interlocked.Add(ref _taken, result.GetProperty("taken").GetInt32());
            Interlocked.Add(ref _empty, result.GetProperty("empty").GetInt32());
            if (result.TryGetProperty("emptyKeys", out var empty))
                foreach (var key in empty.EnumerateArray()) EmptyKeys.Enqueue(key.GetString()!);
            foreach (var failed in result.GetProperty("failed").EnumerateArray())
                Failed.Enqueue(new(failed.GetProperty("key").GetString()!, failed.GetProperty("reason").GetString()!));
        }
        catch (AdminException error) when (error.Slug != ErrorSlugs.InvalidRequest)
        {
            // If a silo dies, only its response is lost.
            foreach (var key in keys) Failed.Enqueue(new(key, error.Message));
        }
    }
}

/// <summary>A grain that failed to import its state.</summary>
/// <param name="Key">Its key.</param>
/// <param name="Reason">Why.</param>
internal sealed record FailedGrain(string Key, string Reason);
