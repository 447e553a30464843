using System.Collections.Concurrent;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>Finds a state that the holder's own store has lost in another store of the in-sync set (S28). Thread-safe.</summary>
internal sealed partial class OtherCopies(IOwnership engine, ILogger logger)
{
    /// <summary>Each question pays for so many pages of names. So a group without new grains reads none.</summary>
    private const int PagesPerQuestion = 8;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestQuestion = TimeSpan.FromSeconds(3);

    /// <summary>New grains must not each wait for a store that does not answer.</summary>
    private static readonly TimeSpan SilentFor = TimeSpan.FromSeconds(10);

    private readonly Window _questions = new(64, 0, "a read of another site's store");
    private readonly ConcurrentDictionary<SiteId, MonotonicTime> _silentAt = new();
    private readonly ConcurrentDictionary<HeldGroup, bool> _learning = new();

    private int OtherSites => engine.Read(silo => silo.Machine.Members.Count(site => site != engine.Site));

    /// <summary>Whether every other site's store is in the set of a hold, and can be reached.</summary>
    public bool ReachesAll(HeldGroup held) => Reachable(held, asksSilent: true).Length >= OtherSites;

    /// <param name="held">The hold.</param>
    /// <param name="name">The cell.</param>
    /// <param name="asksSilent">Whether to give a store that has lately been silent another, shorter chance.</param>
    /// <returns>
    /// The cell, at least as the own store should have it, or null if no store that answers has one; and whether all have answered.
    /// </returns>
    public async ValueTask<(StoredCell? Cell, bool IsSure)> FindAsync(HeldGroup held, string name, bool asksSilent = false)
    {
        if (!engine.Format.IsTwo || !held.Tail.MayExist(name)) return (null, true);
        if (Reachable(held, asksSilent) is []) return (null, OtherSites == 0);
        var answers = 0;
        await _questions.EnterAsync(0, engine.Waiting).ConfigureAwait(false);
        using var room = new StoreWindows.Room(0, _questions);
        foreach (var member in Reachable(held, asksSilent))
        {
            try
            {
                LearnAsync(held, member).Ignore();
                engine.Metrics.AskedOtherStore();
                var limit = IsSilent(member.Site) ? LongestQuestion / 6 : LongestQuestion;
                if (await ReadAsync(held, member, name, limit).ConfigureAwait(false) is { State.IsEmpty: false } found)
                    return (found, true);
                answers++;
            }
            catch (ActiveActiveException error)
            {
                if (held.IsClosed) throw engine.Locator.Redirect(held.Group);
                if (!IsSilent(member.Site)) LogSilent(logger, member.Site, error.Message);
                _silentAt[member.Site] = engine.Now;
            }
        }

        return (null, answers >= OtherSites);
    }

    /// <summary>Reads a cell from any store of the set, so that the hold's tail continues it.</summary>
    /// <exception cref="ActiveActiveException">It has not said in time.</exception>
    public Task<StoredCell> ReadAsync(HeldGroup held, InSyncMember member, string name) => ReadAsync(held, member, name, LongestQuestion);

    private async Task<StoredCell> ReadAsync(HeldGroup held, InSyncMember member, string name, TimeSpan limit)
    {
        var read = new CopyRead(held.Group, held.Source, held.Tail.Start) { Names = [name] };
        for (var began = engine.Now; engine.Now - began < limit && !held.IsClosed;)
        {
            if (await engine.Stores.ReadAsync(member, read, limit).ConfigureAwait(false) is { } answer
                && answer.Source.Base >= read.Least)
                return answer.Cells[0];
            await Task.Delay(RetryPause, engine.Clock).ConfigureAwait(false);
        }

        throw new SiteUnavailableException($"the store of site {member.Site} is behind in group {held.Group}.");
    }

    private bool IsSilent(SiteId site) => _silentAt.TryGetValue(site, out var at) && engine.Now - at < SilentFor;

    private InSyncMember[] Reachable(HeldGroup held, bool asksSilent) =>
        [.. held.Holder.Required.Where(member => engine.Stores.IsConnected(member.Site) && (asksSilent || !IsSilent(member.Site)))];

    private async Task LearnAsync(HeldGroup held, InSyncMember member)
    {
        if (!_learning.TryAdd(held, true)) return;
        try
        {
            for (var pages = 0; pages < PagesPerQuestion && held.Tail.WantedNames() is { } after; pages++)
            {
                var read = new CopyRead(held.Group, held.Source, held.Tail.Start) { After = after, OnlyNames = true };
                if (await engine.Stores.ReadAsync(member, read, LongestQuestion).ConfigureAwait(false) is not { } page) return;
                held.Tail.OnNames(after, page.UpTo, page.Cells);
                if (page.IsLast) return;
            }
        }
        finally
        {
            _learning.TryRemove(held, out _);
        }
    }

    [LoggerMessage(
        60, LogLevel.Information, "states that the own store lacks count as new while that of site {Site} does not say: {Reason}")]
    private static partial void LogSilent(ILogger logger, SiteId site, string reason);
}
