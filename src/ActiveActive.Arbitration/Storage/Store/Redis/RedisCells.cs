using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Globalization;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Calls the scripts of format 2, as <see cref="ICellStore"/> describes them. Safe for concurrent use.</summary>
/// <remarks>A script may only touch declared keys, and only the store knows which cells come next. So it answers with their names, and is
/// called again.</remarks>
internal sealed class RedisCells(ScriptedStore store, StrongKeys keys) : ICellReader
{
    private const int MaxAttempts = 8;
    private const int StandingFields = 11;

    private readonly ConcurrentDictionary<GroupId, string> _generations = new();

    public static StoreScript Change { get; } = GroupScripts.Of("cells-change");

    public static StoreScript Query { get; } = GroupScripts.Of("cells-query");

    /// <summary>The generation of a group's cells when it was last seen: a guess that saves a round trip.</summary>
    public string GenerationOf(GroupId group) => _generations.GetValueOrDefault(group, string.Empty);

    public void OnGeneration(GroupId group, string generation) => _generations[group] = generation;

    /// <param name="group">The group.</param>
    /// <param name="holder">Who asks.</param>
    /// <param name="request">The request.</param>
    /// <param name="life">The store incarnation settled at admission.</param>
    /// <param name="cancellationToken">Gives up waiting.</param>
    public async Task<CellStanding?> ExecuteAsync(
        GroupId group, StoreHolder holder, CellRequest request, string life, CancellationToken cancellationToken)
    {
        var (kind, rest) = Arguments(request);
        var isAny = holder.Incarnation.Length == 0;
        var answer = await AskAsync(group, (generation, merging, asked) =>
        {
            var (copy, names) = request switch
            {
                BeginCopy begin => (string.Create(CultureInfo.InvariantCulture, $"{holder.Epoch.Value}.{begin.Attempt}"), []),
                ReceiveChanges part => (part.Copy, [.. part.Cells.Select(cell => cell.Name)]),
                _ => (merging, asked),
            };
            string[] generations = request is ReceiveChanges ? [copy] : copy.Length > 0 ? [generation, copy] : [generation];
            RedisKey[] all =
            [
                keys.Log(group), keys.Generations(group), .. keys.Set(group, generation), .. keys.Set(group, copy.Length > 0 ? copy : "-"),
                .. generations.SelectMany(each => names.Select(name => keys.Cell(group, each, name))),
            ];
            RedisValue[] arguments =
            [
                kind, isAny ? life : holder.Incarnation, holder.Epoch.Value, holder.Nonce, isAny ? "1" : "", generation, copy, names.Length,
                .. names.Select(name => (RedisValue)name), .. rest,
            ];
            return store.RunAsync(Change, all, arguments, cancellationToken);
        }).ConfigureAwait(false);
        return answer is null ? null : Standing(answer);
    }

    public async Task<CellStanding?> DescribeAsync(GroupId group, StoreHolder holder, CancellationToken cancellationToken) =>
        await QueryAsync(group, holder, "standing", [], cancellationToken).ConfigureAwait(false) is { } answer ? Standing(answer) : null;

    public async Task<ChangePage?> ReadChangesAsync(GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken)
    {
        if (await QueryAsync(group, holder, "changes", [after], cancellationToken).ConfigureAwait(false) is not { } answer) return null;
        var (count, pairs) = ((int)answer[StandingFields + 1], answer.Skip(StandingFields + 2).Chunk(2).ToArray());
        return new(
            Standing(answer), (long)answer[StandingFields],
            [.. pairs.Take(count).Select(pair => Cell((string)pair[0]!, (RedisResult[])pair[1]!))],
            [.. pairs.Skip(count).Select(pair => new RecordBatch((long)pair[0], [.. ((RedisResult[])pair[1]!).Chunk(2).Select(Record)]))]);

        static StoredRecord Record(RedisResult[] pair) => StoredRecord.Read(Key((byte[])pair[0]!), (byte[])pair[1]!);
    }

    public async Task<IReadOnlyList<StoredRecord>?> ReadRecordsAsync(
        GroupId group, StoreHolder holder, IReadOnlyList<UInt128> wanted, CancellationToken cancellationToken)
    {
        RedisValue[] arguments = [.. wanted.Select(key => (RedisValue)StoredRecord.Encode(key))];
        if (await QueryAsync(group, holder, "records", arguments, cancellationToken).ConfigureAwait(false) is not { } answer) return null;
        var found = new List<StoredRecord>();
        for (var i = 0; i < wanted.Count; i++)
            if ((byte[])answer[i]! is { Length: > 0 } value) found.Add(StoredRecord.Read(wanted[i], value));
        return found;
    }

