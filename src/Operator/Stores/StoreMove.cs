using System.Security.Cryptography;
using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Operator.Ownership;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Operator.Stores;

/// <summary>Copies what only a site's own store has into an empty one, of any kind, while the site's silos are stopped.</summary>
/// <remarks>Strong state is not copied: the other site writes it meanwhile, and sends it when the silos start. The old store is closed to
/// silos first, so that a move that is run again finds what it found before.</remarks>
internal sealed class StoreMove(SiteId site, SiteStore from, IArbiter arbiter, TimeSpan lease, TimeProvider time)
{
    private Copier? _copier;

    public string Progress => _copier is { } copier ? $"{copier.Count:N0} records" : "checking that no silo of the site runs";

    /// <returns>How many records were copied, and the states that are damaged in the old store. The other site has those.</returns>
    /// <exception cref="ConflictException">It is not safe now; nothing was changed.</exception>
    public async Task<(long Records, IReadOnlyList<string> Damaged)> RunAsync(SiteStore to, CancellationToken cancellationToken)
    {
        var closed = (await from.ReadUseAsync(cancellationToken).ConfigureAwait(false)).Restoring;
        if (closed.Length > 0 ? !IsClosure(closed) : await from.IsEmptyAsync(null, cancellationToken).ConfigureAwait(false))
            throw new ConflictException($"the store of site {site} has nothing of this service to move: check --store and --service-id.");
        if (closed.Length == 0) closed = await NameMoveAsync(cancellationToken).ConfigureAwait(false);
        var restore = closed.Replace("from-", "to-", StringComparison.Ordinal);
        if (!await to.IsEmptyAsync(restore, cancellationToken).ConfigureAwait(false))
            throw new ConflictException(
                "the new store is not empty. If this move has finished, start the silos on it; otherwise empty it.");
        var old = await from.InspectReplicatedAsync(cancellationToken).ConfigureAwait(false);
        await using var session = old.Session;
        var (stopped, serving) = await RequireStoppedAsync(old, cancellationToken).ConfigureAwait(false);
        await RequireElsewhereAsync(serving, cancellationToken).ConfigureAwait(false);
        await old.SetRestoringAsync(closed, cancellationToken).ConfigureAwait(false);

        await using var replicated = await to.BeginRestoreAsync(restore, time, cancellationToken).ConfigureAwait(false);
        await using var oldStates = await from.OpenSiteStatesAsync().ConfigureAwait(false);
        await using var states = await to.OpenSiteStatesAsync().ConfigureAwait(false);
        var copier = _copier = new Copier(replicated, states);
        await oldStates.SaveAsync(copier, cancellationToken).ConfigureAwait(false);
        await copier.FlushAsync().ConfigureAwait(false);
        foreach (var (key, part, value) in await oldStates.ReadCheckpointsAsync().ConfigureAwait(false))
            await states.WriteCheckpointAsync(key, part, value).ConfigureAwait(false);
        var damaged = await ReplicatedBackup.SaveAsync(_ => old, from.Keys, copier, cancellationToken).ConfigureAwait(false);
        await replicated.CopyNotesAsync(old.Notes, cancellationToken).ConfigureAwait(false);
        if (HasRun(stopped, await LookAsync(old, cancellationToken).ConfigureAwait(false)))
        {
            // What was copied is out of date, so a rerun must not go on with it.
            await old.SetRestoringAsync(NewClosure(), cancellationToken).ConfigureAwait(false);
            throw new ConflictException($"a silo of site {site} ran during the move: stop it, empty the new store, and move again.");
        }

        await replicated.FinishAsync(cancellationToken).ConfigureAwait(false);
        return (copier.Count, damaged);
    }

    /// <summary>Lets silos into the old store again.</summary>
    /// <param name="dropsLaterWrites">Whether to do so even if they have run on another store since.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task ReopenAsync(bool dropsLaterWrites, CancellationToken cancellationToken)
    {
        if (!IsClosure((await from.ReadUseAsync(cancellationToken).ConfigureAwait(false)).Restoring))
            throw new ConflictException($"no move has closed that store: name the one that site {site} moved away from with --store.");
        var old = await from.InspectReplicatedAsync(cancellationToken).ConfigureAwait(false);
        await using var session = old.Session;
        await RequireStoppedAsync(old, cancellationToken).ConfigureAwait(false);
        if (!dropsLaterWrites && await HasRunElsewhereAsync(cancellationToken).ConfigureAwait(false))
            throw new ConflictException(
                $"site {site} has run on another store since, and the old one lacks its later site-local state and operation ids. Move "
                + "it back into an empty store, or add --drop-later-writes.");
        await old.SetRestoringAsync("", cancellationToken).ConfigureAwait(false);
    }

    private static bool IsClosure(string restoring) => restoring.StartsWith($"{Incarnations.Move}from-", StringComparison.Ordinal);

    private static string NewClosure() => $"{Incarnations.Move}from-{Guid.NewGuid():N}";

