using System.Diagnostics.CodeAnalysis;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Replicated state of a class that does not merge by itself.</summary>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class ReplicatedClassState<T>(
    IGrainContext context, IReplicatedState<MergedValue> merged, MergedClass classes) : IReplicatedState<T>, IImportingState where T : class
{
    private MergedValue? _of;
    private T? _value;
    private Action<StateMerged<T>>? _handlers;
    private ActiveActiveException? _refusal;

    /// <inheritdoc/>
    public event Action<StateMerged<T>>? Merged
    {
        add
        {
            if (_handlers is null) merged.Merged += Tell;
            _handlers += value;
        }

        remove
        {
            _handlers -= value;
            if (_handlers is null) merged.Merged -= Tell;
        }
    }

    /// <inheritdoc/>
    public T Value
    {
        get
        {
            RequireImported();
            var now = merged.Value;
            if (!ReferenceEquals(now, _of) || _value is null) (_value, _of) = (classes.Read<T>(now), now);
            return _value;
        }
    }

    /// <inheritdoc/>
    public ulong Version => merged.Version;

    /// <inheritdoc/>
    public Task<bool> ApplyAsync(
        Func<T, MutationContext, T> mutation, ReplicatedWrite write = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(mutation);
        RequireImported();
        return merged.ApplyAsync((now, m) => classes.Change<T>(now, value => mutation(value, m), m), write, cancellationToken);
    }

    /// <inheritdoc cref="IImportingState.IsThere"/>
    public bool IsThere
    {
        get
        {
            RequireImported();
            return MergedClass.IsThere(merged.Value);
        }
    }

    /// <summary>The objects that a value has as members.</summary>
    public IEnumerable<object> MembersOf(T value) => classes.MembersOf(value);

    /// <summary>A value's stored form.</summary>
    public byte[] Encode(T value) => classes.Encode(value);

    /// <summary>Decodes a stored form.</summary>
    public T Decode(byte[] bytes) => classes.Decode<T>(bytes);

    /// <summary>Writes the difference between two stored values, regardless of the current state.</summary>
    /// <param name="before">What was read.</param>
    /// <param name="after">The changed value.</param>
    public Task WriteAsync(byte[] before, byte[] after) => ApplyAsync((now, m) => classes.Write<T>(now, before, after, m));

    /// <summary>Resets the state.</summary>
    public Task ClearAsync() => ApplyAsync(MergedClass.Clear);

    /// <summary>Deactivates once the current calls finish, so that later calls start from the stored state.</summary>
    public void End() =>
        context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "a write of its state has failed"));

    /// <inheritdoc/>
    public async Task ImportAsync(IFormerStates former, IImportedState from)
    {
        try
        {
            await SeedAsync(former, from);
        }
        catch (ActiveActiveException error)
        {
            // If thrown here, callers would see a failed activation and not learn that nothing was applied.
            _refusal = error;
        }
    }

    /// <summary>Seeds the grain with each site's state from before the migration, once per site.</summary>
    /// <exception cref="ActiveActiveException">A site did not answer; nothing changed. Continuing without it could later resurrect data
    /// removed meanwhile.</exception>
    private async Task SeedAsync(IFormerStates former, IImportedState from)
    {
        var missing = former.Sites.Where(site => !MergedClass.IsImported(merged.Value, site)).ToArray();
        var found = new List<(SiteId Site, T? State)>();
        foreach (var site in missing) found.Add((site, await former.ReadAsync<T>(site, from, context.GrainId)));
        // Nothing is stored for a grain that never existed.
        if (missing.Length == former.Sites.Count && found.TrueForAll(f => f.State is null)) return;
        foreach (var (site, had) in found) await merged.ApplyAsync((now, m) => classes.Import(now, site, had, m));
    }

    private Task<bool> ApplyAsync(Func<MergedValue, MutationContext, MergedValue> change)
    {
        RequireImported();
        return ToldFailures.TellAsync(merged.ApplyAsync(change));
    }

    private void RequireImported()
    {
        if (_refusal is null) return;
        // The next call gets a new activation, which tries again.
        context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "its former state could not be read"));
        // Another site could not read it either.
        throw CallEffects.Refuse<Exception>(_refusal is StateNotKeptException or StateUnreadableException
            ? new StateUnreadableException(_refusal.Message) : new SiteUnavailableException(_refusal.Message));
    }

    private void Tell(StateMerged<MergedValue> merge) =>
        _handlers?.Invoke(new StateMerged<T>(classes.Read<T>(merge.Before), classes.Read<T>(merge.Now)));
}

/// <summary>A state that may need importing.</summary>
internal interface IImportingState
{
    /// <summary>Imports it, unless already done. Runs before the grain takes calls.</summary>
    Task ImportAsync(IFormerStates former, IImportedState from);

    /// <summary>Whether it was written since it was cleared.</summary>
    /// <exception cref="ActiveActiveException">The former state could not be read.</exception>
    bool IsThere { get; }
}
