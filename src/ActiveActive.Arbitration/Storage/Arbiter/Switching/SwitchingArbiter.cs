using System.Runtime.CompilerServices;
using System.Text.Json;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>
/// The arbiter that decides, of the city's and the far site's (S23). Each generation of the <see cref="Authority"/> has a range of
/// revisions of its own. So to its users a change of arbiter looks like a change of every key, and no earlier transaction can apply.
/// </summary>
/// <param name="arbiters">The two. They stay the caller's.</param>
/// <param name="farSite">The far site.</param>
/// <param name="timings">Of leases.</param>
/// <param name="startsAlone">See <see cref="FarSiteOptions.StartsAlone"/>.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class SwitchingArbiter(
    ArbiterPair arbiters, SiteId farSite, LeaseTimings timings, bool startsAlone, TimeProvider time, ILogger logger) : IArbiter
{
    /// <summary>At a thousand changes a second, an arbiter reaches it after 34 years.</summary>
    private const long RevisionsPerGeneration = 1L << 40;

    private const string Unknown = "this silo has started while the far site's arbiter does not answer, so it cannot know whether the far "
        + "site was promoted. Bring that arbiter back; or, if it was not, set FarSite:StartsAlone=true for this start";

    private const string Replaced = "the far site's arbiter has not confirmed that it still decides; try again";

    private readonly Lock _gate = new();
    private Task _looking = Task.CompletedTask;
    private long? _lookedAt;
    private volatile Authority? _known;

    /// <summary>When the last look began that the far arbiter has answered.</summary>
    private long? _confirmedAt;
    private SiteChanges? _lastListing;
    private long _marked;
    private bool _hasWarned;

    /// <summary>What it goes by; null while it cannot know.</summary>
    public Authority? Known => _known;

    /// <summary>
    /// Whether the arbiter that issued a revision was not replaced half a lease ago. A promotion then outlasts a lease that begins now.
    /// </summary>
    public bool StillDecides(ArbiterRevision issued)
    {
        lock (_gate)
            return _confirmedAt is { } at && time.GetElapsedTime(at) < timings.ChallengerSpan / 2
                && _known?.Generation == issued.Value / RevisionsPerGeneration;
    }

    public Task<ArbiterRead> ReadAsync(IReadOnlyList<string> keys, CancellationToken cancellationToken) =>
        ReadAsync(arbiter => arbiter.ReadAsync(keys, cancellationToken), cancellationToken);

    public Task<ArbiterRead> ListAsync(string prefix, CancellationToken cancellationToken) =>
        ReadAsync(arbiter => arbiter.ListAsync(prefix, cancellationToken), cancellationToken);

    public async Task<ArbiterCommit> CommitAsync(ArbiterTransaction transaction, CancellationToken cancellationToken)
    {
        var known = await ChooseAsync(cancellationToken).ConfigureAwait(false);
        if (ArbiterOf(known) is not { } arbiter) return ArbiterCommit.Unavailable(WhyNone(known));
        var first = known!.Generation * RevisionsPerGeneration;
        var commit = await arbiter.CommitAsync(transaction.Writes.Aggregate(ArbiterTransaction.Empty, Add), cancellationToken)
            .ConfigureAwait(false);
        if (commit.Status == ArbiterCommitStatus.Committed && await MayBeReplacedAsync(known, cancellationToken).ConfigureAwait(false))
            return ArbiterCommit.Unknown(Replaced);
        return commit with { Revision = Raise(commit.Revision, first), Current = Raise(commit.Current, first) };

        ArbiterTransaction Add(ArbiterTransaction to, ArbiterWrite write)
        {
            // No key ever has the last revision of a range, so one of another generation conflicts.
            var own = write.Expected.Value - first;
            var expected = write.Expected.IsAbsent ? default
                : new ArbiterRevision(own is > 0 and < RevisionsPerGeneration ? own : RevisionsPerGeneration);
            return write.Kind switch
            {
                ArbiterWriteKind.Put => to.Put(write.Key, expected, write.Value),
                ArbiterWriteKind.Delete => to.Delete(write.Key, expected),
                _ => to.Expect(write.Key, expected),
            };
        }
    }

    public async IAsyncEnumerable<ArbiterHint> ObserveAsync(string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var known = await ChooseAsync(cancellationToken).ConfigureAwait(false);
            using var replaced = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var change = ChangeAsync(known?.Generation, replaced.Token);
            if (ArbiterOf(known) is not { } arbiter)
            {
                await change.ConfigureAwait(false);
                continue;
            }

            await using var hints = arbiter.ObserveAsync(prefix, replaced.Token).GetAsyncEnumerator(replaced.Token);
            var next = Task.FromResult(true);
            try
            {
                while (await Task.WhenAny(next = hints.MoveNextAsync().AsTask(), change).ConfigureAwait(false) == next
                    && await next.ConfigureAwait(false))
                    yield return new(Raise(hints.Current.Revision, known!.Generation * RevisionsPerGeneration));
            }
            finally
            {
                await replaced.CancelAsync().ConfigureAwait(false);
                await Task.WhenAll(next, change).ContinueWith(_ => { }, TaskScheduler.Default).ConfigureAwait(false);
            }

            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private static ArbiterRevision Raise(ArbiterRevision revision, long first) =>
        revision.IsAbsent ? revision : new(revision.Value + first);

    private static ArbiterEntry[] Raise(IEnumerable<ArbiterEntry> entries, long first) =>
        [.. entries.Select(entry => entry with { Revision = Raise(entry.Revision, first) })];

    private static string WhyNone(Authority? known) => known?.State switch
    {
        null => Unknown,
        AuthorityState.Promoting => "the far site is being promoted; if 'activeactive far promote' was interrupted, run it again",
        _ => "the city is getting strong state back; if 'activeactive far return' was interrupted, run it again",
    };

    private IArbiter? ArbiterOf(Authority? known) =>
        known?.State switch { AuthorityState.City => arbiters.City, AuthorityState.Far => arbiters.Far, _ => null };

    private async Task<ArbiterRead> ReadAsync(Func<IArbiter, Task<ArbiterRead>> ask, CancellationToken cancellationToken)
    {
        var known = await ChooseAsync(cancellationToken).ConfigureAwait(false);
        if (ArbiterOf(known) is not { } arbiter) return ArbiterRead.Unavailable(WhyNone(known));
        var (read, first) = (await ask(arbiter).ConfigureAwait(false), known!.Generation * RevisionsPerGeneration);
        if (read.IsAvailable && await MayBeReplacedAsync(known, cancellationToken).ConfigureAwait(false))
            return ArbiterRead.Unavailable(Replaced);
        return first == 0 || !read.IsAvailable ? read : ArbiterRead.Found(new(read.Revision.Value + first), Raise(read.Entries, first));
    }

    /// <summary>
    /// Whether a return may have begun before the far arbiter's last answer, and after the last look. The city's arbiter may then miss a
    /// change. And the groups may be only a copy of the city's: a silo that took one would serve beside its real holder.
    /// </summary>
    private async ValueTask<bool> MayBeReplacedAsync(Authority known, CancellationToken cancellationToken)
    {
        if (known.State != AuthorityState.Far) return false;
        var read = await arbiters.Far.ReadAsync([OwnershipKeys.Authority], cancellationToken).ConfigureAwait(false);
        return !read.IsAvailable || Authority.In(read.Entries[0]).Generation > known.Generation;
    }

    private async Task ChangeAsync(long? generation, CancellationToken cancellationToken)
    {
        do await Task.Delay(timings.RenewEvery, time, cancellationToken).ConfigureAwait(false);
        while ((await ChooseAsync(cancellationToken).ConfigureAwait(false))?.Generation == generation);
    }

    /// <summary>Looks again in the background. Only a silo that has just started or was frozen waits for that.</summary>
    private async ValueTask<Authority?> ChooseAsync(CancellationToken cancellationToken)
    {
        Task? awaited;
        lock (_gate)
        {
            var age = _lookedAt is { } at ? time.GetElapsedTime(at) : TimeSpan.MaxValue;
            if (_looking.IsCompleted && age >= timings.RenewEvery / 2) _looking = Task.Run(LookAsync, CancellationToken.None);
            awaited = age >= timings.HolderSpan ? _looking : null;
        }

        if (awaited is not null) await awaited.WaitAsync(cancellationToken).ConfigureAwait(false);
        return _known;
    }

    private async Task LookAsync()
    {
        try
        {
            var askedAt = time.GetTimestamp();
            var read = await arbiters.Far.ReadAsync([OwnershipKeys.Authority], CancellationToken.None).ConfigureAwait(false);
            var atFar = read.IsAvailable ? Authority.In(read.Entries[0]) : null;
            var (atCity, cityRuns) = _known is null && atFar is null or { State: AuthorityState.City }
                ? await LookAtCityAsync().ConfigureAwait(false) : default;
            var chosen = Authority.Choose(_known, atFar, atCity, cityRuns || startsAlone);
            if (chosen is { Generation: > 0 } && chosen.Generation != _known?.Generation) LogSwitched(logger, chosen.State, chosen.Reason);
            if (chosen is null && atCity is not null && !Interlocked.Exchange(ref _hasWarned, true)) LogUnknown(logger, Unknown);
            _known = chosen;
            lock (_gate) _confirmedAt = atFar is null ? _confirmedAt : askedAt;
            if (chosen?.Generation > Volatile.Read(ref _marked)) MarkAsync(chosen).Ignore();
        }
        catch (JsonException error)
        {
            LogUnknown(logger, error.Message);
        }
        finally
        {
            lock (_gate) _lookedAt = time.GetTimestamp();
        }
    }

    /// <returns>The city's record, and whether one of its silos has renewed its session since the last look.</returns>
    private async Task<(Authority?, bool)> LookAtCityAsync()
    {
        var read = await arbiters.City.ListAsync(OwnershipKeys.Root, CancellationToken.None).ConfigureAwait(false);
        if (!read.IsAvailable) return default;
        var (before, listing) = (_lastListing, new SiteChanges([.. read.Entries]));
        _lastListing = listing;
        return (listing.Authority, before is not null && listing.Renewed(before.Sessions.Where(s => s.Site != farSite)) is [_, ..]);
    }

    /// <summary>Tells those who ask only the city's arbiter: tools, and silos that cannot reach the far one.</summary>
    private async Task MarkAsync(Authority authority)
    {
        if (await FarRecords.TryCopyToAsync(arbiters.City, authority).ConfigureAwait(false))
            Volatile.Write(ref _marked, authority.Generation);
    }

    [LoggerMessage(EventId = 50, Level = LogLevel.Warning, Message = "authority over strong state: {State} ({Reason})")]
    private static partial void LogSwitched(ILogger logger, AuthorityState state, string reason);

    [LoggerMessage(EventId = 51, Level = LogLevel.Warning, Message = "strong state waits: {Reason}")]
    private static partial void LogUnknown(ILogger logger, string reason);
}

/// <summary>The two arbiters of an installation with a far site.</summary>
/// <param name="City">The one that usually decides.</param>
/// <param name="Far">The far site's own.</param>
internal sealed record ArbiterPair(IArbiter City, IArbiter Far);
