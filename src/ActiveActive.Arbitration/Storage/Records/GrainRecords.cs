namespace ActiveActive.Arbitration;

/// <summary>Records that stay in their holder's memory until this is disposed of. Used by one thread at a time.</summary>
internal abstract class GrainRecords : IStateRecords, IDisposable
{
    /// <summary>Only for users that end with their hold.</summary>
    public abstract HeldGroup Held { get; }

    /// <summary>Whether no request will ever succeed again.</summary>
    public abstract bool AreGone { get; }

    public abstract Task<RecordAnswer> RunAsync(RecordRequest request);

    public async Task<StateRecord> ReadAsync(string cell) => (await RunAsync(new(RecordVerb.Read, cell))).Record;

    public async Task<StateRecord> SeedAsync(string cell, byte[] bytes) =>
        (await RunAsync(new(RecordVerb.Seed, cell) { Bytes = bytes })).Record;

    public async Task<string?> WriteAsync(string cell, byte[] bytes, string? eTag) =>
        (await RunAsync(RecordRequest.ToWrite(cell, bytes, eTag, Envelope.None))).ETagOf(bytes);

    public abstract void Dispose();

    protected static OwnerUnreachableException Ended(string cell) =>
        new($"the activation that had {cell} has ended: call the grain again.");
}
