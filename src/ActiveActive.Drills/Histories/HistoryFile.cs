using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Drills.Histories;

/// <summary>A history as a file: one JSON object per line, so a crash leaves all but the last line readable.</summary>
public static class HistoryFile
{
    /// <summary>Writes a history, replacing the file.</summary>
    public static Task WriteAsync(string path, IEnumerable<RecordedOperation> operations, CancellationToken cancellationToken) =>
        WriteAsync(path, operations, HistoryJson.Default.RecordedOperation, cancellationToken);

    /// <summary>Writes a history of replicated state, replacing the file.</summary>
    public static Task WriteAsync(string path, IEnumerable<ReplicatedOperation> operations, CancellationToken cancellationToken) =>
        WriteAsync(path, operations, HistoryJson.Default.ReplicatedOperation, cancellationToken);

    /// <summary>Reads a history.</summary>
    /// <exception cref="JsonException">A line is not an operation; the message says which.</exception>
    public static Task<IReadOnlyList<RecordedOperation>> ReadAsync(string path, CancellationToken cancellationToken) =>
        ReadAsync(path, HistoryJson.Default.RecordedOperation, cancellationToken);

    /// <summary>Reads a history of replicated state.</summary>
    /// <inheritdoc cref="ReadAsync(string, CancellationToken)"/>
    public static Task<IReadOnlyList<ReplicatedOperation>> ReadReplicatedAsync(string path, CancellationToken cancellationToken) =>
        ReadAsync(path, HistoryJson.Default.ReplicatedOperation, cancellationToken);

    internal static async Task WriteAsync<T>(
        string path, IEnumerable<T> operations, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        await using var file = new StreamWriter(path);
        foreach (var operation in operations)
            await file.WriteLineAsync(JsonSerializer.Serialize(operation, type).AsMemory(), cancellationToken);
    }

    internal static async Task<IReadOnlyList<T>> ReadAsync<T>(string path, JsonTypeInfo<T> type, CancellationToken cancellationToken)
    {
        var operations = new List<T>();
        await foreach (var line in File.ReadLinesAsync(path, cancellationToken))
            operations.Add(JsonSerializer.Deserialize(line, type)
                ?? throw new JsonException($"{path}, line {operations.Count + 1} holds no operation."));
        return operations;
    }
}

/// <summary>Source-generated JSON of history files.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(RecordedOperation))]
[JsonSerializable(typeof(ReplicatedOperation))]
[JsonSerializable(typeof(RecordedTransaction))]
[JsonSerializable(typeof(RecordedLedger))]
internal sealed partial class HistoryJson : JsonSerializerContext;
