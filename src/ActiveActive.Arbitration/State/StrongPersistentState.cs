using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Orleans.Runtime;

namespace ActiveActive.Arbitration;

/// <summary>
/// Strong state behind Orleans' own interface, so grains migrate unchanged: a mutable object that <see cref="WriteStateAsync()"/> commits.
/// </summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class StrongPersistentState<T>(IStrongState<T> state, IStrongStateCodec codec, Func<bool> isNew, Action end)
    : IPersistentState<T> where T : class, new()
{
    /// <summary>What the grain works on. Nobody else writes the state while the grain is active.</summary>
    private T? _copy;
    private bool _isCleared;
    private ExceptionDispatchInfo? _failure;

    /// <inheritdoc/>
    public T State
    {
        get
        {
            // Only the owner may look at it, and only while it owns it.
            var now = state.Value;
            return _copy ??= CopyOf(now);
        }
        set => _copy = value ?? throw new StateNotKeptException("a state cannot be null. Clear it, or set a new one.");
    }

    /// <inheritdoc/>
    public string Etag => state.Token.ToString();

    /// <summary>
    /// Whether it was ever written. A cleared state counts as existing again in later activations, with default values. That is safer than
    /// mistaking a state that happens to have those values, such as a sold-out hall, for one that needs filling.
    /// </summary>
    public bool RecordExists => !isNew() && !_isCleared;

    /// <inheritdoc/>
    public Task ReadStateAsync()
    {
        (_copy, _failure) = (CopyOf(state.Value), null);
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
            var written = CopyOf(State);
            await state.ReplaceAsync(_ => (written, true));
        }
        catch (Exception error)
        {
            _failure ??= ExceptionDispatchInfo.Capture(error);
            end();
            throw;
        }

        _isCleared = false;
    }

    /// <inheritdoc/>
    public async Task ClearStateAsync()
    {
        await state.ReplaceAsync(_ => (new T(), true));
        (_copy, _isCleared, _failure) = (new T(), true, null);
    }

    private T CopyOf(T value) => codec.Decode<T>(codec.Encode(value));
}
