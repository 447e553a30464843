using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>A group's <see cref="IStateRecords"/> for code outside its grains: a stateless worker, or a library.</summary>
[Alias("aa.IGroupRecordsGrain")]
internal interface IGroupRecordsGrain : IGrainWithStringKey
{
    [Alias("Read"), ReadOnly]
    Task<StateRecord> ReadAsync(string cell);

    [Alias("Write")]
    Task<string?> WriteAsync(string cell, [Immutable] byte[] bytes, string? eTag);

    [Alias("Seed")]
    Task<StateRecord> SeedAsync(string cell, [Immutable] byte[] bytes);

    /// <summary>A position of the group's log that no acknowledged write is beyond.</summary>
    [Alias("ReadCommitted"), ReadOnly]
    Task<long> ReadCommittedAsync();

    /// <summary>
    /// Writes an empty entry if a silent store keeps an idle log from being trimmed. Only a write takes it out of the set.
    /// </summary>
    [Alias("Nudge")]
    Task NudgeAsync();

    /// <inheritdoc cref="CellListing.ReadAsync"/>
    [Alias("List")]
    Task<ListedCells> ListAsync(long after);

    /// <inheritdoc cref="CellListing.PeekAsync"/>
    [Alias("Peek")]
    Task<ReadOnlyMemory<byte>> PeekAsync(string cell);
}

/// <inheritdoc cref="IGroupRecordsGrain"/>
[GrainType(Type), GlobalSingleInstance, Reentrant]
internal sealed class GroupRecordsGrain(IStateHost engine, StrongGrains strong) : Grain, IGroupRecordsGrain
{
    public const string Type = "aa.strong-records";

    /// <summary>The records of a group, wherever it is held.</summary>
    public static IStateRecords Of(IGrainFactory grains, GroupId group, int groups) =>
        new Remote(grains.GetGrain<IGroupRecordsGrain>(StrongGroups.KeyIn(Type, group, groups)));

    /// <inheritdoc/>
    public Task<StateRecord> ReadAsync(string cell) => UseAsync(cell, records => records.ReadAsync(cell));

    /// <inheritdoc/>
    public Task<string?> WriteAsync(string cell, byte[] bytes, string? eTag)
    {
        engine.Export.RequireOpen();
        return UseAsync(cell, records => records.WriteAsync(cell, bytes, eTag));
    }

    /// <inheritdoc/>
    public Task<StateRecord> SeedAsync(string cell, byte[] bytes) => UseAsync(cell, records => records.SeedAsync(cell, bytes));

    public async Task<long> ReadCommittedAsync()
    {
        var lease = GrainContext.GetComponent<StrongActivation>()!.Lease!;
        await lease.RequireAsync();
        return lease.Held.Tail.End;
    }

    public async Task NudgeAsync()
    {
        var lease = GrainContext.GetComponent<StrongActivation>()!.Lease!;
        await lease.RequireAsync();
        if (engine.Read(_ => lease.Held.Holder.Trimmable == lease.Held.Holder.Committed)) return;
        await CellWriter.CommitWithoutStateAsync(engine, lease.Held, []);
    }

    public Task<ListedCells> ListAsync(long after) => ListAsync(cells => cells.ReadAsync(after));

    public Task<ReadOnlyMemory<byte>> PeekAsync(string cell) => ListAsync(cells => cells.PeekAsync(cell));

    private async Task<T> ListAsync<T>(Func<CellListing, Task<T>> read)
    {
        var lease = GrainContext.GetComponent<StrongActivation>()!.Lease!;
        await lease.RequireAsync();
        return await read(new(engine, lease.Held));
    }

    private async Task<T> UseAsync<T>(string cell, Func<HeldRecords, Task<T>> use)
    {
        var held = GrainContext.GetComponent<StrongActivation>()!.Lease!.Held;
        strong.RequireIn(held.Group, cell);
        using var records = engine.Cells.RecordsOf(held);
        try
        {
            return await use(records);
        }
        catch (Orleans.Storage.InconsistentStateException conflict)
        {
            // Orleans deactivates the first grain that lets this escape, which has to be the one with the stale state.
            throw new ConflictException(conflict.StoredEtag ?? "");
        }
    }

    private sealed class Remote(IGroupRecordsGrain group) : IStateRecords
    {
        public Task<StateRecord> ReadAsync(string cell) => group.ReadAsync(cell);

        public Task<StateRecord> SeedAsync(string cell, byte[] bytes) => group.SeedAsync(cell, bytes);

        public async Task<string?> WriteAsync(string cell, byte[] bytes, string? eTag)
        {
            try
            {
                return await group.WriteAsync(cell, bytes, eTag);
            }
            catch (ConflictException stored)
            {
                throw new Orleans.Storage.InconsistentStateException(
                    $"the state {cell} has changed since it was read.", stored.Message, eTag);
            }
        }
    }
}
