using System.Diagnostics.CodeAnalysis;
using ActiveActive.Crdts;

namespace ActiveActive.Replication;

/// <summary>Replicated state of a class that does not merge by itself.</summary>
/// <param name="context">The activation.</param>
/// <param name="merged">The state as it is stored.</param>
/// <param name="of">Its class.</param>
/// <param name="formats">Tells which format may be written.</param>
[SuppressMessage("Performance", "CA1812", Justification = "Made by reflection, closed over the state's type.")]
internal sealed class ReplicatedClassState<T>(
    IGrainContext context, IReplicatedState<MergedValue> merged, MergedClass<T> of, IClassFormats formats)
    : IReplicatedState<T> where T : class
{
    private MergedValue? _of;
    private T? _value;
    private Action<StateMerged<T>>? _handlers;
    private ActiveActiveException? _refusal;

    /// <summary>The sites that had nothing to import. The first write records that, so that they are not asked again.</summary>
    private SiteId[]? _asked;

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
            var now = Stored;
            if (!ReferenceEquals(now, _of) || _value is null) (_value, _of) = (of.Read(now), now);
            return _value;
        }
    }

    /// <inheritdoc/>
    public ulong Version => merged.Version;

    public MergedClass<T> Class => of;

    /// <summary>The writes that the state has seen. Two sites may have seen equally many, but others.</summary>
    public CausalContext Seen => (merged as ReplicatedStateFacet<MergedValue>)?.Loader.Shown.Context ?? CausalContext.Empty;

    /// <summary>The state as it is stored now.</summary>
    /// <exception cref="ActiveActiveException">It could not be read; not applied.</exception>
    public MergedValue Stored
    {
        get
        {
            RequireImported();
            return merged.Value;
        }
    }

    /// <summary>Whether it was written since it was cleared.</summary>
    /// <inheritdoc cref="Stored" path="/exception"/>
    public bool IsThere => MergedClass.IsThere(Stored);

    /// <summary>Why the old data of a site that came later is not imported yet; null if it is.</summary>
    public SiteUnavailableException? PutOff { get; private set; }

    /// <inheritdoc/>
    public Task<bool> ApplyAsync(
        Func<T, MutationContext, T> mutation, ReplicatedWrite write = default, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(mutation);
        // Initial values such as a new Guid are the ones that the grain has seen.
        return ApplyAsync(
            (now, m) => of.Change(now, value => mutation(value, m), m, formats.Format, ReferenceEquals(now, _of) ? _value : null), write,
            cancellationToken);
    }

    /// <summary>Writes an object, regardless of what was merged since it was read.</summary>
    /// <returns>The basis of its next write.</returns>
    public async Task<ClassBasis> WriteAsync(ClassBasis basis, ClassSnapshot after)
    {
        var next = basis;
        await ToldFailures.TellAsync(ApplyAsync(
            (now, m) =>
            {
                (var delta, next) = of.Write(now, basis, after, m, formats.Format);
                return delta;
            },
            default, CancellationToken.None));
        return next;
    }

    /// <summary>Removes the state.</summary>
    public Task<bool> ClearAsync(ReplicatedWrite write = default) =>
        ApplyOnceAsync((now, m) => MergedClass.Clear(now, m, formats.Format), write);

    /// <summary>Writes a change that sets its sums. Format 1 can only add to them.</summary>
    public Task<bool> ResetAsync(Func<T, T> change, ReplicatedWrite write) => ApplyOnceAsync(
        (now, m) => of.Change(now, change, m, ClassFormat.Two, ReferenceEquals(now, _of) ? _value : null, resets: true), write);

    /// <summary>Deactivates once the current calls finish, so that later calls start from the stored state.</summary>
    public void End() =>
        context.Deactivate(new DeactivationReason(DeactivationReasonCode.ApplicationError, "a write of its state has failed"));

    /// <summary>Imports it, unless already done. Runs before the grain takes calls.</summary>
    public async Task ImportAsync(IFormerStates former, IImportedState from)
    {
        try
        {
            await SeedAsync(former, from);
        }
        catch (SiteUnavailableException error) when (former.Sites.Any(site => MergedClass.IsImported(merged.Value, site)))
        {
            // The grain has run without the missing site before that came, and the next activation asks again.
            PutOff = error;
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
        var sites = former.Sites;
        var missing = sites.Where(site => !MergedClass.IsImported(merged.Value, site)).ToArray();
        if (missing.Length == 0) return;
        var found = new List<(SiteId Site, T? State)>();
        // A grain that was imported before a site came has what all sites shared.
        var isFirst = missing.Length == sites.Count;
        foreach (var site in missing)
            found.Add((site, await former.ReadAsync<T>(site, from, context.GrainId, withShared: isFirst && site == sites[0])));
        if (!isFirst && found.Exists(f => f.State is not null))
            found = await WithoutCopiesAsync(former, from, sites.Except(missing), found);
        // Nothing is stored for a grain that was only read.
        if (merged.Value.IsEmpty && found.TrueForAll(f => f.State is null)) _asked = missing;
        else await merged.ApplyAsync((now, m) => of.Import(now, found, m, formats.Format));
    }

    /// <summary>
    /// A site that came after an export may have this very state in its database, which would add up with itself. A row that an earlier
    /// site has too is always left out, since a backup may be older than the export. Only the operator knows whether another row is an
    /// older export's.
    /// </summary>
    /// <exception cref="StateUnreadableException">One may be.</exception>
    private async Task<List<(SiteId Site, T? State)>> WithoutCopiesAsync(
        IFormerStates former, IImportedState from, IEnumerable<SiteId> earlier, List<(SiteId Site, T? State)> found)
    {
        var rows = await Task.WhenAll(earlier.Select(site => former.ReadAsync<T>(site, from, context.GrainId, withShared: false)));
        return found.ConvertAll(later => later.State is not { } state || rows.OfType<T>().Any(row => of.AreSame(row, state))
            ? (later.Site, null)
            : !former.WereExported ? later : throw new StateUnreadableException(
                $"site {later.Site} has another '{from.Name}' of {context.GrainId} in its storage '{from.ImportFrom}' than the sites "
                + "before it. It may come from an older export, and would then count twice. Nothing was changed. Give that site an empty "
                + "database or that of another site, or remove the row."));
    }

    private Task<bool> ApplyOnceAsync(Func<MergedValue, MutationContext, MergedValue> change, ReplicatedWrite write) =>
        ToldFailures.TellAsync(ApplyAsync(
            (now, m) =>
            {
                var delta = change(now, m);
                // Remembered even though nothing changed: a retry must not undo later writes.
                if (m.IsEmpty && !write.Operation.IsNone) m.Mint();
                return delta;
            },
            write, CancellationToken.None));

    private Task<bool> ApplyAsync(
        Func<MergedValue, MutationContext, MergedValue> change, ReplicatedWrite write, CancellationToken cancellationToken)
    {
        RequireImported();
        return merged.ApplyAsync(_asked is null ? change : NotingImports, write, cancellationToken);

        MergedValue NotingImports(MergedValue now, MutationContext mutation)
        {
            var delta = change(now, mutation);
            return mutation.IsEmpty ? delta : delta.Union(MergedClass.NoteImports(now, _asked, mutation));
        }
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

    private void Tell(StateMerged<MergedValue> merge) => _handlers?.Invoke(new StateMerged<T>(of.Read(merge.Before), of.Read(merge.Now)));
}
