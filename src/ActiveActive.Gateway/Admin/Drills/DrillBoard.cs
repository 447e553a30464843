using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActiveActive.Drills.Reports;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>
/// Drill state that the gateways share at the arbiter, so that only one drill runs at a time and its changes are known if its gateway dies.
/// Safe for concurrent use.
/// </summary>
internal sealed class DrillBoard(IMultiClusterClient clusters, TimeProvider time)
{
    private const int MostReports = 50;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    /// <summary>As long as a fault may last.</summary>
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly AgreedContent _state = new(clusters, "drill", time);
    private readonly AgreedContent _reports = new(clusters, "drill-reports", time);

    private volatile Sighting? _seen;

    /// <summary>The drill that was running at the arbiter's last response; null if none was, or that is too stale.</summary>
    /// <remarks>No request: a drill may be why the arbiter is silent. Every gateway reads the state every few seconds.</remarks>
    public DrillRun? Running =>
        _seen is { Run.Phase: not DrillPhase.Over } seen && time.GetElapsedTime(seen.At) < Remembered ? seen.Run : null;

    /// <summary>The state, and its revision.</summary>
    /// <exception cref="ArbiterUnreachableException">It cannot be read.</exception>
    public async Task<(long Revision, DrillState State)> ReadAsync(CancellationToken stop) =>
        await _state.ReadAsync(stop) is { } found
        ? (found.Revision, Seen(Parse(found.Content, DrillJson.Default.DrillState) ?? new DrillState()))
        : throw new ArbiterUnreachableException($"drills are coordinated by the arbiter, which is unreachable: {_state.Trouble}.");

    /// <summary>Changes the state. The result is recorded.</summary>
    /// <param name="change">Maps the current state to the new one; may throw, and may be called again.</param>
    /// <param name="stop">Cancels it.</param>
    /// <exception cref="ArbiterUnreachableException">No answer came for a while; it may have been changed.</exception>
    public async Task<DrillState> ChangeAsync(Func<DrillState, DrillState> change, CancellationToken stop)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(Pause, time, stop))
        {
            try
            {
                var (revision, state) = await ReadAsync(stop);
                var wanted = change(state);
                if (await _state.ReplaceAsync(
                    revision, JsonSerializer.SerializeToUtf8Bytes(wanted, DrillJson.Default.DrillState), stop) > 0)
                    return Seen(wanted);
            }
            catch (ArbiterUnreachableException) when (time.GetElapsedTime(began) < Patience)
            {
                // Its members elect a new leader within seconds.
            }

            if (time.GetElapsedTime(began) > 2 * Patience)
                throw new ArbiterUnreachableException("the drill's record keeps changing; try again.");
        }
    }

    /// <summary>Drill reports, newest first.</summary>
    /// <exception cref="ArbiterUnreachableException">They cannot be read.</exception>
    public async Task<IReadOnlyList<DrillReport>> ReportsAsync(CancellationToken stop) => (await ReadReportsAsync(stop)).Reports;

    /// <summary>Prepends a report and drops the oldest ones.</summary>
    public async Task AddAsync(DrillReport report, CancellationToken stop)
    {
        for (var began = time.GetTimestamp(); time.GetElapsedTime(began) < 2 * Patience; await Task.Delay(Pause, time, stop))
        {
            try
            {
                var (revision, before) = await ReadReportsAsync(stop);
                List<DrillReport> all = [report, .. before.Where(r => r.Id != report.Id).Take(MostReports - 1)];
                byte[] content;
                while ((content = JsonSerializer.SerializeToUtf8Bytes(all, DrillJson.Default.ListDrillReport)).Length
                    > IAgreedDocumentGrain.MaxBytes && all.Count > 1) all.RemoveAt(all.Count - 1);
                if (await _reports.ReplaceAsync(revision, content, stop) > 0) return;
            }
            catch (ArbiterUnreachableException)
            {
                // As above.
            }
        }

        throw new ArbiterUnreachableException($"the report could not be stored: {_reports.Trouble}.");
    }

    private DrillState Seen(DrillState state)
    {
        _seen = new Sighting(state.Run, time.GetTimestamp());
        return state;
    }

    private async Task<(long Revision, IReadOnlyList<DrillReport> Reports)> ReadReportsAsync(CancellationToken stop)
    {
        if (await _reports.ReadAsync(stop) is not { } found)
            throw new ArbiterUnreachableException($"drill reports are stored in the arbiter, which is unreachable: {_reports.Trouble}.");
        return (found.Revision, Parse(found.Content, DrillJson.Default.ListDrillReport) ?? []);
    }

    /// <exception cref="ConflictException">It has content that only a newer gateway knows, which must not be overwritten.</exception>
    private static T? Parse<T>(byte[]? content, JsonTypeInfo<T> type) where T : class
    {
        try
        {
            return content is null ? null : JsonSerializer.Deserialize(content, type);
        }
        catch (JsonException error)
        {
            throw new ConflictException(
                $"the shared drill record has a field that this gateway does not know ({error.Path}): use a newer gateway.");
        }
    }

    private sealed record Sighting(DrillRun? Run, long At);
}
