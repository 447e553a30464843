using ActiveActive.Operations;
using ActiveActive.Silo.Import;
using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>Writes the rows of one view from the states that have changed. Thread-safe.</summary>
internal sealed class ViewKeeper(DeclaredView view, int store, IViewedStates states, IViewTable table, ViewJson json)
{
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
        string? gap = null;
        for (var after = Guid.Empty; await table.ReadChangesAsync(after, cancellationToken) is [.., var last] changes; after = last.Id)
        {
            var rows = new List<ViewRow>();
            foreach (var change in changes) gap = Show(change, rows) ?? gap;
            gap = await WriteAsync(round, [.. rows], cancellationToken) ?? gap;
        }

        var asOf = await states.EndAsync(cancellationToken);
        var trouble = (gap ?? lag) is { } text ? ViewJson.Escape(ConcernLog.Cut(text)) : null;
        await table.EndAsync(round, isWhole: gap is null, gap is null ? asOf : null, trouble, cancellationToken);
    }

    /// <returns>Null, or why it has added no row.</returns>
    private string? Show(ChangedState change, List<ViewRow> rows)
    {
        if (change.IsBeingCopied) return "the site's store is getting a copy of strong state";
        var key = Source.KeyIn(change.Name)!;
        key = _keys.Show(key) ?? key;
        try
        {
            var (state, isFinal) = states.Read(change);
            rows.Add(new(change, ViewJson.Escape(key), json.Render(state, view.State)?.ToJsonString(), isFinal));
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return $"the state of '{key}' cannot be read: {error.Message}";
        }
    }

    /// <summary>One row that is rejected must not keep the others out.</summary>
    /// <returns>Null, or why one was.</returns>
    private async Task<string?> WriteAsync(ViewRound round, ViewRow[] rows, CancellationToken cancellationToken)
    {
        try
        {
            await table.WriteAsync(round, rows, cancellationToken);
            return null;
        }
        catch (FormatException error) when (rows.Length > 0)
        {
            if (rows is [var only]) return $"the state of '{only.Key}' cannot be shown: {error.Message}";
            var first = await WriteAsync(round, rows[..(rows.Length / 2)], cancellationToken);
            return await WriteAsync(round, rows[(rows.Length / 2)..], cancellationToken) ?? first;
        }
    }
}
