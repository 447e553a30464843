using ActiveActive.Store;

namespace ActiveActive.Silo.Views;

/// <summary>What differs between the views of strong and of replicated state. Used by one round at a time.</summary>
internal interface IViewedStates
{
    ViewSource Source { get; }

    /// <summary>Finds out which writes the store has, before the round reads any.</summary>
    /// <returns>Null, or why it may lack some.</returns>
    Task<string?> BeginAsync(IViewTable table, DateTimeOffset now, CancellationToken cancellationToken);

    /// <summary>Throws whatever the state's class does if it cannot be read.</summary>
    /// <returns>Null for a state that is cleared; and false if a transaction may have changed it.</returns>
    (object? State, bool IsFinal) Read(ChangedState stored);

    /// <summary>The same state, outside a round. Thread-safe.</summary>
    object? Peek(ChangedState stored) => Read(stored).State;

    /// <returns>The time up to which the view has every write, if it has all that was read; null if unknown.</returns>
    Task<DateTimeOffset?> EndAsync(CancellationToken cancellationToken);
}
