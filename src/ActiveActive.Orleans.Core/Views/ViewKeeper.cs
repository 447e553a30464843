using ActiveActive.Operations;
using ActiveActive.Silo.Import;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>Writes the rows of one view from the states that have changed. Thread-safe.</summary>
internal sealed class ViewKeeper(DeclaredView view, int store, IViewedStates states, IViewTable table, ViewJson json)
{
    /// <summary>Begins the trouble of a view that has states without a current row. They stay noted, and queries read them there.</summary>
    private const string Aside = "states are set aside: ";

    /// <summary>Each round and each query reads them all, so more hold the view up.</summary>
    private const int MostAside = 1_000;

    private readonly GrainKeys _keys = new(view.GrainClass);
    private readonly Lock _gate = new();
    private Task _round = Task.CompletedTask;

    public DeclaredView View => view;

    /// <summary>Each of a site's stores has a view of its own share.</summary>
    public int Store => store;

    public ViewSource Source => states.Source;

    public IViewTable Table => table;

    /// <summary>Why this silo's last round has failed, which the store may not know; null if it has not.</summary>
    public string? Failure { get; private set; }

    /// <summary>Runs a round, or joins the one that runs. It does nothing while another silo keeps the view, and never throws.</summary>
    public Task RunRoundAsync(CancellationToken stopping)
    {
        // A round serves everybody, and is no part of its first caller's transaction.
        using var apart = ExecutionContext.SuppressFlow();
        lock (_gate) return _round.IsCompleted ? _round = Task.Run(() => TryRoundAsync(stopping), CancellationToken.None) : _round;
    }

    public static bool HasStatesAside(string? trouble) => trouble?.StartsWith(Aside, StringComparison.Ordinal) == true;

    /// <summary>Tries a condition on the states whose rows are not current, by id; null where that cannot be done.</summary>
    public async Task<Dictionary<Guid, (string Name, bool? Matches)>> TryNotedAsync(
        Func<object, bool> condition, Guid after, CancellationToken cancellationToken)
    {
        var found = new Dictionary<Guid, (string, bool?)>();
        for (; await table.ReadChangesAsync(after, cancellationToken) is [.., var last] changes; after = last.Id)
        {
            if (found.Count > 100 * MostAside)
                throw new SiteUnavailableException($"the view '{view.Name}' is far behind: try again shortly.");
            foreach (var change in changes) found[change.Id] = (change.Name, Try(change));
        }

        return found;

        bool? Try(ChangedState change)
        {
            try
            {
                return states.Peek(change) is { } state && condition(state);
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                return null;
            }
        }
    }

    private async Task TryRoundAsync(CancellationToken cancellationToken)
    {
        try
        {
            if (await table.BeginAsync(cancellationToken) is { } round) await RunAsync(round, cancellationToken);
            Failure = null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Failure = (error.InnerException as StoreRejectionException ?? error).Message;
        }
    }

    /// <summary>Whatever had changed before a round is in its pass over the changes, however busy the grains are.</summary>
    private async Task RunAsync(ViewRound round, CancellationToken cancellationToken)
    {
        var lag = await states.BeginAsync(table, round.BeganAt, cancellationToken);
        var (gap, unshown) = (default(string), new Unshown());
        for (var after = Guid.Empty; await table.ReadChangesAsync(after, cancellationToken) is [.., var last] changes; after = last.Id)
        {
            if (changes.Any(change => change.IsBeingCopied)) gap = "the site's store is getting a copy of strong state";
            ViewRow[] rows = [.. changes.Where(change => !change.IsBeingCopied).Select(change => Show(change, unshown)).OfType<ViewRow>()];
            await WriteAsync(round, rows, unshown.Defer, cancellationToken);
        }

        // Together, since each may be in the way of another from a different page.
        if (unshown.Deferred is [_, ..]) await WriteAsync(round, [.. unshown.Deferred], (_, why) => unshown.Add(why), cancellationToken);
        if (unshown.Count > MostAside) gap = $"more than {MostAside} states cannot be shown";
        var asOf = await states.EndAsync(cancellationToken);
        var text = unshown.Count == 0 ? gap ?? lag : $"{Aside}{unshown.Count}, since {unshown.Reason} {gap ?? lag}".TrimEnd();
        var trouble = text is null ? null : ViewJson.Escape(ConcernLog.Cut(text));
        await table.EndAsync(round, isWhole: gap is null, gap is null ? asOf : null, trouble, cancellationToken);
    }

    /// <returns>Null if it has no row.</returns>
    private ViewRow? Show(ChangedState change, Unshown unshown)
    {
        var key = Source.KeyIn(change.Name)!;
        key = _keys.Show(key) ?? key;
        try
        {
            var (state, isFinal) = states.Read(change);
            return new(change, ViewJson.Escape(key), json.Render(state, view.State)?.ToJsonString(), isFinal);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            unshown.Add($"the state of '{key}' cannot be read: {error.Message}");
            return null;
        }
    }

    /// <summary>One row that is rejected must not keep the others out.</summary>
    private async Task WriteAsync(ViewRound round, ViewRow[] rows, Action<ViewRow, string> rejected, CancellationToken cancellationToken)
    {
        try
        {
            await table.WriteAsync(round, rows, cancellationToken);
        }
        catch (FormatException error) when (rows is [var only])
        {
            rejected(only, $"the state of '{only.Key}' cannot be shown: {error.Message}");
        }
        catch (FormatException) when (rows.Length > 1)
        {
            await WriteAsync(round, rows[..(rows.Length / 2)], rejected, cancellationToken);
            await WriteAsync(round, rows[(rows.Length / 2)..], rejected, cancellationToken);
        }
    }

    /// <summary>The states that one round has written no row for.</summary>
    private sealed class Unshown
    {
        public List<ViewRow> Deferred { get; } = [];

        public int Count { get; private set; }

        public string? Reason { get; private set; }

        public void Add(string reason) => (Count, Reason) = (Count + 1, reason);

        public void Defer(ViewRow row, string reason)
        {
            if (Deferred.Count < MostAside) Deferred.Add(row);
            else Add(reason);
        }
    }
}
