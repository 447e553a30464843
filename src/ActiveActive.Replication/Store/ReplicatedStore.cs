using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text.Json;
using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using StackExchange.Redis;

namespace ActiveActive.Replication;

/// <summary>
/// Replicated state in a site's store: one write is one commit of one hash, with its pending delta (G1), under the store's incarnation
/// (G5).
/// </summary>
/// <remarks>Safe for concurrent use. Nothing is repeated here: a <see cref="StoreException"/> says what is known.</remarks>
public sealed partial class ReplicatedStore : IAsyncDisposable
{
    private const int SectionKeys = 4;

    /// <summary>While the store runs one commit the next is made; more would make batches smaller and nothing faster.</summary>
    private const int ScriptsAtOnce = 2;

    /// <summary>Carry no state, so that one script may hold more of them.</summary>
    private const int MarksAtOnce = 512;

    /// <summary>Versions that one script reads: as long as that.</summary>
    private const int LooksAtOnce = 256;

    /// <summary>Partitions that one script counts: a tenth of a millisecond, which other calls wait.</summary>
    private const int ReadAtOnce = 32;

    private const string LifeCounter = "n";
    private const string ShipCounter = "m";
    private static readonly RedisValue Ok = "ok";
    private static readonly RedisValue Full = "full";
    private static readonly RedisValue Retired = "retired";
    private static readonly StoreScript Commit = Script("grains-commit");
    private static readonly StoreScript Shipped = Script("grains-shipped");
    private static readonly StoreScript Reserve = Script("numbers-reserve");
    private static readonly StoreScript Advance = Script("inbox-advance");
    private static readonly StoreScript Repair = Script("inbox-repair");
    private static readonly StoreScript Recount = Script("digests-count");
    private static readonly StoreScript Park = Script("event-park");
    private static readonly StoreScript Unpark = Script("event-unpark");
    private static readonly StoreScript Retire = Script("lives-retire");
    private static readonly StoreScript Unmark = Script("graves-unmark");
    private static readonly StoreScript Told = Script("lives-told");
    private static readonly StoreScript Register = Script("site-register");
    private static readonly StoreScript Count = Script("partitions-count");
    private static readonly StoreScript Inboxes = Script("inboxes-read");
    private static readonly StoreScript Versions = Script("versions-read");
    private static readonly Meter Meter = new("ActiveActive.Replication");
    private static readonly Histogram<int> BatchSizes = Meter.CreateHistogram<int>(
        "activeactive.replication.commit.batch", "{write}", "Writes in one commit.");

    private readonly ScriptedStore _store;
    private readonly IncarnationAdmission _admission;
    private readonly ReplicatedStoreOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly PartitionKeys[] _partitions;
    private readonly int _bucketPlace;
    private readonly StoreLane<WriteRequest, GrainCommit>[] _writers;
    private readonly StoreLane<ShippedRequest, IReadOnlyList<bool>?>[] _marks;
    private readonly StoreLane<AdvanceRequest, bool>[] _advances;
    private readonly StoreLane<ReadRequest, PartitionCounts>[] _counts;
    private readonly StoreLane<ReadRequest, RedisValue[]>[] _inboxes;
    private readonly StoreLane<ReadRequest, GrainRecord?>[] _looks;

    private ReplicatedStore(
        ScriptedStore store, IncarnationAdmission admission, ReplicatedKeys keys, ReplicatedStoreOptions options, TimeProvider time,
        ILogger logger)
    {
        _logger = logger;
        _store = store;
        _admission = admission;
        Keys = keys;
        _bucketPlace = keys.BucketPlace;
        _options = options;
        _time = time;
        _partitions = [.. Enumerable.Range(0, ReplicatedKeys.Partitions)
            .Select(p => new PartitionKeys(keys.Partition(p), keys.Dirty(p), keys.Grains(p), keys.Graves(p), keys.Parked(p)))];
        var (lanes, atOnce) = store.IsClustered || !options.ScriptsSpanPartitions ? (ReplicatedKeys.Partitions, 1) : (1, ScriptsAtOnce);
        var bounds = new StoreLaneBounds(options.BatchSize, options.BatchBytes, options.QueueLength, ReplicatedKeys.Partitions);
        _writers = [.. Enumerable.Range(0, lanes).Select(
            _ => new StoreLane<WriteRequest, GrainCommit>(CommitAsync, bounds, atOnce, BatchSizes))];
        _marks = [.. Enumerable.Range(0, lanes).Select(
            _ => new StoreLane<ShippedRequest, IReadOnlyList<bool>?>(MarkShippedAsync, bounds with { BatchSize = MarksAtOnce }, 1))];
        _advances = [.. Enumerable.Range(0, lanes).Select(_ => new StoreLane<AdvanceRequest, bool>(AdvanceAsync, bounds, 1))];
        _counts = [.. Enumerable.Range(0, lanes).Select(
            _ => new StoreLane<ReadRequest, PartitionCounts>(CountAsync, bounds with { BatchSize = ReadAtOnce }, 1))];
        _inboxes = [.. Enumerable.Range(0, lanes).Select(
            _ => new StoreLane<ReadRequest, RedisValue[]>(ReadInboxesAsync, bounds with { BatchSize = ReadAtOnce }, 1))];
        _looks = [.. Enumerable.Range(0, lanes).Select(
            _ => new StoreLane<ReadRequest, GrainRecord?>(LookAsync, bounds with { BatchSize = LooksAtOnce }, 1))];
    }

