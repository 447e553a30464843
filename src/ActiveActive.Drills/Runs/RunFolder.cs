using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Runs;

/// <summary>A run as a folder: <c>run.json</c>, and JSON lines for everything that is long.</summary>
public static class RunFolder
{
    private const string Header = "run.json";
    private const string Strong = "strong.jsonl";
    private const string Replicated = "replicated.jsonl";
    private const string States = "states.jsonl";
    private const string Faults = "faults.jsonl";
    private const string Answers = "answers.jsonl";
    private const string Transactions = "transactions.jsonl";
    private const string Ledgers = "ledgers.jsonl";
    private const string Publishers = "publishers.jsonl";
    private const string Application = "application";

    /// <summary>Writes a run, replacing any earlier one in the folder. The header is written last, so it marks a complete folder.</summary>
    public static async Task WriteAsync(string folder, RecordedRun run, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(run);
        Directory.CreateDirectory(folder);
        File.Delete(Path.Combine(folder, Header));
        if (Directory.Exists(Path.Combine(folder, Application))) Directory.Delete(Path.Combine(folder, Application), recursive: true);
        if (run.Application is { } application)
            await WriteAsync(Path.Combine(folder, Application), application, cancellationToken).ConfigureAwait(false);
        await HistoryFile.WriteAsync(Path.Combine(folder, Strong), run.Strong, cancellationToken).ConfigureAwait(false);
        await HistoryFile.WriteAsync(Path.Combine(folder, Replicated), run.Replicated, cancellationToken).ConfigureAwait(false);
        await HistoryFile.WriteAsync(
            Path.Combine(folder, States), run.States.SelectMany(HeldObject.Of), RunJson.Default.HeldObject, cancellationToken)
            .ConfigureAwait(false);
        await HistoryFile.WriteAsync(Path.Combine(folder, Faults), run.Faults, RunJson.Default.RecordedFault, cancellationToken)
            .ConfigureAwait(false);
        await HistoryFile.WriteAsync(Path.Combine(folder, Answers), run.Answers, RunJson.Default.SiteAnswer, cancellationToken)
            .ConfigureAwait(false);
        await HistoryFile.WriteAsync(
            Path.Combine(folder, Transactions), run.Transactions, HistoryJson.Default.RecordedTransaction, cancellationToken)
            .ConfigureAwait(false);
        await HistoryFile.WriteAsync(Path.Combine(folder, Ledgers), run.Ledgers, HistoryJson.Default.RecordedLedger, cancellationToken)
            .ConfigureAwait(false);
        await HistoryFile.WriteAsync(Path.Combine(folder, Publishers), run.Publishers, RunJson.Default.RecordedPublisher, cancellationToken)
            .ConfigureAwait(false);
        await File.WriteAllTextAsync(
            Path.Combine(folder, Header), JsonSerializer.Serialize(run.Header, RunJson.Default.RunHeader), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Reads a run.</summary>
    /// <exception cref="IOException">A file is missing.</exception>
    /// <exception cref="JsonException">A file has unexpected content.</exception>
    public static async Task<RecordedRun> ReadAsync(string folder, CancellationToken cancellationToken)
    {
        var header = JsonSerializer.Deserialize(
            await File.ReadAllTextAsync(Path.Combine(folder, Header), cancellationToken).ConfigureAwait(false), RunJson.Default.RunHeader)
            ?? throw new JsonException($"{Header} is empty.");
        var held = await HistoryFile.ReadAsync(Path.Combine(folder, States), RunJson.Default.HeldObject, cancellationToken)
            .ConfigureAwait(false);
        return new RecordedRun(
            header,
            await HistoryFile.ReadAsync(Path.Combine(folder, Strong), cancellationToken).ConfigureAwait(false),
            await HistoryFile.ReadReplicatedAsync(Path.Combine(folder, Replicated), cancellationToken).ConfigureAwait(false),
            [.. header.Sites.Select(site => HeldObject.ToState(site, held))],
            await HistoryFile.ReadAsync(Path.Combine(folder, Faults), RunJson.Default.RecordedFault, cancellationToken)
            .ConfigureAwait(false))
        {
            Answers = await IfKeptAsync(Answers, RunJson.Default.SiteAnswer).ConfigureAwait(false),
            Transactions = await IfKeptAsync(Transactions, HistoryJson.Default.RecordedTransaction).ConfigureAwait(false),
            Ledgers = await IfKeptAsync(Ledgers, HistoryJson.Default.RecordedLedger).ConfigureAwait(false),
            Publishers = await IfKeptAsync(Publishers, RunJson.Default.RecordedPublisher).ConfigureAwait(false),
            Application = File.Exists(Path.Combine(folder, Application, Header))
                ? await ReadAsync(Path.Combine(folder, Application), cancellationToken).ConfigureAwait(false) : null,
        };

        // Older records have no such file.
        async Task<IReadOnlyList<T>> IfKeptAsync<T>(string name, JsonTypeInfo<T> type) => File.Exists(Path.Combine(folder, name))
            ? await HistoryFile.ReadAsync(Path.Combine(folder, name), type, cancellationToken).ConfigureAwait(false) : [];
    }
}

/// <summary>One object at one site: a line of the states file.</summary>
/// <param name="Site">The site.</param>
/// <param name="Key">The object.</param>
/// <param name="Items">Elements of a set; null for anything else.</param>
/// <param name="Number">Value of a counter; null for anything else.</param>
/// <param name="Stored">Text form of the stored bytes; null for values read as a caller.</param>
internal sealed record HeldObject(string Site, string Key, IReadOnlyList<string>? Items, long? Number, string? Stored)
{
    public static IEnumerable<HeldObject> Of(SiteState state) =>
    [
        .. state.Sets.Select(s => new HeldObject(state.Site, s.Key, [.. s.Value.Order(StringComparer.Ordinal)], null, null)),
        .. state.Counters.Select(c => new HeldObject(state.Site, c.Key, null, c.Value, null)),
        .. state.Stored.Select(s => new HeldObject(state.Site, s.Key, null, null, s.Value)),
    ];

    public static SiteState ToState(string site, IEnumerable<HeldObject> objects)
    {
        var own = objects.Where(o => o.Site == site).ToArray();
        return new SiteState(
            site,
            own.Where(o => o.Items is not null).ToDictionary(
                o => o.Key, o => (IReadOnlySet<string>)o.Items!.ToHashSet(StringComparer.Ordinal), StringComparer.Ordinal),
            own.Where(o => o.Number is not null).ToDictionary(o => o.Key, o => o.Number!.Value, StringComparer.Ordinal),
            own.Where(o => o.Stored is not null).ToDictionary(o => o.Key, o => o.Stored!, StringComparer.Ordinal));
    }
}

/// <summary>Source-generated JSON of a run's folder.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(RunHeader))]
[JsonSerializable(typeof(RecordedFault))]
[JsonSerializable(typeof(HeldObject))]
[JsonSerializable(typeof(SiteAnswer))]
[JsonSerializable(typeof(RecordedPublisher))]
internal sealed partial class RunJson : JsonSerializerContext;
