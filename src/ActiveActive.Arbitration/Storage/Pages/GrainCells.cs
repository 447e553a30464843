namespace ActiveActive.Arbitration;

/// <summary>The cells of one grain under a lease, by the names of states. Writes wait for room. Used by one thread at a time.</summary>
internal sealed class GrainCells(IStateHost engine, GrainId grain, GrainRecords kept)
{
    private static readonly TimeSpan RoomPause = TimeSpan.FromMilliseconds(5);

    public GrainId Grain => grain;

    public long Epoch => kept.Held.Token.Epoch;

    public int MaxBytes => engine.Format.MaxStateBytes;

    /// <summary>The setting that limits it.</summary>
    public string Limit => engine.Format.StateLimit;

    /// <summary>Whether the activation or its hold has ended, so that no write will ever succeed.</summary>
    public bool AreGone => kept.AreGone;

    /// <summary>Lets go of the cells in memory, as the end of an activation does.</summary>
    public void Release() => kept.Dispose();

    /// <summary>Reads a cell, which then stays in memory.</summary>
    public Task<StateRecord> ReadAsync(string state) => kept.ReadAsync(StateRecord.CellOf(Grain, state));

    /// <returns>The new ETag.</returns>
    public async Task<string?> WriteAsync(string state, byte[] bytes, string? eTag, Envelope? envelope = null) =>
        (await RunAsync(RecordRequest.ToWrite(StateRecord.CellOf(Grain, state), bytes, eTag, envelope ?? Envelope.None))).ETagOf(bytes);

    public Task<RecordAnswer> RunAsync(RecordRequest request) => WithRoomAsync(() => kept.RunAsync(request));

    /// <summary>Reads a cell that does not stay in memory.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadAsideAsync(string state) =>
        (await AsideAsync(RecordVerb.Read, state, [])).Record.Bytes;

    /// <summary>Overwrites such a cell, or deletes it.</summary>
    public Task WriteAsideAsync(string state, byte[] bytes) => AsideAsync(RecordVerb.Write, state, bytes);

    /// <summary>Uses any cells of a resident's group.</summary>
    public Task<T> AsideAsync<T>(Func<HeldRecords, Task<T>> use) => WithRoomAsync(async () =>
    {
        using var records = new HeldRecords(engine, kept.Held, kept);
        return await use(records);
    });

    /// <exception cref="StateUnreadableException">The decoder has refused it.</exception>
    public T Decode<T>(string state, ReadOnlyMemory<byte> bytes, Func<ReadOnlyMemory<byte>, T> decode)
    {
        try
        {
            return decode(bytes);
        }
        catch (FormatException error)
        {
            throw Unreadable(state, error.Message);
        }
    }

    public StateUnreadableException Unreadable(string state, string reason) =>
        new($"the state '{state}' of {Grain} cannot be read and is left as it is: {reason}");

    private Task<RecordAnswer> AsideAsync(RecordVerb verb, string state, byte[] bytes) =>
        RunAsync(new(verb, StateRecord.CellOf(Grain, state)) { Bytes = bytes, ETag = StateRecord.AnyETag, IsAside = true });

    private async Task<T> WithRoomAsync<T>(Func<Task<T>> write)
    {
        for (var began = engine.Clock.GetTimestamp(); ; await Task.Delay(RoomPause, engine.Clock))
        {
            try
            {
                return await write();
            }
            catch (OverloadedException) when (engine.Clock.GetElapsedTime(began) < engine.Options.Timings.Duration)
            {
                // Not applied: the group has too much in flight.
            }
        }
    }
}
