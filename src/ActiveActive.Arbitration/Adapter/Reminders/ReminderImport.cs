using System.Buffers;
using System.Runtime.CompilerServices;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Brings the <see cref="FormerReminders"/> of every site into the groups that this silo holds. A group records which grain types it has
/// from which site, so nothing is imported twice, and a class that is shared later gets its turn then. Thread-safe.
/// </summary>
internal sealed partial class ReminderImport(
    SharedReminders shared, FormerReminders own, IOwnership engine, IServiceProvider services, ILogger<ReminderImport> logger)
{
    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(20);
    private static readonly Backoff RetryBackoff = Backoff.FromMilliseconds(250, 8_000);
    private static readonly TimeSpan WarnEvery = TimeSpan.FromMinutes(1);

    private readonly string[] _types = [.. shared.Types.Where(t => t.Value && shared.Import != SharingImport.None).Select(t => t.Key)];
    private readonly ConditionalWeakTable<GroupReminders, Task<string?>> _attempts = [];
    private readonly Lock _gate = new();
    private long? _warnedAt;

    /// <summary>Fixed at the first hold: an import that has ended would not start again for a site that is added later.</summary>
    private IList<SiteId> Sites => field ??=
        [.. engine.Sites.Needed(engine.Options.Sites.Where(site => site != engine.Site)), engine.Site];

    private TimeProvider Clock => engine.Clock;

    /// <summary>Whether reminders of a grain may yet be imported.</summary>
    public bool IsPending(ReminderIndex index, GrainId grain) => SharedReminders.TypeOf(grain.Type) is var type
        && _types.Contains(type) && Sites.Any(site => !index.HasImported(site, type));

    /// <summary>Imports into a group, until that is done or the hold ends. Never throws.</summary>
    public async Task RunAsync(GroupReminders group)
    {
        var attempt = 1;
        while (!group.Held.OwnershipLost.IsCancellationRequested && Sites.Any(site => Missing(group.Index, site).Length > 0))
        {
            if (shared.HaveLeft == true)
            {
                // A site that has only just started gets some time: its rows may be the newer ones.
                var isEarly = RetryBackoff.After(attempt) < RetryBackoff.Longest;
                if (await AttemptAsync(group, needsAll: isEarly) is not { } problem) return;
                if (isEarly) attempt++;
                else Warn(problem);
            }

            await Task.Delay(RetryBackoff.After(attempt), Clock, group.Held.OwnershipLost)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Imports now, if a grain's reminders are not all there.</summary>
    /// <returns>Why some may still be missing; null if none are.</returns>
    public async Task<string?> CompleteAsync(GroupReminders group, GrainId grain)
    {
        string? problem = null;
        // The first attempt may have begun long before this call.
        for (var attempt = 0; attempt < 2 && IsPending(group.Index, grain); attempt++)
            problem = await AttemptAsync(group, needsAll: false);
        return IsPending(group.Index, grain) && !own.IsVolatile ? problem : null;
    }

    private string[] Missing(ReminderIndex index, SiteId site) => [.. _types.Where(type => !index.HasImported(site, type))];

    /// <summary>One at a time for a group.</summary>
    private Task<string?> AttemptAsync(GroupReminders group, bool needsAll)
    {
        lock (_gate)
        {
            if (_attempts.TryGetValue(group, out var attempt) && !attempt.IsCompleted) return attempt;
            // It is no part of the grain call that happens to start it.
            using (ExecutionContext.SuppressFlow()) _attempts.AddOrUpdate(group, attempt = Task.Run(() => ImportAsync(group, needsAll)));
            return attempt;
        }
    }

    /// <returns>Why it is not complete; null if it is.</returns>
    private async Task<string?> ImportAsync(GroupReminders group, bool needsAll)
    {
        var asksAll = shared.Import == SharingImport.AnySite || own.IsVolatile;
        var readings = await Task.WhenAll(Sites.Where(site => asksAll || site == engine.Site).OrderBy(site => site != engine.Site)
            .Select(site => ReadAsync(group, site)));
        var read = readings.Where(reading => reading.Problem is null).Select(reading => reading.Site).ToArray();
        if (!asksAll && read.Length > 0) read = [.. Sites];
        var problem = readings.Select(reading => reading.Problem).FirstOrDefault(reason => reason is not null);
        if (needsAll && problem is not null) return problem;
        // Tables do not say when a row was written. Of two, the one that starts later is most likely the newer.
        var rows = readings.SelectMany(reading => reading.Rows).OrderByDescending(row => row.Value.First ?? row.Value.DueAt)
            .DistinctBy(row => row.Key).ToArray();
        try
        {
            if (read.Any(site => Missing(group.Index, site).Length > 0))
                await group.ImportAsync(rows, index => index.WithImported(read, _types, isComplete: problem is null));
            if (rows.Length > 0) LogImported(logger, group.Held.Group, rows.Length);
            return problem;
        }
        catch (Exception error)
        {
            return error.Message;
        }
    }

    private async Task<Reading> ReadAsync(GroupReminders group, SiteId site)
    {
        var request = new FormerRemindersRequest { Group = group.Held.Group.Value, Types = Missing(group.Index, site) };
        List<KeyValuePair<string, StrongReminder>> rows = [];
        try
        {
            while (request.Types.Length > 0)
            {
                var page = (await ReadPageAsync(site, request, group.Held.OwnershipLost)).Reminders;
                rows.AddRange(page);
                if (page.Count < FormerRemindersRequest.PageRows) break;
                request = request with { After = page.Keys.Max(StringComparer.Ordinal) };
            }

            return new(site, rows, Problem: null);
        }
        catch (Exception error)
        {
            var isGone = own.IsVolatile && site != engine.Site && engine.Reports.Snapshot().LiveSites?.Contains(site) == false;
            return new(site, [], isGone ? null
                : $"the reminder table of site {site} cannot be read: {error.Message} If it has nothing that is needed, set "
                    + "Sharing:Import to OwnSite or None.");
        }
    }

    private async Task<ReminderTable> ReadPageAsync(SiteId site, FormerRemindersRequest request, CancellationToken lost) =>
        site == engine.Site
            ? await own.ReadAsync(request, lost).WaitAsync(PageTimeout, Clock, lost)
            : FormerRemindersHandler.Codec.Decode<ReminderTable>(await services.GetRequiredService<ISiteLink>().GetPeer(site)
                .CallAsync(FormerRemindersHandler.Name, FormerRemindersHandler.Codec.Encode(request), PageTimeout, lost));

    /// <summary>All groups have the same problem.</summary>
    private void Warn(string problem)
    {
        lock (_gate)
        {
            if (_warnedAt is { } last && Clock.GetElapsedTime(last) < WarnEvery) return;
            _warnedAt = Clock.GetTimestamp();
        }

        LogPending(logger, problem);
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Information, Message = "group {Group} has imported {Count} rows of the reminder table")]
    private static partial void LogImported(ILogger logger, GroupId group, int count);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "some reminders are not imported yet, and do not fire: {Reason}")]
    private static partial void LogPending(ILogger logger, string reason);

    private sealed record Reading(SiteId Site, List<KeyValuePair<string, StrongReminder>> Rows, string? Problem);
}

