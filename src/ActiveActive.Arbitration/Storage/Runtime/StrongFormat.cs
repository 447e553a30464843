using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// Which format this silo writes strong state in, and how large a state may therefore be. Format 2 begins once every silo of every site
/// agrees, and never ends. Thread-safe.
/// </summary>
internal sealed partial class StrongFormat(IOwnership engine, IArbiter arbiter, ILogger logger)
{
    /// <summary>The most that releases with format 1 can be set to.</summary>
    private const int MostInFormatOne = 256 << 10;

    private const int UsualInFormatOne = 64 << 10;
    private const int ResultsInFormatOne = 100_000;

    /// <summary>For so long after its start, a silo expects to see the others any moment.</summary>
    private static readonly TimeSpan Starting = TimeSpan.FromSeconds(15);

    private volatile bool _isTwo;
    private volatile bool _hasTwoBegun;
    private volatile bool _missesSite = true;
    private volatile bool _hasEarlierRelease;

    /// <summary>1 while <see cref="NoteAsync"/> runs, and once it has found nothing left to do.</summary>
    private int _isNoting;

    private long _timesSeenOne;
    private long _lastSeenOne;

    /// <summary>Whether this silo agrees to format 2.</summary>
    public bool IsAllowed => engine.Options.Format >= 2 && engine.Stores.OwnCells is not null;

    public bool IsTwo => _isTwo;

    /// <summary>Whether the format no longer depends on a site that this silo has not seen yet.</summary>
    public bool IsKnown => !IsAllowed || IsTwo || !_missesSite;

    /// <summary>Like <see cref="IsTwo"/>, but also true in a silo that came later and does not agree to it.</summary>
    public bool HasTwoBegun => _hasTwoBegun;

    /// <summary>Whether a silo of 0.2.0 or earlier ran at the arbiter's last answer.</summary>
    public bool HasEarlierRelease => _hasEarlierRelease;

    /// <summary>How many of the arbiter's answers have shown that format 2 has not begun.</summary>
    public long TimesSeenOne => Volatile.Read(ref _timesSeenOne);

    /// <summary>When the last of them came; null if none has.</summary>
    public DateTimeOffset? LastSeenOne => TimesSeenOne > 0 ? new(Volatile.Read(ref _lastSeenOne), TimeSpan.Zero) : null;

    /// <summary>
    /// The site link's largest payload. One call may carry three states: a prepared one is two, and comes with its patches.
    /// </summary>
    public int LinkBytes { private get; set; } = int.MaxValue;

    public int MaxStateBytes => Limit.Bytes;

    /// <summary>Names what <see cref="MaxStateBytes"/> comes from.</summary>
    public string StateLimit => Limit.Setting;

    /// <summary>How many results a cell may keep in itself; null if they are records, which have no limit.</summary>
    public int? MaxResultsInCell => engine.Options.MaxResultsPerState is > 0 and var most ? most : IsTwo ? null : ResultsInFormatOne;

    private (int Bytes, string Setting) Limit => engine.Options.MaxStateBytes switch
    {
        > MostInFormatOne when !IsTwo =>
            (UsualInFormatOne, "Strong:MaxStateBytes applies once every silo of every site has Strong:Format=2"),
        var set when Math.Max(MostInFormatOne, (LinkBytes - (1 << 20)) / 3) is var fits && fits < set =>
            (fits, "Strong:MaxStateBytes needs a SiteLink:MaxPayloadBytes of three times its size, plus 1 MiB"),
        var set => (set, "Strong:MaxStateBytes"),
    };

    /// <summary>What a limit on states counts as in format 1.</summary>
    public static int InFormatOne(int maxStateBytes) => maxStateBytes > MostInFormatOne ? UsualInFormatOne : maxStateBytes;

    /// <summary>Looks for the other silos first, so that a new installation's first states do not meet the limits of format 1.</summary>
    public Task WhenKnownAsync() =>
        !IsKnown && engine.Now.SinceStart < Starting ? engine.Locator.RefreshAsync() : Task.CompletedTask;

    public void OnListed(bool isAnswered)
    {
        var (isNoted, agree, hasEarlierRelease) = engine.Read(silo => (
            silo.Machine.IsFormatTwoNoted,
            IsTwo ? true : silo.Machine.AllTakeFormatTwo(silo.Now),

            // Later releases name the sites of their heartbeats in every session.
            silo.Machine.OtherSilos(silo.Now).Any(other => other.Record.HeartbeatSites is null)));
        if (isAnswered) _hasEarlierRelease = hasEarlierRelease;
        if (!isNoted && (agree != true || !IsAllowed))
        {
            _missesSite = agree is null;
            if (!isAnswered) return;
            Volatile.Write(ref _lastSeenOne, engine.Clock.GetUtcNow().UtcTicks);
            Interlocked.Increment(ref _timesSeenOne);
            return;
        }

        _hasTwoBegun = true;
        if (!IsAllowed) return;
        if (!IsTwo) LogFormatTwo(logger);
        _isTwo = true;
        if (Interlocked.Exchange(ref _isNoting, 1) == 0) _ = NoteAsync();
    }

    /// <summary>
    /// Records the format, and shuts older silos out. They would be refused by the stores, but would keep taking groups that they cannot
    /// serve. Whatever comes of it, it looks again after the next listing.
    /// </summary>
    private async Task NoteAsync()
    {
        using var deadline = new CancellationTokenSource(engine.Options.Timings.ArbiterTimeout, engine.Clock);
        try
        {
            string[] keys = [OwnershipKeys.FormatTwo, .. engine.Options.Sites.Select(OwnershipKeys.Store)];
            var read = await arbiter.ReadAsync(keys, deadline.Token).ConfigureAwait(false);
            if (read.IsAvailable && read.Entries.Aggregate(ArbiterTransaction.Empty, Note) is var note)
            {
                if (note.Writes.Count == 0) return;
                await arbiter.CommitAsync(note, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // As if the arbiter were unavailable.
        }

        Volatile.Write(ref _isNoting, 0);
    }

    private static ArbiterTransaction Note(ArbiterTransaction note, ArbiterEntry entry) =>
        entry.Key == OwnershipKeys.FormatTwo ? entry.Exists ? note : note.Put(entry.Key, ArbiterRevision.Absent, "{}"u8.ToArray())
        : entry.Exists && OwnershipRecords.DecodeStore(entry.Value.Span) is { IsFormatTwo: false } store
            ? note.Put(entry.Key, entry.Revision, OwnershipRecords.Encode(store with { IsFormatTwo = true }))
        : note;

    [LoggerMessage(EventId = 34, Level = LogLevel.Information, Message = "strong state is written in format 2: every silo reads it")]
    private static partial void LogFormatTwo(ILogger logger);
}
