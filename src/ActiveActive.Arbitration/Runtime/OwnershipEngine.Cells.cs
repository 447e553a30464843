using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <content>What facets ask of the engine.</content>
internal sealed partial class OwnershipEngine
{
    /// <summary>Waits, for a short while, until a hold is served again.</summary>
    /// <returns>Whether it is served now.</returns>
    public async Task<bool> WaitAsync(HeldGroup held)
    {
        var began = _time.GetTimestamp();
        while (true)
        {
            var changed = held.Changed;
            if (Serves(held)) return true;
            var left = _options.ServingWait - _time.GetElapsedTime(began);
            if (held.IsClosed || left <= TimeSpan.Zero || Now.SinceStart.Ticks >= Volatile.Read(ref _deadlineTicks)) return false;
            try
            {
                await changed.WaitAsync(left, _time);
            }
            catch (TimeoutException)
            {
                return Serves(held);
            }
        }
    }

    /// <summary>
    /// Where a call for a group should go. Rereads the arbiter before reporting no owner; concurrent callers share that read.
    /// </summary>
    public async Task<GroupLocation> LocateAsync(GroupId group)
    {
        var location = Locate(group);
        if (location.Whereabouts is not (GroupWhereabouts.Nobody or GroupWhereabouts.NotCreated)) return location;
        await ListAsync();
        return Locate(group);
    }

    /// <summary>
    /// Rereads the arbiter, so everything recorded before this call is known here; without an answer, the old view is used.
    /// </summary>
    public async Task RefreshAsync()
    {
        await ListAsync(); // which may have been under way already
        await ListAsync();
    }

    private async Task ListAsync()
    {
        var listed = Volatile.Read(ref _listed).Task;
        OnHint();
        try
        {
            await listed.WaitAsync(_options.Timings.ArbiterTimeout, _time);
        }
        catch (TimeoutException)
        {
            // Fall back to the previous view.
        }
    }

    /// <summary>Tells when a group comes to a silo of this cluster.</summary>
    /// <returns>Cancelled then; null when this silo holds the group now.</returns>
    public CancellationToken? ArrivalOf(GroupId group)
    {
        lock (_gate)
        {
            if (_held.ContainsKey(group)) return null;
            if (!_arrivals.TryGetValue(group, out var arrival)) _arrivals.Add(group, arrival = new());
            return arrival.Token;
        }
    }

    /// <summary>Within a step: a <see cref="StrongRelay"/> would only keep calls from the silo that holds the group.</summary>
    private void TellArrivals(MonotonicTime now)
    {
        foreach (var group in _arrivals.Keys)
            if (_ownership.Locate(group, now) is { Whereabouts: GroupWhereabouts.Elsewhere, Holder: { } holder } && holder.Site == _site)
                TellArrival(group);
    }

    private void TellArrival(GroupId group)
    {
        // There may be many, and the new holder has to recover.
        if (_arrivals.Remove(group, out var arrival)) _effects.Add(() => _ = arrival.CancelAsync());
    }

    /// <summary>
    /// The response to a call that reached a <see cref="StrongRelay"/>. If this silo now holds the group, it redirects back here: the grain
    /// replaces the relay.
    /// </summary>
    public async Task<ActiveActiveException> RedirectAsync(GroupId group)
    {
        await LocateAsync(group);
        return FindHeld(group) is { IsClosed: false } held
            ? new NotOwnerException(group, _site, _silo, held.Holder.Epoch.Value) : Refusal(group);
    }