/// <summary>Asks a site for a page of its <see cref="FormerReminders"/>. The answer is a <see cref="ReminderTable"/>.</summary>
internal sealed record FormerRemindersRequest
{
    /// <summary>A page with fewer is the last.</summary>
    public const int PageRows = 500;

    public int Group { get; init; }

    /// <summary>By <see cref="SharedReminders.TypeOf"/>.</summary>
    public string[] Types { get; init; } = [];

    /// <summary>The last key of the page before, in ordinal order.</summary>
    public string? After { get; init; }
}

/// <summary>Answers a <see cref="FormerRemindersRequest"/>. A site without a reminder service has none.</summary>
internal sealed class FormerRemindersHandler(IServiceProvider services) : ISiteLinkHandler
{
    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.former-reminders";

    public static readonly JsonStrongStateCodec Codec = new();

    /// <exception cref="InvalidRequestException">It is not such a request.</exception>
    public static FormerRemindersRequest Read(ReadOnlyMemory<byte> payload)
    {
        try
        {
            return Codec.Decode<FormerRemindersRequest>(payload) is { Group: >= 0 and < StrongGroups.Max, Types: { } types } request
                && !types.Any(string.IsNullOrEmpty) ? request : throw new FormatException("it lacks its group or a grain type.");
        }
        catch (FormatException error)
        {
            throw new InvalidRequestException("payload", $"the bytes are not a request for reminders: {error.Message}");
        }
    }

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var asked = Read(request.Payload);
        var page = services.GetService<FormerReminders>() is { } former ? await former.ReadAsync(asked, cancellationToken) : new();
        response.Write(Codec.Encode(page));
    }
}
