using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace ActiveActive.Replication;

/// <summary>
/// Replicated state behind Orleans' own interface, so that an existing grain works unchanged. The grain changes the object freely, and
/// <see cref="WriteStateAsync()"/> writes the difference. The other site's writes appear in the object before the next change, and are
/// kept in any case.
/// </summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class ReplicatedPersistentState<T>(ReplicatedClassState<T> state) : IPersistentState<T> where T : class
{
    /// <summary>How many earlier objects are kept alive, even if the grain may have dropped them.</summary>
    private const int MostKept = 4;

    /// <summary>Keeps an object for as long as the grain has one of its members.</summary>
    private readonly ConditionalWeakTable<object, T> _owners = [];

    private readonly List<Held> _earlier = [];
    private readonly Queue<T> _kept = [];
    private Held? _current;
    private T? _copy;
    private T? _of;
    private Task _writing = Task.CompletedTask;
    private ExceptionDispatchInfo? _failure;

    /// <summary>While a write is in flight, an object that equals what was read may have been changed back by another call.</summary>
    private bool _isInFlight;

    /// <inheritdoc/>
    public T State
    {
        get
        {
            var now = state.Value;
            // A caller that has begun to change the object keeps it.
            if (_current is not { } current || (!ReferenceEquals(now, _of) && !_isInFlight && !IsChanged(current, _copy!))) Take(now);
            return _copy!;
        }
        set
        {
            if (value is null) throw new StateNotKeptException("a state cannot be null. Clear it, or set a new one.");
            if (_current is null) Take(state.Value);
            if (ReferenceEquals(value, _copy)) return;
            if (_earlier.Find(held => held.Copy.TryGetTarget(out var copy) && ReferenceEquals(copy, value)) is { } known)
            {
                _earlier.Remove(known);
                _current = known;
            }

            _copy = value;
            _current!.Copy.SetTarget(value);
        }
    }

    /// <inheritdoc/>
    public string? Etag => RecordExists ? state.Version.ToString(CultureInfo.InvariantCulture) : null;

    /// <inheritdoc/>
    public bool RecordExists => state.IsThere;

    /// <inheritdoc/>
    public Task ReadStateAsync()
    {
        _earlier.Clear();
        _kept.Clear();
        (_current, _failure) = (null, null);
        Take(state.Value);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    /// <remarks>After a failed write, all further writes of the activation fail until the state is reread: the object holds changes that
    /// were reported as failed, and that callers may have retried in another site.</remarks>
    public async Task WriteStateAsync()
    {
        // One at a time: each reports the outcome of all changes made before its turn.
        var (before, turn) = (_writing, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        _writing = turn.Task;
        await before;
        try
        {
            _failure?.Throw();
            // Earlier objects that the grain still holds count too; what it did not touch stays.
            foreach (var held in _earlier.ToArray())
                if (held.Copy.TryGetTarget(out var copy)) await WriteAsync(held, copy);
            var current = State;
            await WriteAsync(_current!, current);
            // Unless something else was merged, the grain keeps the same object.
            if (ReferenceEquals(_copy, current) && !IsChanged(_current!, state.Value)) _of = state.Value;
        }
        catch (Exception error)
        {
            _failure ??= ExceptionDispatchInfo.Capture(error);
            state.End();
            throw;
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <inheritdoc/>
    public async Task ClearStateAsync()
    {
        await state.ClearAsync();
        await ReadStateAsync();
    }

    private async Task WriteAsync(Held held, T copy)
    {
        var written = state.Encode(copy);
        if (state.IsThere && written.AsSpan().SequenceEqual(held.Read)) return;
        _isInFlight = true;
        try
        {
            await state.WriteAsync(held.Read, written);
            held.Read = written;
        }
        finally
        {
            _isInFlight = false;
        }
    }

    private bool IsChanged(Held held, T copy) => !state.Encode(copy).AsSpan().SequenceEqual(held.Read);

    private void Take(T now)
    {
        _earlier.RemoveAll(held => !held.Copy.TryGetTarget(out _));
        if (_current is not null)
        {
            _earlier.Add(_current);
            _kept.Enqueue(_copy!);
            if (_kept.Count > MostKept) _kept.Dequeue();
        }

        var read = state.Encode(now);
        (_copy, _of) = (state.Decode(read), now);
        _current = new Held(new WeakReference<T>(_copy), read);
        foreach (var member in state.MembersOf(_copy)) _owners.AddOrUpdate(member, _copy);
    }

    /// <summary>An object handed to the grain.</summary>
    private sealed class Held(WeakReference<T> copy, byte[] read)
    {
        public WeakReference<T> Copy => copy;

        /// <summary>Its stored form, as last written.</summary>
        public byte[] Read { get; set; } = read;
    }
}