    public async Task<IReadOnlyList<RecordKeys>?> ReadKeysAsync(
        GroupId group, StoreHolder holder, long after, CancellationToken cancellationToken) =>
        (await QueryAsync(group, holder, "keys", [after], cancellationToken).ConfigureAwait(false))?.Chunk(3).Select(batch =>
            new RecordKeys((long)batch[0], (long)batch[1], [.. ((byte[])batch[2]!).Chunk(StoredRecord.KeyBytes).Select(Key)])).ToArray();

    /// <summary>Reads the fields of a cell's hash. A patch that is missing is read as an empty one, which fits no state.</summary>
    public static StoredCell Cell(string name, RedisResult[] fields) =>
        StrongRecords.CellOf(name, fields.Chunk(2).Select(pair => ((string)pair[0]!, (ReadOnlyMemory<byte>)(byte[])pair[1]!)));

    private static UInt128 Key(byte[] bytes) => BinaryPrimitives.ReadUInt128LittleEndian(bytes);

    private static (string Kind, RedisValue[] Values) Arguments(CellRequest request) => request switch
    {
        TidyCells tidy => ("tidy", [tidy.ExpiredUpTo, tidy.GravesUpTo, tidy.MostGraves]),
        BeginCopy begin => ("begin", [begin.IsFull ? "1" : "", begin.Since, begin.Term]),
        ReceiveChanges part =>
            ("receive", [part.Cursor, part.Reach, part.Term, .. part.Cells.SelectMany(Arguments), .. part.Batches.SelectMany(Arguments)]),
        _ => throw new ArgumentOutOfRangeException(nameof(request)),
    };

    private static IEnumerable<RedisValue> Arguments(StoredCell cell)
    {
        List<RedisValue> fields = cell.HasOnlyResults ? [] : ["s", cell.State];
        if (cell.Patches.Count > 0) fields.AddRange(["n", cell.Patches.Count]);
        foreach (var (index, patch) in cell.Patches.Index()) fields.AddRange([StrongRecords.PatchField(index + 1), patch]);
        foreach (var (operation, record) in cell.Results) fields.AddRange([$"o{operation.Value}", record]);
        return [cell.Place, fields.Count, .. fields];
    }

    private static IEnumerable<RedisValue> Arguments(RecordBatch batch) =>
        [batch.Place, batch.Records.Count, .. batch.Records.SelectMany(r => (RedisValue[])[StoredRecord.Encode(r.Key), r.Value])];

    private static CellStanding Standing(RedisResult[] answer)
    {
        var (flags, copy) = ((string)answer[4]!, (string)answer[5]!);
        return new((string)answer[0]!, (long)answer[1], new((string)answer[2]!), (long)answer[3])
        {
            IsFormatTwo = Has('t'), IsSettled = Has('s'), IsMerging = Has('m'), IsSound = Has('o'), HasMore = Has('x'),
            Copy = copy.Length == 0
                ? null : new(copy, (string?)answer[6] == "1", (long)answer[7], (long)answer[8], (long)answer[9], (string)answer[10]!),
        };

        bool Has(char flag) => flags.Contains(flag, StringComparison.Ordinal);
    }

    private Task<RedisResult[]?> QueryAsync(
        GroupId group, StoreHolder holder, string kind, RedisValue[] rest, CancellationToken cancellationToken) =>
        AskAsync(group, (generation, _, names) => store.QueryAsync(
            Query,
            [keys.Log(group), keys.Generations(group), .. keys.Set(group, generation),
                .. names.Select(n => keys.Cell(group, generation, n))],
            [kind, holder.Incarnation, holder.Epoch.Value, holder.Nonce, generation, names.Length, .. names.Select(n => (RedisValue)n),
                .. rest],
            cancellationToken));

    /// <param name="group">The group.</param>
    /// <param name="call">Calls a script with a generation, the copy being merged, and names of cells.</param>
    /// <returns>The answer after its status; null if it was refused.</returns>
    private async Task<RedisResult[]?> AskAsync(GroupId group, Func<string, string, string[], Task<RedisResult>> call)
    {
        var (generation, merging, names) = (GenerationOf(group), string.Empty, Array.Empty<string>());
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var answer = (RedisResult[])(await call(generation, merging, names).ConfigureAwait(false))!;
            if ((string?)answer[0] != "cells") return (string?)answer[0] == "ok" ? answer[1..] : null;
            (generation, merging, names) = ((string)answer[1]!, (string)answer[2]!, [.. answer.Skip(3).Select(name => (string)name!)]);
            OnGeneration(group, generation);
        }

        throw new StoreException(CallOutcome.NotApplied, $"the cells of group {group} changed during each of {MaxAttempts} attempts.");
    }
}