    /// <summary>Names of what is kept.</summary>
    public ReplicatedKeys Keys { get; }

    /// <summary>The store's incarnation as settled at the last admission. A grain life of another one must not be continued.</summary>
    public StoreIncarnation Incarnation => _admission.Current;

    /// <summary>What acknowledged writes survive on the server admitted last.</summary>
    public StoreDurability Durability => _store.Server is { } server ? StoreSettingsCheck.Durability(server) : StoreDurability.None;

    /// <summary>Connects and settles the store's incarnation.</summary>
    /// <param name="options">Where and how.</param>
    /// <param name="mint">Draws the name of a new incarnation: 1 to 64 printable ASCII characters without '/', unique for ever, e.g. from a
    /// random generator.</param>
    /// <param name="time">Clock that orders what waits for shipping; nothing else depends on it.</param>
    /// <param name="logger">Admissions and refusals.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="StoreException">The store cannot be reached, or must not be used.</exception>
    public static Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, Func<string> mint, TimeProvider time, ILogger logger, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        return ConnectAsync(
            options, new IncarnationAdmission(new ReplicatedKeys(options.ServiceId), mint), time, logger, cancellationToken);
    }

    private static async Task<ReplicatedStore> ConnectAsync(
        ReplicatedStoreOptions options, IncarnationAdmission admission, TimeProvider time, ILogger logger,
        CancellationToken cancellationToken)
    {
        StoreScript[] scripts =
        [
            Commit, Shipped, Reserve, Advance, Repair, Park, Unpark, Recount, Retire, Unmark, Told, Register, Count, Inboxes, Versions,
            Restored, Replayed,
        ];
        options.Connection.TrialKey = new ReplicatedKeys(options.ServiceId).Trial;
        var store = await ScriptedStore.ConnectAsync(options.Connection, scripts, admission, logger, cancellationToken)
            .ConfigureAwait(false);
        return new ReplicatedStore(store, admission, new ReplicatedKeys(options.ServiceId), options, time, logger);
    }

    /// <summary>Makes sure that the store is known here under an incarnation that somebody else has met.</summary>
    /// <exception cref="StoreException">It is another one; nothing was done.</exception>
    public async Task ExpectAsync(string incarnation, CancellationToken cancellationToken = default)
    {
        if (Incarnation.Value == incarnation) return;
        await _store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        if (Incarnation.Value != incarnation)
            throw new StoreException(CallOutcome.NotApplied, $"the store is incarnation {Incarnation.Value}, not {incarnation}.");
    }

    /// <summary>Reads a grain; <see cref="GrainRecord.None"/> when it does not exist.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadAsync(string grain, CancellationToken cancellationToken = default) =>
        GrainHash.Read(await _store.ReadAllAsync(grain, cancellationToken).ConfigureAwait(false));

    /// <summary>Reads what of a grain is to be shipped, without its state and operations.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadPendingAsync(string grain, CancellationToken cancellationToken = default)
    {
        var fields = await _store.ReadAsync(grain, GrainHash.PendingFields, cancellationToken).ConfigureAwait(false);
        // Everything at once: what is read by two questions may be of two writes.
        return GrainHash.ReadPending(fields) ?? await ReadAsync(grain, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads a grain's version, schema and state, without the rest.</summary>
    /// <exception cref="StoreException">The store did not answer.</exception>
    public async Task<GrainRecord> ReadStateAsync(string grain, CancellationToken cancellationToken = default) =>
        GrainHash.ReadState(await _store.ReadAsync(grain, GrainHash.StateFields, cancellationToken).ConfigureAwait(false));

    /// <summary>Writes a grain, together with what other grains of its partition write at that moment.</summary>
    /// <param name="partition">The grain's partition.</param>
    /// <param name="write">The write.</param>
    /// <exception cref="OverloadedException">Too many writes wait for this partition; not applied.</exception>
    /// <exception cref="StoreException">The store did not carry it out, or its outcome is unknown: read the grain again before anything
    /// else.</exception>
    public Task<GrainCommit> WriteAsync(int partition, GrainWrite write)
    {
        ArgumentNullException.ThrowIfNull(write);
        return _writers[partition % _writers.Length].RunAsync(new WriteRequest(partition, write));
    }

    /// <summary>Reserves numbers for grain lives of a partition under the current incarnation.</summary>
    /// <returns>The numbers; null when the incarnation changed meanwhile.</returns>
    /// <exception cref="StoreException">The store did not carry it out. Repeating is harmless: numbers are plentiful.</exception>
    public Task<ReservedNumbers?> ReserveLivesAsync(int partition, int count, CancellationToken cancellationToken = default) =>
        ReserveAsync(partition, LifeCounter, count, cancellationToken);

    /// <summary>Reserves numbers for events to be shipped from a partition.</summary>
    /// <inheritdoc cref="ReserveLivesAsync"/>
    public Task<ReservedNumbers?> ReserveShipNumbersAsync(int partition, int count, CancellationToken cancellationToken = default) =>
        ReserveAsync(partition, ShipCounter, count, cancellationToken);

    /// <summary>The grains of a partition that may have something to ship, oldest first.</summary>
    /// <returns>Their hashes, and since when in milliseconds of Unix time. May name a grain with nothing to ship; never misses
    /// one.</returns>
    public async Task<IReadOnlyList<(string Grain, long Since)>> ReadDirtyAsync(
        int partition, int most, CancellationToken cancellationToken = default)
    {
        var entries = await _store.ReadLowestAsync(Keys.Dirty(partition), most, cancellationToken).ConfigureAwait(false);
        return [.. entries.Select(e => ((string)e.Element!, (long)e.Score))];
    }

    /// <summary>Records of several grains of a partition that their dots up to one are in the hub.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="incarnation">Incarnation the numbers belong to.</param>
    /// <param name="confirmed">Last ship number that is in the hub.</param>
    /// <param name="grains">Each grain's hash, the life its delta was of, and that life's last dot shipped.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>Per grain true when nothing of it is pending any more; null when the incarnation changed.</returns>
    /// <exception cref="OverloadedException">Too many wait for this partition; not carried out.</exception>
    /// <exception cref="StoreException">The store did not carry it out, or it is unknown. Repeating is harmless.</exception>
    public Task<IReadOnlyList<bool>?> MarkShippedAsync(
        int partition, string incarnation, long confirmed, IReadOnlyList<(string Grain, string Life, long Dot)> grains,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(grains);
        return _marks[partition % _marks.Length].RunAsync(new ShippedRequest(partition, incarnation, confirmed, grains))
            .WaitAsync(cancellationToken);
    }

    /// <summary>A page of the grains of a partition, in ordinal order of their hashes' names.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="after">Last name of the page before; empty for the first page.</param>
    /// <param name="most">Most names.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Their hashes; may name one that was never written. Shorter than <paramref name="most"/> at the end.</returns>
    public Task<IReadOnlyList<string>> ListGrainsAsync(
        int partition, string after, int most, CancellationToken cancellationToken = default) =>
        _store.ReadRangeAsync(Keys.Grains(partition), after, most, cancellationToken: cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _store.DisposeAsync();

    private static StoreScript Script(string name) => StoreScript.FromResource(typeof(ReplicatedStore).Assembly, name);

    private async Task<ReservedNumbers?> ReserveAsync(int partition, string counter, int count, CancellationToken cancellationToken)
    {
        var incarnation = Incarnation.Value;
        var answer = await RunAsync(Reserve, [Keys.Partition(partition)], [incarnation, counter, count], cancellationToken)
            .ConfigureAwait(false);
        return answer is null ? null : new ReservedNumbers(incarnation, Number(answer[1]), Number(answer[2]), Number(answer[3]));
    }

    /// <summary>Runs a script of a partition; null when the partition is under another incarnation, which is known here then.</summary>
    private async Task<string[]?> RunAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken) =>
        await AskAsync(script, keys, arguments, cancellationToken).ConfigureAwait(false) is { } answer
        ? Array.ConvertAll(answer, value => value.ToString()) : null;

    private async Task<RedisValue[]?> AskAsync(
        StoreScript script, RedisKey[] keys, RedisValue[] arguments, CancellationToken cancellationToken)
    {
        var answer = (RedisValue[])(await _store.RunAsync(script, keys, arguments, cancellationToken).ConfigureAwait(false))!;
        if (answer[0] == Ok) return answer;
        if ((string?)answer[0] is not ("incarnation" or "absent")) return answer;
        // Of the many calls that were made for the incarnation before, only the first has to find out.
        if (answer.Length > 1 && answer[1] == Incarnation.Value) return null;
        await _store.ReadmitAsync(cancellationToken).ConfigureAwait(false);
        return null;
    }

    private async Task<IReadOnlyList<GrainCommit>> CommitAsync(IReadOnlyList<WriteRequest> batch)
    {
        var sections = Sections(batch);
        var conflicts = ConflictMarks.Of(batch);
        var keys = new RedisKey[SectionKeys * sections + batch.Count + (conflicts?.Partitions ?? 0)];
        var arguments = new RedisValue[6 + sections + batch.Sum(w => GrainHash.ArgumentsOf(w.Write)) + (conflicts?.Arguments ?? 0)];
        (arguments[0], arguments[1], arguments[2], arguments[3]) =
            (batch[0].Incarnation, _time.GetUtcNow().ToUnixTimeMilliseconds(), _options.MaxDirtyGrains, sections);
        arguments[5] = _bucketPlace;
        var (key, argument) = (0, 6);
        for (var i = 0; i < batch.Count;)
        {
            var (begin, partition) = (i, batch[i].Partition);
            (keys[key++], keys[key++], keys[key++], keys[key++]) =
                (_partitions[partition].Head, _partitions[partition].Dirty, _partitions[partition].Grains, _partitions[partition].Graves);
            for (; i < batch.Count && batch[i].Partition == partition; i++) keys[key++] = batch[i].Write.Key;
            arguments[argument++] = i - begin;
        }

        foreach (var request in batch) GrainHash.Append(arguments, ref argument, request.Write);
        arguments[4] = argument + 1; // counted from 1 there
        conflicts?.Append(keys.AsSpan(key), arguments.AsSpan(argument), Keys, _options.MaxConflicts);
        var answer = await AskAsync(Commit, keys, arguments, default).ConfigureAwait(false);
        var commits = new GrainCommit[batch.Count];
        for (var i = 0; i < commits.Length; i++)
            commits[i] = answer is null
                ? new GrainCommit(GrainCommitStatus.NewIncarnation, batch[i].Write.ExpectedVersion, 0)
                : Read(answer[1 + i], batch[i].Write);
        if (answer is not null) await RequireNothingLostAsync(batch, commits).ConfigureAwait(false);
        ConflictMetrics.Committed(batch, commits, answer?.Length > 1 + batch.Count ? (long)answer[^1] : 0);
        return commits;
    }

    /// <summary>The dot shipped so far when it was accepted; minus the version found, less one, when that is another one.</summary>
    private static GrainCommit Read(RedisValue answer, GrainWrite write) => answer == Full
        ? new GrainCommit(GrainCommitStatus.OutboxFull, write.ExpectedVersion, 0)
        : answer == Retired
        ? new GrainCommit(GrainCommitStatus.LivesRetired, write.ExpectedVersion, 0)
        : (long)answer is >= 0 and var shipped
            ? new GrainCommit(GrainCommitStatus.Committed, write.Version, write.BeginsLife ? 0 : shipped)
            : new GrainCommit(GrainCommitStatus.Conflict, -(long)answer - 1, 0);

    private async Task<IReadOnlyList<IReadOnlyList<bool>?>> MarkShippedAsync(IReadOnlyList<ShippedRequest> batch)
    {
        var grains = batch.Sum(r => r.Marks.Count);
        var keys = new RedisKey[2 * batch.Count + grains];
        var arguments = new RedisValue[2 + 2 * batch.Count + 2 * grains];
        (arguments[0], arguments[1]) = (batch[0].Incarnation, batch.Count);
        var (key, argument) = (0, 2);
        foreach (var request in batch)
        {
            (keys[key++], keys[key++]) = (_partitions[request.Partition].Head, _partitions[request.Partition].Dirty);
            (arguments[argument++], arguments[argument++]) = (request.Confirmed, request.Marks.Count);
            foreach (var (grain, life, dot) in request.Marks) (keys[key++], arguments[argument++], arguments[argument++]) =
                (grain, life, dot);
        }

        var answer = await AskAsync(Shipped, keys, arguments, default).ConfigureAwait(false);
        var results = new IReadOnlyList<bool>?[batch.Count];
        if (answer is null) return results;
        var at = 1;
        for (var i = 0; i < results.Length; i++)
        {
            var clean = new bool[batch[i].Marks.Count];
            for (var k = 0; k < clean.Length; k++) clean[k] = (long)answer[at++] == 1;
            results[i] = clean;
        }

        return results;
    }

    private static int Sections(IReadOnlyList<WriteRequest> batch)
    {
        var sections = 1;
        for (var i = 1; i < batch.Count; i++)
            if (batch[i].Partition != batch[i - 1].Partition) sections++;
        return sections;
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);

    private readonly record struct PartitionKeys(RedisKey Head, RedisKey Dirty, RedisKey Grains, RedisKey Graves, RedisKey Parked);

    /// <summary>The newest marks of a partition's index of conflicts.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="after">Only what comes behind this place; null for everything.</param>
    /// <param name="since">Recorded then or later.</param>
    /// <param name="until">Recorded then or earlier.</param>
    /// <param name="most">Most marks.</param>
    /// <returns>The marks, and whether these are all.</returns>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    internal async Task<(IReadOnlyList<ConflictMark> Marks, bool IsAll)> ListConflictsAsync(
        int partition, ConflictMark? after, DateTimeOffset? since, DateTimeOffset? until, int most)
    {
        var newest = Math.Min(after?.At ?? long.MaxValue, until?.ToUnixTimeMilliseconds() ?? long.MaxValue);
        for (var skip = 0; ; skip += most)
        {
            var read = await _store.ReadHighestAsync(Keys.Conflicts(partition), since?.ToUnixTimeMilliseconds() ?? 0, newest, skip, most)
                .ConfigureAwait(false);
            var marks = read.Select(e => new ConflictMark((long)e.Score, partition, e.Element.ToString()))
                .Where(mark => after is not { } place || mark.CompareTo(place) > 0).ToArray();
            // Of the moment at which the last page ended there may be more than were read.
            if (marks.Length > 0 || read.Length < most) return (marks, read.Length < most);
        }
    }

    /// <summary>One record of a grain; null when there is none.</summary>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    internal async Task<ConflictRecord?> ReadConflictAsync(string grain, int slot) =>
        GrainHash.Conflict((await _store.ReadAsync(grain, [GrainHash.ConflictField(slot)]).ConfigureAwait(false))[0]);

    /// <summary>The record of a grain with an id; null when there is none.</summary>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    internal async Task<ConflictRecord?> FindConflictAsync(string grain, string id)
    {
        var fields = await _store.ReadAsync(grain, [.. Enumerable.Range(0, ConflictRules.MostPerGrain).Select(GrainHash.ConflictField)])
            .ConfigureAwait(false);
        return fields.Select(GrainHash.Conflict).FirstOrDefault(record => record?.Id == id);
    }

    /// <summary>The sites this store knows, in the order of their ids.</summary>
    /// <exception cref="Store.StoreException">The store did not answer.</exception>
    public async Task<IReadOnlyList<RegisteredSite>> ReadSitesAsync(CancellationToken cancellationToken = default)
    {
        var entries = await _store.ReadAllAsync(Keys.Sites, cancellationToken).ConfigureAwait(false);
        return [.. entries.Select(e => ReadSite(e.Value.ToString())).OrderBy(s => s.Site)];
    }

    /// <summary>Records whether a site takes part.</summary>
    /// <param name="site">What is recorded.</param>
    /// <param name="isNew">Whether it is recorded only when nothing is known of the site.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    /// <returns>What holds then.</returns>
    /// <exception cref="Store.StoreException">The store did not carry it out, or it is unknown. Repeating is harmless.</exception>
    public async Task<RegisteredSite> RegisterSiteAsync(RegisteredSite site, bool isNew, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(site);
        var record = JsonSerializer.Serialize(site, SiteRegistryJson.Default.RegisteredSite);
        var answer = await RunAsync(Register, [Keys.Sites], [site.Site.Value, record, isNew], cancellationToken).ConfigureAwait(false);
        return ReadSite(answer![1]);
    }

    private static RegisteredSite ReadSite(string record) => JsonSerializer.Deserialize(record, SiteRegistryJson.Default.RegisteredSite)!;
}