    /// <summary>Why a group is not served here, as the failure its caller gets; known not applied.</summary>
    public ActiveActiveException Refusal(GroupId group)
    {
        var location = Locate(group);
        return location.Whereabouts switch
        {
            GroupWhereabouts.Elsewhere => new NotOwnerException(group, location.Holder!.Site, location.Holder.Silo, location.Epoch.Value),
            GroupWhereabouts.ArbiterSilent =>
                new ArbiterUnreachableException(
                    $"silo {_silo} has not heard the arbiter for the length of a lease: nobody can prove to own group {group}."),
            GroupWhereabouts.NotCreated =>
                new OwnerUnreachableException(
                    $"the arbiter knows no group {group}: create the groups of the installation first "
                    + $"({nameof(IStrongOwnershipGrain)}.{nameof(IStrongOwnershipGrain.CreateGroupsAsync)})."),
            GroupWhereabouts.Here => new OwnerUnreachableException($"group {group} is being recovered or handed over by silo {_silo}."),
            _ => new OwnerUnreachableException(
                $"group {group} has no live owner now; a silo whose store is in its in-sync set takes over after the lease."),
        };
    }

    /// <summary>
    /// Finds or loads a cell for a facet, and decodes its state before anyone relies on it: a failure now is known not applied.
    /// </summary>
    /// <exception cref="ActiveActiveException">The group is not served here, the store did not answer, or the state cannot be read; not
    /// applied.</exception>
    public async Task<StrongCell<T>> AttachAsync<T>(GroupId group, string name, IStrongStateCodec codec) where T : class, new()
    {
        var cell = await FindCellAsync<T>(group, name, codec).ConfigureAwait(false);
        try
        {
            _ = cell.Value;
            return cell;
        }
        catch (FormatException error)
        {
            Detach(cell);
            // The other stores in the set have it too, each from the log rather than from this store.
            var other = Find(group)?.InSync.FirstOrDefault(s => s.Site != _site)?.Site;
            LogUnreadableState(_logger, group, name, _site, error.Message);
            throw new StateUnreadableException(
                $"the state {name} of group {group} cannot be read from the store of site {_site}: {error.Message} "
                + (other is { } site
                    ? $"Site {site} has a copy of its own: 'client ownership move {site} --group {group.Value}' "
                    + $"hands the group over to it." : "No other site has a copy: restore the store from a backup."));
        }
    }

    private async Task<StrongCell<T>> FindCellAsync<T>(GroupId group, string name, IStrongStateCodec codec) where T : class, new()
    {
        var found = FindHeld(group);
        if (found is null && (await LocateAsync(group)).Whereabouts == GroupWhereabouts.Here) found = FindHeld(group);
        if (found is not { } held || (!Serves(held) && !await WaitAsync(held))) throw Refusal(group);
        List<(long, CommitBody)> tail;
        lock (_gate)
        {
            if (Use<T>(held, name) is { } known) return known;
            tail = [.. held.TailOf(name)];
        }

        // The log tail is taken both before and after the cell is read, so no entry can slip through.
        var stored = await _stores.Own.ReadCellAsync(group, held.Source, name, held.OwnershipLost).ConfigureAwait(false)
            ?? throw Refusal(group);
        lock (_gate)
        {
            if (held.IsClosed) throw Refusal(group);
            if (Use<T>(held, name) is { } meanwhile) return meanwhile;
            var from = tail.Count == 0 ? 0 : tail[^1].Item1;
            tail.AddRange(held.TailOf(name).Where(e => e.Place > from));
            var cell = new StrongCell<T>(name, held, this, codec, stored, tail) { Users = 1 };
            held.AddCell(cell);
            return cell;
        }
    }

    /// <summary>Keeps a cell until <see cref="Detach"/>.</summary>
    /// <returns>False if it was already released.</returns>
    public bool Retain(StrongCell cell)
    {
        lock (_gate)
        {
            if (cell.Held.FindCell(cell.Name) != cell) return false;
            cell.Users++;
            return true;
        }
    }

    /// <summary>Releases a cell.</summary>
    public void Detach<T>(StrongCell<T> cell) where T : class, new()
    {
        lock (_gate)
        {
            cell.Users--;
            cell.RemoveUnused(cell.Held);
        }
    }

    private static StrongCell<T>? Use<T>(HeldGroup held, string name) where T : class, new()
    {
        if (held.FindCell(name) is not { } found) return null;
        var cell = found as StrongCell<T> ?? throw new InvalidOperationException($"the state {name} is used as two different types.");
        cell.Users++;
        return cell;
    }
}
