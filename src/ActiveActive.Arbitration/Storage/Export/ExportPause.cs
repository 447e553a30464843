using System.Text;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>Whether the application is paused for <c>operator export</c> (O11), as this silo last heard. Thread-safe.</summary>
/// <remarks>The record is among those of ownership, so a silo that starts during the pause knows of it before it holds a group.</remarks>
internal sealed partial class ExportPause(ILogger logger)
{
    private const int Attempts = 5;

    private volatile PauseRecord _presumed = new(ExportStage.Never, 0);
    private volatile PauseRecord? _listed;

    /// <summary>The arbiter has listed another record than was known.</summary>
    public event Action? Changed;

    /// <summary>What a silo presumes that can ask nobody.</summary>
    public static PauseRecord Unknown { get; } = new(ExportStage.Closed, -1);

    public PauseRecord Known => _listed ?? _presumed;

    /// <summary>Whether the application's providers may have rows that are copies of our own data.</summary>
    public bool HasBegun => Known.Stage != ExportStage.Never;

    public bool IsOn => Known.Stage >= ExportStage.Draining;

    /// <exception cref="ArbiterUnreachableException">It does not answer.</exception>
    public static async Task<PauseRecord> ReadAsync(IArbiter arbiter, CancellationToken cancellationToken) =>
        RecordIn(await arbiter.RequireEntryAsync(OwnershipKeys.Export, cancellationToken).ConfigureAwait(false));

    /// <summary>Records a stage. Asking for the present one changes nothing.</summary>
    /// <exception cref="ActiveActiveException">The arbiter did not confirm it; safe to repeat.</exception>
    public static async Task<PauseRecord> SetAsync(IArbiter arbiter, ExportStage stage, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var entry = await arbiter.RequireEntryAsync(OwnershipKeys.Export, cancellationToken).ConfigureAwait(false);
            if (RecordIn(entry) is var known && (known.Stage == stage || (stage == ExportStage.Over && !entry.Exists))) return known;
            var change = ArbiterTransaction.Empty.Put(entry.Key, entry.Revision, Encode(stage));
            await arbiter.CommitAsync(change, cancellationToken).ConfigureAwait(false);
        }

        throw new OutcomeUnknownException($"the arbiter did not record {OwnershipKeys.Export}. It is safe to retry.");
    }

    /// <summary>Says what holds until the first listing. Grains without strong state do not wait for that.</summary>
    public void Presume(PauseRecord record) => _presumed = record;

    public void OnListed(IEnumerable<ArbiterEntry> listing)
    {
        var (before, wasOn) = (Known, _listed?.Stage >= ExportStage.Draining);
        _listed = RecordIn(listing.FirstOrDefault(static entry => entry.Key == OwnershipKeys.Export));
        if (IsOn && !wasOn) LogPaused(logger);
        else if (wasOn && !IsOn) LogResumed(logger);
        if (Known != before) Changed?.Invoke();
    }

    /// <exception cref="SiteUnavailableException">What is written now might not be exported.</exception>
    public void RequireOpen()
    {
        if (Known is { Stage: ExportStage.Closed } known)
            throw new SiteUnavailableException(known == Unknown
                ? "this silo has reached neither its store nor the arbiter since it started. Nothing was changed."
                : "the application is paused for 'activeactive export'. Nothing was changed. "
                    + "'activeactive export --cancel' lets it run again.");
    }

    public static byte[] Encode(ExportStage stage) => Encoding.UTF8.GetBytes($"\"{stage}\"");

    /// <summary>What cannot be read keeps the application closed.</summary>
    public static ExportStage Decode(ReadOnlySpan<byte> bytes) => Encoding.UTF8.GetString(bytes).Trim('"') switch
    {
        nameof(ExportStage.Over) => ExportStage.Over,
        nameof(ExportStage.Draining) => ExportStage.Draining,
        _ => ExportStage.Closed,
    };

    private static PauseRecord RecordIn(ArbiterEntry? entry) =>
        entry is { Exists: true } ? new(Decode(entry.Value.Span), entry.Revision.Value) : new(ExportStage.Never, 0);

    [LoggerMessage(90, LogLevel.Warning, "the application is paused for an export, until 'activeactive export --cancel'")]
    private static partial void LogPaused(ILogger logger);

    [LoggerMessage(91, LogLevel.Information, "the export was cancelled, and the application runs again")]
    private static partial void LogResumed(ILogger logger);
}

/// <summary>The arbiter's record of an export.</summary>
/// <param name="Stage">Its stage.</param>
/// <param name="Revision">Changes with the stage, so that a pause can be told from the next.</param>
[GenerateSerializer, Immutable, Alias("aa.PauseRecord")]
internal sealed record PauseRecord([property: Id(0)] ExportStage Stage, [property: Id(1)] long Revision);

/// <summary>How far the application has made way for an export. Stored: keep the names and their order.</summary>
[GenerateSerializer, Alias("aa.ExportStage")]
internal enum ExportStage
{
    Never,

    /// <summary>It runs again.</summary>
    Over,

    /// <summary>No strong reminder fires. Grains still activate, since those that are deactivating may call them.</summary>
    Draining,

    /// <summary>None of its grains activates, and no other code writes its shared data.</summary>
    Closed,
}
