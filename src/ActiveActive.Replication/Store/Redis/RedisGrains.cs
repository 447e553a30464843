using ActiveActive.Protocol.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;
using StackExchange.Redis;
using static ActiveActive.Replication.PartitionedStore;

namespace ActiveActive.Replication;

/// <inheritdoc cref="IGrainTable"/>
internal sealed class RedisGrains(PartitionedStore store) : IGrainTable
{
    private const int CountKeys = 5;
    private const int CountValues = 10;
    private const int SectionKeys = 4;

    private static readonly RedisValue Full = "full";
    private static readonly RedisValue Retired = "retired";

    private static readonly StoreScript Commit = CountedScript("grains-commit");
    private static readonly StoreScript Reserve = CountedScript("numbers-reserve");
    private static readonly StoreScript Versions = Script("versions-read");
    private static readonly StoreScript Count = Script("partitions-count");
    private static readonly StoreScript Renew = Script("grain-renew");

    public static StoreScript[] Scripts => [Commit, Reserve, Versions, Count];

    public async Task<GrainRecord> ReadAsync(string grain, GrainPart part, CancellationToken cancellationToken)
    {
        switch (part)
        {
            case GrainPart.Version:
                return GrainHash.ReadState([(await FieldsAsync(VersionField).ConfigureAwait(false))[0], RedisValue.Null]);
            case GrainPart.State:
                var record = GrainHash.ReadState(await FieldsAsync(GrainHash.StateFields).ConfigureAwait(false));
                return PatchFields.MayBeIn(record) ? GrainHash.ReadPatchedState(await AllAsync().ConfigureAwait(false)) : record;
            case GrainPart.Pending:
                // All in one read: two reads could see two different writes.
                return GrainHash.ReadPending(await FieldsAsync(GrainHash.PendingFields).ConfigureAwait(false))
                    ?? GrainHash.Read(await AllAsync().ConfigureAwait(false));
            default:
                return GrainHash.Read(await AllAsync().ConfigureAwait(false));
        }

        Task<RedisValue[]> FieldsAsync(RedisValue[] fields) => store.Redis.ReadAsync(grain, fields, cancellationToken);

        Task<HashEntry[]> AllAsync() => store.Redis.ReadAllAsync(grain, cancellationToken);
    }

    public async Task<IReadOnlyList<GrainRecord?>> ReadVersionsAsync(IReadOnlyList<string> grains) =>
        Array.ConvertAll(await store.Redis.ReadAsync(Versions, [.. grains], []).ConfigureAwait(false), GrainHash.ReadVersion);

    public Task<IReadOnlyList<string>> ListAsync(
        int partition, string after, string before, int most, CancellationToken cancellationToken) =>
        store.Redis.ReadRangeAsync(store.Partitions[partition].Grains, after, most, before, cancellationToken);

    public async Task<(GrainCommit[] Commits, long Unlisted)?> CommitAsync(IReadOnlyList<WriteRequest> batch)
    {
        var sections = Sections(batch);
        var conflicts = ConflictMarks.Of(batch);
        var keys = new RedisKey[SectionKeys * sections + batch.Count + (conflicts?.Partitions ?? 0) + 1];
        var arguments = new RedisValue[
            6 + sections + batch.Sum(w => GrainHash.ArgumentsOf(w.Write)) + (conflicts?.Arguments ?? 0) + CountArguments];
        (arguments[0], arguments[1], arguments[2], arguments[3]) =
            (batch[0].Incarnation, store.Time.GetUtcNow().ToUnixTimeMilliseconds(), store.Options.MaxDirtyGrains, sections);
        arguments[5] = store.BucketPlace;
        var (key, argument) = (0, 6);
        for (var i = 0; i < batch.Count;)
        {
            var (begin, partition) = (i, batch[i].Partition);
            var section = store.Partitions[partition];
            (keys[key++], keys[key++], keys[key++], keys[key++]) = (section.Head, section.Dirty, section.Grains, section.Graves);
            for (; i < batch.Count && batch[i].Partition == partition; i++) keys[key++] = batch[i].Write.Key;
            arguments[argument++] = i - begin;
        }

        foreach (var request in batch) GrainHash.Append(arguments, ref argument, request.Write);
        arguments[4] = argument + 1; // Lua counts from 1
        conflicts?.Append(keys.AsSpan(key..^1), arguments.AsSpan(argument..^CountArguments), store.Keys, store.Options.MaxConflicts);
        var answer = await store.WriteAsync(Commit, batch[0].Partition, isCommit: true, keys, arguments, default).ConfigureAwait(false);
        if (answer is null) return null;
        var commits = new GrainCommit[batch.Count];
        for (var i = 0; i < commits.Length; i++) commits[i] = Read(answer[1 + i], batch[i].Write);
        return (commits, answer.Length > 2 + batch.Count ? (long)answer[^2] : 0);
    }

