using ActiveActive.Arbitration;

namespace ActiveActive.Operator.Export;

/// <summary>
/// Decides when an application may be closed for an export. A grain that deactivates may call others to save what it has acknowledged, so
/// that is only once none has been active for two looks in a row. Pure; not thread-safe.
/// </summary>
/// <param name="isForced">Whether to close an application that does not come to rest.</param>
/// <param name="isClosed">Whether an earlier run has closed it.</param>
internal sealed class Drain(bool isForced, bool isClosed)
{
    /// <summary>For so long the number of active grains may reach no new low. Calls time out before that.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private long _least = long.MaxValue;
    private TimeSpan _progressAt;
    private long? _begun;

    /// <summary>The stage in which to take the next look.</summary>
    public ExportStage Stage { get; private set; } = isClosed ? ExportStage.Closed : ExportStage.Draining;

    /// <summary>Whether it was closed while grains were being called.</summary>
    public bool WasForced { get; private set; }

    /// <param name="active">Grains that are active in any site.</param>
    /// <param name="begun">Changes with each activation.</param>
    /// <param name="isSettled">Whether every silo knows the stage, and nothing else may change the data.</param>
    /// <param name="now">The time since the first look.</param>
    /// <returns>True once it is closed and at rest, false if it will not be, and null to look again.</returns>
    public bool? Look(long active, long begun, bool isSettled, TimeSpan now)
    {
        var (hasActivated, isQuiet) = (_begun is { } before && before != begun, active == 0 && isSettled && _begun == begun);
        _begun = begun;
        if (active < _least) (_least, _progressAt) = (active, now);
        if (isQuiet && Stage == ExportStage.Closed) return true;
        if (isQuiet) Stage = ExportStage.Closed;
        // It slipped in before the closing, and its last calls must not be refused.
        else if (hasActivated && !WasForced) Stage = ExportStage.Draining;
        if (now - _progressAt < Patience || isQuiet) return null;
        if (!isForced || WasForced) return false;
        (Stage, WasForced, _progressAt) = (ExportStage.Closed, true, now);
        return null;
    }
}
