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
    /// Where a call for a group should go; looks at the arbiter anew before it says that nobody has it, once for all who ask meanwhile.
    /// </summary>
    public async Task<GroupLocation> LocateAsync(GroupId group)
    {
        var location = Locate(group);
        if (location.Whereabouts is not (GroupWhereabouts.Nobody or GroupWhereabouts.NotCreated)) return location;
        await ListAsync();
        return Locate(group);
    }

    /// <summary>
    /// Looks at the arbiter anew, so that what was recorded before this call is known here; without an answer what was known has to do.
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
            // Then what was known before has to do.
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
        // There may be many of them, and the new holder has to recover.
        if (_arrivals.Remove(group, out var arrival)) _effects.Add(() => _ = arrival.CancelAsync());
    }

    /// <summary>
    /// What a call is told that reached a <see cref="StrongRelay"/>. Where this silo has come to hold the group meanwhile, that is to come
    /// here again: the grain takes the relay's place.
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
    /// Finds or loads a cell for a facet, and reads its state before anybody counts on it: what fails now is known not applied.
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
            // The other stores of the set have it, too, each from the log and not from this one.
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

        // What the log still has when the cell is read, or had just before: between the two nothing can slip through.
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
    /// <returns>False when it was let go of already.</returns>
    public bool Retain(StrongCell cell)
    {
        lock (_gate)
        {
            if (cell.Held.FindCell(cell.Name) != cell) return false;
            cell.Users++;
            return true;
        }
    }

    /// <summary>Lets go of a cell.</summary>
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
