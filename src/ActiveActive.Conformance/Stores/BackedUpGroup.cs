using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.Conformance;

/// <summary>The one group of an installation. Writes to it as a holder does, and keeps in dictionaries what it must then have.</summary>
internal sealed class BackedUpGroup : IAsyncDisposable
{
    public const string Term = "0123456789ab";

    private static readonly StoreHolder Holder = new("a0", new Epoch(1), "n");
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);

    private readonly DurableStrongStore _store;
    private readonly Random _random = new(1);
    private readonly Dictionary<string, byte[]> _states = [];
    private readonly Dictionary<(string Cell, OperationId Id), string?> _results = [];

    private BackedUpGroup(string connection) => _store = Open(connection, Service, Arbiter);

    public static GroupId Id { get; } = new(0);

    public static SiteId Site { get; } = SiteId.Parse("a");

    public string Service { get; } = $"s{Guid.NewGuid():N}";

    public VolatileArbiter Arbiter { get; } = new();

    public bool IsFormatTwo { get; set; }

    /// <summary>Whether the store is told that entries are committed.</summary>
    public bool Commits { get; set; } = true;

    public long Last { get; private set; }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public static DurableStrongStore Open(string connection, string service, IArbiter arbiter) =>
        TestStore.OpenStrong(TestStore.OptionsOf(connection, StoreDurability.None), service, new(arbiter, Site, 1, () => "a0"));

    public static async Task<BackedUpGroup> CreateAsync(string connection, bool isFormatTwo)
    {
        var group = new BackedUpGroup(connection) { IsFormatTwo = isFormatTwo };
        await group._store.PrepareAsync([Id], Cancelled);
        await group.Arbiter.CommitAsync(OwnershipOperations.Create([Id], [new(Site, "a0")], _ => Site), Cancelled);
        await group.ExecuteAsync(Request(StoreRequestKind.Fence));
        return group;
    }

    public CommitBody Put(int cell, int bytes) => Body(NameOf(cell), Bytes(bytes), 1);

    public CommitBody Clear(int cell) => Body(NameOf(cell), [], 1);

    /// <summary>Changes a few bytes, which is a patch in format 2.</summary>
    public CommitBody Change(int cell, int results = 1)
    {
        if (_states.GetValueOrDefault(NameOf(cell)) is not { Length: > 0 } before) return Put(cell, 1_000);
        var body = Body(NameOf(cell), [.. before, .. Bytes(10)], results);
        return IsFormatTwo ? body with { IsPatch = true, State = BytePatch.Between(before, body.State.Span)! } : body;
    }

    /// <summary>Any write. They go to few cells, so that one gets several.</summary>
    public CommitBody Any(int cells) => (_random.Next(6), _random.Next(cells / 10) * 10) switch
    {
        (0, var cell) => Clear(cell),
        (1, var cell) => Put(cell, 1_000),
        (_, var cell) => Change(cell),
    };

    public async Task WriteAsync(params CommitBody[] bodies)
    {
        var committed = Commits ? Last + bodies.Length : 0;
        await ExecuteAsync(Request(StoreRequestKind.Append) with
        {
            After = Last,
            Committed = committed,
            Trim = committed,
            Entries = [.. bodies.Select((body, i) => new LogEntry(Holder.Epoch, Last + 1 + i, default, body.Encode()))],
        });
        Last += bodies.Length;
    }

    public async Task TrimAsync(long? upTo = null) =>
        Assert.Equal(upTo ?? Last, (await ExecuteAsync(Request(StoreRequestKind.Trim) with { Trim = upTo ?? Last })).Confirmed);

    /// <summary>Has the store forget deleted states.</summary>
    public async Task TidyAsync(bool expiresResults = false)
    {
        var tidy = new TidyCells(expiresResults ? Now.ToUnixTimeMilliseconds() : -1, Last, 0);
        for (var hasMore = true; hasMore;) hasMore = (await ((ICellStore)_store).ExecuteAsync(Id, Holder, tidy, Cancelled))!.HasMore;
        if (expiresResults)
            foreach (var key in _results.Keys) _results[key] = null;
    }

    /// <summary>Another store has every state and result that was written here, and none that was deleted.</summary>
    public async Task RequireInAsync(DurableStrongStore store, StoreHolder holder)
    {
        var (wrong, results) = (new List<string>(), _results.ToLookup(result => result.Key.Cell));
        foreach (var states in _states.Chunk(64))
            wrong.AddRange((await Task.WhenAll(states.Select(state => CompareAsync(state.Key, state.Value)))).SelectMany(each => each));
        Assert.Empty(wrong);

        async Task<IEnumerable<string>> CompareAsync(string name, byte[] state)
        {
            var cell = (await store.ReadCellAsync(Id, holder, name, Cancelled))!;
            UInt128[] keys = [.. results[name].Select(result => StoredRecord.KeyOf(name, result.Key.Id))];
            var found = (await ((ICellStore)store).ReadRecordsAsync(Id, holder, keys, Cancelled))!.Select(r => (r.Key, r.Value))
                .Concat(cell.Results.Select(r => (Key: StoredRecord.KeyOf(name, r.Key), r.Value)))
                .ToDictionary(r => r.Key, r => Encoding.ASCII.GetString(r.Value.Span[8..]));
            return results[name].Where((result, i) => found.GetValueOrDefault(keys[i]) != result.Value).Select(r => $"result {r.Key}")
                .Concat(cell.State.Span.SequenceEqual(state) ? [] : [$"{name} differs: {cell.State.Length} bytes for {state.Length}"]);
        }
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    private static string NameOf(int cell) => $"cell/{cell:0000}";

    private static StoreRequest Request(StoreRequestKind kind) =>
        new(1, kind, Holder.Epoch, Holder.Nonce) { StoreIncarnation = Holder.Incarnation };

    private byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        _random.NextBytes(bytes);
        return bytes;
    }

    private CommitBody Body(string cell, byte[] state, int count)
    {
        _states[cell] = state;
        var results = new List<StoredResult>();
        while (results.Count < count)
        {
            var (id, result) = (OperationId.Parse($"o{_results.Count}"), $"result {_results.Count}");
            _results.Add((cell, id), result);
            results.Add(StoredResult.Create(id, Now, Encoding.ASCII.GetBytes(result)));
        }

        return !IsFormatTwo ? new(cell, results, [], state) : new(cell, [], [], state)
        {
            Term = Term, Records = [.. results.Select(r => new StoredRecord(StoredRecord.KeyOf(cell, r.Operation), r.Record))],
        };
    }

    private async Task<LogReply> ExecuteAsync(StoreRequest request)
    {
        var reply = await _store.ExecuteAsync(Id, request, Cancelled);
        Assert.Equal(LogStatus.Accepted, reply.Status);
        return reply;
    }
}