    public async Task RenewAsync(int partition, string incarnation, string grain, CancellationToken cancellationToken)
    {
        var version = (await store.Redis.ReadAsync(grain, VersionField, cancellationToken).ConfigureAwait(false))[0];
        var now = store.Time.GetUtcNow().ToUnixTimeMilliseconds();
        // Rarely needed, so the script is loaded only now, over a connection of its own.
        var own = await ScriptedStore.ConnectAsync(
            store.Options.Connection, [Renew], store.Admission, NullLogger.Instance, cancellationToken).ConfigureAwait(false);
        await using (own.ConfigureAwait(false))
        {
            await own.RunAsync(
                Renew, [store.Partitions[partition].Head, store.Partitions[partition].Dirty, grain],
                [incarnation, version.IsNull ? "" : version, GrainHash.Renewed(version, now), now], cancellationToken)
                .ConfigureAwait(false);
        }
    }

    public async Task<ReservedNumbers?> ReserveAsync(
        int partition, string incarnation, Numbering what, int count, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [incarnation, what == Numbering.Lives ? "n" : "m", count, .. new RedisValue[CountArguments]];
        var answer = await store.WriteAsync(
            Reserve, partition, isCommit: false, [store.Partitions[partition].Head, default], arguments, cancellationToken)
            .ConfigureAwait(false);
        return answer is null ? null : new ReservedNumbers(incarnation, (long)answer[1], (long)answer[2], (long)answer[3]);
    }

    public async Task<IReadOnlyList<PartitionCounts>> CountAsync(IReadOnlyList<int> partitions)
    {
        var keys = new RedisKey[CountKeys * partitions.Count];
        for (var i = 0; i < partitions.Count; i++)
        {
            var partition = store.Partitions[partitions[i]];
            (keys[CountKeys * i], keys[CountKeys * i + 1], keys[CountKeys * i + 2], keys[CountKeys * i + 3], keys[CountKeys * i + 4]) =
                (partition.Head, partition.Grains, partition.Dirty, partition.Graves, partition.Parked);
        }

        var answer = await store.Redis.ReadAsync(Count, keys, []).ConfigureAwait(false);
        return [.. partitions.Select((partition, i) => ReadCounts(partition, answer.AsSpan(CountValues * i, CountValues)))];
    }

    /// <summary>The script answers with the last shipped dot for a commit, and with <c>-version - 1</c> for a conflict.</summary>
    private static GrainCommit Read(RedisValue answer, GrainWrite write) => answer == Full
        ? new GrainCommit(GrainCommitStatus.OutboxFull, write.ExpectedVersion, 0)
        : answer == Retired
        ? new GrainCommit(GrainCommitStatus.LivesRetired, write.ExpectedVersion, 0)
        : (long)answer is >= 0 and var shipped
            ? new GrainCommit(GrainCommitStatus.Committed, write.Version, write.BeginsLife ? 0 : shipped)
            : new GrainCommit(GrainCommitStatus.Conflict, -(long)answer - 1, 0);

    private static int Sections(IReadOnlyList<WriteRequest> batch)
    {
        var sections = 1;
        for (var i = 1; i < batch.Count; i++)
            if (batch[i].Partition != batch[i - 1].Partition) sections++;
        return sections;
    }

    private static PartitionCounts ReadCounts(int partition, ReadOnlySpan<RedisValue> values) =>
        new(partition, (long)values[0], (long)values[1], Since(values[2]), (long)values[5], (string?)values[6] ?? "",
            GrainHash.Number(values[7]))
        {
            Tombstones = (long)values[3], OldestTombstone = Since(values[4]), RetiredIntervals = GrainHash.Number(values[8]),
            HasUntoldLives = !values[9].IsNullOrEmpty,
        };

    /// <summary>A score, which is a time; 0 when there is none.</summary>
    private static long Since(RedisValue score) => score.IsNullOrEmpty ? 0 : (long)(double)score;
}
