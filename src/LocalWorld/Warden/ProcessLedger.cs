using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.LocalWorld.Processes;
using Microsoft.Extensions.Logging;

namespace ActiveActive.LocalWorld.Warden;

/// <summary>
/// The current run's processes, on disk: a launcher that takes over a dead launcher's folder kills them before starting its own. Normally
/// the warden has done that; this covers the warden being killed too.
/// </summary>
/// <remarks>
/// Every write stores the whole ledger. A failed one is logged, and the next one makes up for it. Thread-safe.
/// </remarks>
internal sealed partial class ProcessLedger
{
    private readonly Lock _gate = new();
    private readonly HashSet<ProcessIdentity> _known = [];
    private readonly string _path;
    private readonly string _runId;
    private readonly ILogger _logger;

    /// <summary>Starts an empty ledger for a run, replacing the previous one.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    public ProcessLedger(string path, string runId, ILogger logger)
    {
        (_path, _runId, _logger) = (path, runId, logger);
        Save();
    }

    /// <summary>Adds a process.</summary>
    public void Add(ProcessIdentity process)
    {
        lock (_gate)
        {
            _known.Add(process);
            TrySave();
        }
    }

    /// <summary>Removes a process that has ended.</summary>
    public void Remove(ProcessIdentity process)
    {
        lock (_gate)
        {
            _known.Remove(process);
            TrySave();
        }
    }

    /// <summary>Kills the running processes listed in the ledger at <paramref name="path"/>.</summary>
    /// <returns>How many were killed, and how many survived.</returns>
    public static async Task<(int Killed, int Left)> ReapAsync(string path, TimeSpan within, TimeProvider time)
    {
        if (!File.Exists(path)) return (0, 0);
        LedgerDocument? ledger;
        try
        {
            ledger = JsonSerializer.Deserialize(await File.ReadAllTextAsync(path), LedgerJson.Default.LedgerDocument);
        }
        catch (JsonException)
        {
            return (0, 0);
        }

        return ledger is null ? (0, 0) : await OrphanReaper.ReapAsync(ledger.Processes, ledger.RunId, within, time);
    }

    private void TrySave()
    {
        try
        {
            Save();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            LogNotWritten(error, _path, _known.Count);
        }
    }

    private void Save()
    {
        var draft = _path + ".new";
        File.WriteAllText(draft, JsonSerializer.Serialize(new LedgerDocument(_runId, [.. _known]), LedgerJson.Default.LedgerDocument));
        File.Move(draft, _path, overwrite: true);
    }

    [LoggerMessage(1, LogLevel.Warning,
        "the ledger {Path} of {Count} processes could not be written; retrying on the next change")]
    private partial void LogNotWritten(Exception error, string path, int count);
}

/// <summary>The ledger as written.</summary>
/// <param name="RunId">Value of <see cref="RunMarker"/>.</param>
/// <param name="Processes">The processes.</param>
internal sealed record LedgerDocument(string RunId, IReadOnlyList<ProcessIdentity> Processes);

/// <summary>Serializer contract of <see cref="LedgerDocument"/>.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(LedgerDocument))]
internal sealed partial class LedgerJson : JsonSerializerContext;