    /// <summary>
    /// The same for moves that begin at once, so that either can be finished. Another once a silo has run, since what an earlier move
    /// has copied is out of date then.
    /// </summary>
    private async Task<string> NameMoveAsync(CancellationToken cancellationToken)
    {
        var signs = await from.ToRead.UseAsync(old => LookAsync(old, cancellationToken), cancellationToken).ConfigureAwait(false);
        var sessions = signs.Sessions.Where(session => session.Key.StartsWith(OwnershipKeys.Session(site, ""), StringComparison.Ordinal))
            .Select(session => $"{session.Key} {session.Revision.Value}").Order(StringComparer.Ordinal).ToArray();
        var facts = $"{await from.ReadMarkAsync(cancellationToken).ConfigureAwait(false)} {signs.Writes} {string.Join(' ', sessions)}";
        return sessions is [] ? NewClosure()
            : $"{Incarnations.Move}from-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(facts)), 0, 16)}";
    }

    private bool HasRun(Signs before, Signs now) => now.Writes != before.Writes || now.HasRenewed(site, before);

    /// <returns>How the stopped site looks, and which sites have silos that run.</returns>
    private async Task<(Signs Stopped, Func<SiteId, bool> Serving)> RequireStoppedAsync(
        IReplicatedData old, CancellationToken cancellationToken)
    {
        var before = await LookAsync(old, cancellationToken).ConfigureAwait(false);
        await Task.Delay(lease, time, cancellationToken).ConfigureAwait(false);
        var now = await LookAsync(old, cancellationToken).ConfigureAwait(false);
        return !HasRun(before, now) ? (now, other => now.HasRenewed(other, before))
            : throw new ConflictException($"a silo of site {site} is running: drain the site, stop all its silos, and try again.");
    }

    /// <summary>A set may still name a store that has been moved away from, or has lost its data since.</summary>
    private async Task RequireElsewhereAsync(Func<SiteId, bool> isServing, CancellationToken cancellationToken)
    {
        var groups = await new OwnershipRegister(arbiter).GroupsAsync(cancellationToken).ConfigureAwait(false);
        if (groups.Count == 0) throw new ConflictException("the arbiter knows no groups: check --arbiter and --arbiter-prefix.");
        var copies = new HashSet<InSyncMember>();
        foreach (var member in groups.SelectMany(group => group.Record.InSync).Distinct().Where(member => isServing(member.Site)))
            if (await IncarnationOfAsync(member.Site, StoreNumbers.Of(member.StoreIncarnation), cancellationToken)
                .ConfigureAwait(false) is { } life)
                copies.Add(new(member.Site, life));
        if (groups.Count(group => !copies.Overlaps(group.Record.InSync)) is > 0 and var alone)
            throw new ConflictException(
                $"no running site has all writes of {alone} groups of strong state: start both sites, wait until 'activeactive show' "
                + $"has them in sync, and stop only site {site}. A single site moves by backup and restore.");
    }

    /// <summary>The first silo on a new store records another incarnation.</summary>
    private async Task<bool> HasRunElsewhereAsync(CancellationToken cancellationToken)
    {
        await using var old = await from.InspectStrongAsync(mayFence: false, cancellationToken).ConfigureAwait(false);
        return (await old.ReadLogsAsync(0, [0], bytes: 1, cancellationToken).ConfigureAwait(false))[0]?.Life
            != await IncarnationOfAsync(site, 0, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string?> IncarnationOfAsync(SiteId of, int number, CancellationToken cancellationToken) =>
        (await arbiter.ReadAsync([OwnershipKeys.StoreOf(of, number)], cancellationToken).ConfigureAwait(false)).RequireEntries()
            is [{ Exists: true } store] ? OwnershipRecords.DecodeStore(store.Value.Span).Incarnation : null;

    private async Task<Signs> LookAsync(IReplicatedData old, CancellationToken cancellationToken)
    {
        var signs = new Signs(await old.CountWritesAsync(cancellationToken).ConfigureAwait(false), []);
        var groups = await new OwnershipRegister(arbiter).GroupsAsync(cancellationToken).ConfigureAwait(false);
        foreach (var each in groups.SelectMany(group => group.Record.InSync).Select(member => member.Site).Append(site).Distinct())
        {
            var sessions = await arbiter.ListAsync(OwnershipKeys.Session(each, ""), cancellationToken).ConfigureAwait(false);
            signs.Sessions.UnionWith(sessions.RequireEntries().Select(session => (session.Key, session.Revision)));
        }

        return signs;
    }

    /// <summary>What running silos change. One that cannot reach the arbiter still writes to its store.</summary>
    private sealed record Signs(long Writes, HashSet<(string Key, ArbiterRevision Revision)> Sessions)
    {
        public bool HasRenewed(SiteId site, Signs before) =>
            Sessions.Except(before.Sessions).Any(
                session => session.Key.StartsWith(OwnershipKeys.Session(site, ""), StringComparison.Ordinal));
    }

    private sealed class Copier(ReplicatedRestore replicated, ISiteRecords states) : IRecordWriter
    {
        private const int StatesAtOnce = 64;

        private readonly List<Task> _writing = [];

        public long Count { get; private set; }

        public ValueTask WriteAsync(BackupRecord record, CancellationToken cancellationToken)
        {
            Count++;
            if (record.Part == BackupPart.Replicated) return replicated.WriteAsync(record, cancellationToken);
            _writing.Add(states.RestoreAsync(record));
            return _writing.Count < StatesAtOnce ? default : FlushAsync();
        }

        public ValueTask RequireVersionTwoAsync(CancellationToken cancellationToken) => default;

        public async ValueTask FlushAsync()
        {
            await Task.WhenAll(_writing).ConfigureAwait(false);
            _writing.Clear();
        }
    }
}
