using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Conformance;

/// <summary>What every <see cref="IArbiter"/> must do; each implementation runs all of it. Protects S2 and S3, which rest on it.</summary>
public abstract class ArbiterConformance
{
    private readonly string _folder = $"conformance/{Guid.NewGuid():N}/";

    /// <summary>The arbiter under test, reachable and healthy. The subclass disposes of it.</summary>
    protected abstract ValueTask<IArbiter> ConnectAsync();

    private string Key(string name) => _folder + name;

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(ArbiterEntry entry) => Encoding.UTF8.GetString(entry.Value.Span);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Read_MissingKeys_AreAbsentInTheOrderAskedFor()
    {
        var arbiter = await ConnectAsync();

        var read = await ReadAsync(arbiter, [Key("b"), Key("a")]);

        Assert.Equal([Key("b"), Key("a")], read.Entries.Select(e => e.Key));
        Assert.All(read.Entries, e => Assert.True(!e.Exists && e.Value.IsEmpty));
    }

    [Fact]
    public async Task Commit_CreateIfAbsent_IsReadBackWithItsRevision()
    {
        var arbiter = await ConnectAsync();

        var commit = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("1")));
        var read = await ReadAsync(arbiter, [Key("a")]);

        Assert.Equal(ArbiterCommitStatus.Committed, commit.Status);
        var entry = Assert.Single(read.Entries);
        Assert.Equal("1", Text(entry));
        Assert.Equal(commit.Revision, entry.Revision);
    }

    [Fact]
    public async Task Commit_EmptyValue_ExistsAndDiffersFromAbsent()
    {
        var arbiter = await ConnectAsync();

        await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, default));
        var read = await ReadAsync(arbiter, [Key("a")]);

        Assert.True(Assert.Single(read.Entries).Exists);
    }

    [Fact]
    public async Task Commit_CreateIfAbsentTwice_SecondConflictsAndShowsTheFirst()
    {
        var arbiter = await ConnectAsync();
        await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("first")));

        var second = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("second")));

        Assert.Equal(ArbiterCommitStatus.Conflict, second.Status);
        Assert.Equal("first", Text(Assert.Single(second.Current)));
    }

    [Fact]
    public async Task Commit_OneComparisonOfSeveralFails_ChangesNothingAndShowsAll()
    {
        var arbiter = await ConnectAsync();
        var first = await CommitAsync(
            arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("a1"))
            .Put(Key("b"), ArbiterRevision.Absent, Bytes("b1")));

        var second = await CommitAsync(
            arbiter, ArbiterTransaction.Empty.Put(Key("a"), first.Revision, Bytes("a2")).Expect(Key("b"), ArbiterRevision.Absent)
            .Put(Key("c"), ArbiterRevision.Absent, Bytes("c2")));
        var read = await ReadAsync(arbiter, [Key("a"), Key("b"), Key("c")]);

        Assert.Equal(ArbiterCommitStatus.Conflict, second.Status);
        Assert.Equal([Key("a"), Key("b"), Key("c")], second.Current.Select(e => e.Key));
        Assert.Equal(["a1", "b1", ""], second.Current.Select(Text));
        Assert.Equal(["a1", "b1", ""], read.Entries.Select(Text));
    }

    [Fact]
    public async Task Commit_SeveralKeys_HappensAtOneRevision()
    {
        var arbiter = await ConnectAsync();

        var commit = await CommitAsync(
            arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("1"))
            .Put(Key("b"), ArbiterRevision.Absent, Bytes("2")));
        var read = await ReadAsync(arbiter, [Key("a"), Key("b")]);

        Assert.All(read.Entries, e => Assert.Equal(commit.Revision, e.Revision));
    }

    [Fact]
    public async Task Commit_OnlyComparisons_SaysWhetherTheyHold()
    {
        var arbiter = await ConnectAsync();
        var first = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("1")));

        var holds = await CommitAsync(arbiter, ArbiterTransaction.Empty.Expect(Key("a"), first.Revision));
        var fails = await CommitAsync(arbiter, ArbiterTransaction.Empty.Expect(Key("a"), ArbiterRevision.Absent));
        var read = await ReadAsync(arbiter, [Key("a")]);

        Assert.Equal((ArbiterCommitStatus.Committed, ArbiterCommitStatus.Conflict), (holds.Status, fails.Status));
        Assert.Equal(first.Revision, read.Entries[0].Revision);
    }

    [Fact]
    public async Task Commit_SameValueAgain_MovesTheRevision()
    {
        var arbiter = await ConnectAsync();
        var first = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("1")));

        var second = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), first.Revision, Bytes("1")));

        Assert.Equal(ArbiterCommitStatus.Committed, second.Status);
        Assert.True(second.Revision.CompareTo(first.Revision) > 0, $"{second.Revision} does not follow {first.Revision}");
    }

    [Fact]
    public async Task Commit_DeleteThenCreate_GetsARevisionNeverUsedBefore()
    {
        var arbiter = await ConnectAsync();
        var first = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("1")));

        var delete = await CommitAsync(arbiter, ArbiterTransaction.Empty.Delete(Key("a"), first.Revision));
        var gone = await ReadAsync(arbiter, [Key("a")]);
        var stale = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), first.Revision, Bytes("stale")));
        var again = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("a"), ArbiterRevision.Absent, Bytes("2")));

        Assert.Equal(ArbiterCommitStatus.Committed, delete.Status);
        Assert.False(gone.Entries[0].Exists);
        Assert.Equal(ArbiterCommitStatus.Conflict, stale.Status);
        Assert.True(again.Revision.CompareTo(first.Revision) > 0);
    }

    [Fact]
    public async Task Commit_LargestTransaction_IsAccepted()
    {
        var arbiter = await ConnectAsync();
        var value = new byte[ArbiterLimits.MaxValueBytes];
        new Random(1).NextBytes(value);
        var transaction = ArbiterTransaction.Empty.Put(Key("large"), ArbiterRevision.Absent, value);
        for (var i = 1; i < ArbiterLimits.MaxKeys; i++)
            transaction = transaction.Put(Key($"k{i:d2}"), ArbiterRevision.Absent, Bytes($"{i}"));

        var commit = await CommitAsync(arbiter, transaction);
        var read = await ReadAsync(arbiter, [.. transaction.Writes.Select(w => w.Key)]);

        Assert.Equal(ArbiterCommitStatus.Committed, commit.Status);
        Assert.Equal(value, read.Entries[0].Value.ToArray());
        Assert.Equal("63", Text(read.Entries[63]));
    }

    [Fact]
    public async Task List_Prefix_ReturnsExactlyTheKeysBelowItInOrder()
    {
        var arbiter = await ConnectAsync();
        foreach (var name in new[] { "g/2", "g/10", "h/1", "g0" })
            await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key(name), ArbiterRevision.Absent, Bytes(name)));

        var list = await AnsweredAsync(() => arbiter.ListAsync(Key("g/"), Cancellation));

        Assert.Equal([Key("g/10"), Key("g/2")], list.Entries.Select(e => e.Key));
        Assert.Equal(["g/10", "g/2"], list.Entries.Select(Text));
    }

    /// <summary>A client may build a listing on the one before, and is not told of deletions.</summary>
    [Fact]
    public async Task List_AgainAfterEachKindOfChange_IsWhatReadingTheKeysGives()
    {
        var arbiter = await ConnectAsync();
        string[] keys = [.. Enumerable.Range(10, 40).Select(i => Key($"many/{i}"))];
        (int[] Put, int[] Delete)[] changes =
            [([.. Enumerable.Range(5, 30)], []), ([7], []), ([0, 39], []), ([], [8]), ([1], [9]), ([9], []), ([7], [0, 39])];

        foreach (var (put, delete) in changes)
        {
            var before = (await ReadAsync(arbiter, keys)).Entries;
            var change = put.Aggregate(
                ArbiterTransaction.Empty, (t, i) => t.Put(keys[i], before[i].Revision, Bytes($"{before[i].Revision}")));
            await CommitAsync(arbiter, delete.Aggregate(change, (t, i) => t.Delete(keys[i], before[i].Revision)));

            var listed = await AnsweredAsync(() => arbiter.ListAsync(Key("many/"), Cancellation));

            Assert.Equal(
                (await ReadAsync(arbiter, keys)).Entries.Where(e => e.Exists).Select(e => (e.Key, e.Revision, Text(e))),
                listed.Entries.Select(e => (e.Key, e.Revision, Text(e))));
        }
    }

    [Fact]
    public async Task Commit_ConcurrentIncrements_LoseNone()
    {
        const int Callers = 8, Each = 10;
        var arbiter = await ConnectAsync();
        await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("n"), ArbiterRevision.Absent, Bytes("0")));

        var counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(() => IncrementAsync(arbiter, Key("n"), Each))));
        var value = int.Parse(Text(await ReadOneAsync(arbiter, Key("n"))), System.Globalization.CultureInfo.InvariantCulture);

        // On a busy machine some outcomes are unknown. Only those may count either way.
        Assert.InRange(value, Callers * Each, Callers * Each + counts.Sum(c => c.Unknown));
        Assert.Equal(Callers * Each, counts.SelectMany(c => c.Revisions).Distinct().Count());
    }

    [Fact]
    public async Task Observe_ChangeBelowThePrefix_IsHintedWithItsRevisionOrALaterOne()
    {
        var arbiter = await ConnectAsync();
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        patience.CancelAfter(LastResort.Limit);
        await using var hints = arbiter.ObserveAsync(Key("g/"), patience.Token).GetAsyncEnumerator(patience.Token);
        Assert.True(await hints.MoveNextAsync(), "the observation was not established");

        var commit = await CommitAsync(arbiter, ArbiterTransaction.Empty.Put(Key("g/1"), ArbiterRevision.Absent, Bytes("1")));
        while (hints.Current.Revision.CompareTo(commit.Revision) < 0) Assert.True(await hints.MoveNextAsync());
    }

    [Fact]
    public async Task Requests_OutsideTheLimits_AreRefusedBeforeTheyAreSent()
    {
        var arbiter = await ConnectAsync();
        string[] tooMany = [.. Enumerable.Range(0, ArbiterLimits.MaxKeys + 1).Select(i => Key($"{i}"))];

        await Assert.ThrowsAsync<ArgumentException>(() => arbiter.ReadAsync([], Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(() => arbiter.ReadAsync(tooMany, Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(() => arbiter.ReadAsync([Key("a"), Key("a")], Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(() => arbiter.ReadAsync(["white space"], Cancellation));
        await Assert.ThrowsAsync<ArgumentException>(() => arbiter.CommitAsync(ArbiterTransaction.Empty, Cancellation));
    }

    private static async Task<(List<long> Revisions, int Unknown)> IncrementAsync(IArbiter arbiter, string key, int times)
    {
        var (revisions, unknown, began) = (new List<long>(), 0, TimeProvider.System.GetTimestamp());
        while (revisions.Count < times)
        {
            Assert.True(TimeProvider.System.GetElapsedTime(began) < LastResort.Limit, $"only {revisions.Count} of {times} were committed");
            var entry = await ReadOneAsync(arbiter, key);
            var next = int.Parse(Text(entry), System.Globalization.CultureInfo.InvariantCulture) + 1;
            var commit = await arbiter.CommitAsync(ArbiterTransaction.Empty.Put(key, entry.Revision, Bytes($"{next}")), Cancellation);
            if (commit.Status == ArbiterCommitStatus.Committed) revisions.Add(commit.Revision.Value);
            if (commit.Status == ArbiterCommitStatus.Unknown) unknown++;
        }

        return (revisions, unknown);
    }

    /// <summary>Commits, however long an election takes. For keys that only this caller writes.</summary>
    protected static async Task<ArbiterCommit> CommitAsync(IArbiter arbiter, ArbiterTransaction transaction)
    {
        var isDoubtful = false;
        var commit = await UntilAsync(
            () => arbiter.CommitAsync(transaction, Cancellation),
            c =>
            {
                isDoubtful |= c.Status == ArbiterCommitStatus.Unknown;
                return c.Status is ArbiterCommitStatus.Committed or ArbiterCommitStatus.Conflict;
            });
        // The conflict is with this same transaction, applied after the client gave up on it.
        return isDoubtful && commit.Status == ArbiterCommitStatus.Conflict
            && transaction.Writes.Zip(commit.Current).All(w => IsDone(w.First, w.Second))
            ? ArbiterCommit.Committed(commit.Current.Max(e => e.Revision)) : commit;
    }

    /// <summary>Reads one key, however long an election takes.</summary>
    protected static async Task<ArbiterEntry> ReadOneAsync(IArbiter arbiter, string key) =>
        (await ReadAsync(arbiter, [key])).Entries.Single();

    private static Task<ArbiterRead> ReadAsync(IArbiter arbiter, IReadOnlyList<string> keys) =>
        AnsweredAsync(() => arbiter.ReadAsync(keys, Cancellation));

    private static Task<ArbiterRead> AnsweredAsync(Func<Task<ArbiterRead>> read) => UntilAsync(read, r => r.IsAvailable);

    private static async Task<T> UntilAsync<T>(Func<Task<T>> ask, Func<T, bool> isAnswer)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var answer = await ask();
            if (isAnswer(answer)) return answer;
            Assert.True(TimeProvider.System.GetElapsedTime(began) < LastResort.Limit,
                $"expected an answer of the arbiter within {LastResort.Limit}, last: {answer}");
        }
    }

    private static bool IsDone(ArbiterWrite write, ArbiterEntry now) => write.Kind switch
    {
        ArbiterWriteKind.Put => now.Exists && now.Value.Span.SequenceEqual(write.Value.Span),
        ArbiterWriteKind.Delete => !now.Exists,
        _ => now.Revision == write.Expected,
    };
}
