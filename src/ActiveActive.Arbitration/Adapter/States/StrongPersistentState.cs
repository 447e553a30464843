using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Strong state behind Orleans' own interface, so grains migrate unchanged: a mutable object that <see cref="WriteStateAsync()"/> commits.
/// </summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class StrongPersistentState<T>(LeasedState<T> state, IStrongStateCodec codec, IGrainContext grain)
    : IPersistentState<T>, IGrainMigrationParticipant where T : class, new()
{
    /// <summary>What the grain works on. Nobody else writes the state while the grain is active.</summary>
    private T? _copy;

    /// <summary>The object last read or written; it carries the stored members that this release does not know.</summary>
    private T? _stored;

    private ExceptionDispatchInfo? _failure;
    private (long Index, ReadOnlyMemory<byte> State, string Text) _eTag;

    /// <inheritdoc/>
    public T State
    {
        get
        {
            // Only the owner may look at it, and only while it owns it.
            var record = state.Readable;
            return _copy ??= Read(record);
        }
        set => _copy = value ?? throw new StateNotKeptException("a state cannot be null. Clear it, or set a new one.");
    }

    /// <inheritdoc/>
    public string? Etag => state.Readable is var (index, bytes) && Exists(bytes) ? ETagOf(index, bytes) : null;

    /// <inheritdoc/>
    public bool RecordExists => Exists(state.Readable.Bytes);

    /// <inheritdoc/>
    private string MigrationKey => $"aa.state.{state.Name}";

    public Task ReadStateAsync()
    {
        (_copy, _failure) = (Read(state.Readable), null);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    /// <remarks>After a write has failed, all further writes of the activation fail until the state is read again: the object holds
    /// changes that callers were told had failed, and may retry.</remarks>
    public async Task WriteStateAsync()
    {
        try
        {
            _failure?.Throw();
            var written = State;
            codec.Follow(_stored ?? Read(state.Readable), written);
            _stored = written;
            await state.StoreAsync(StrongCell<T>.Encode(codec, written, $"'{state.Name}'"));
        }
        catch (Exception error)
        {
            _failure ??= ExceptionDispatchInfo.Capture(error);
            grain.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "a write of its state has failed"));
            throw;
        }
    }

    /// <inheritdoc/>
    public async Task ClearStateAsync()
    {
        await state.ClearAsync();
        _copy = _stored = new T();
        _failure = null;
    }

    /// <summary>As in Orleans, changes that are not written yet migrate with the grain.</summary>
    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
        if (_copy is null || _failure is not null) return;
        if (_stored is not null) codec.Follow(_stored, _copy);
        dehydrationContext.TryAddValue(MigrationKey, codec.Encode(_copy));
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
        if (rehydrationContext.TryGetValue(MigrationKey, out byte[]? copy)) _copy = codec.Decode<T>(copy);
    }

    /// <summary>Kept, since it takes a digest of the whole state.</summary>
    private string ETagOf(long index, ReadOnlyMemory<byte> bytes)
    {
        if (index != _eTag.Index || !bytes.Equals(_eTag.State)) _eTag = (index, bytes, StateRecord.ETagOf(index, bytes.Span));
        return _eTag.Text;
    }

    private bool Exists(ReadOnlyMemory<byte> bytes) => codec is JsonStrongStateCodec ? StorageForms.HasState(bytes.Span) : !bytes.IsEmpty;

    private T Read(StateRecord record) => _stored = Exists(record.Bytes) ? codec.Decode<T>(record.Bytes) : new T();
}
