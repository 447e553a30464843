namespace ActiveActive.Replication;

/// <summary>
/// Implement it on a grain class to hear of the other site's writes to its replicated state: to rebuild an index, or to notify observers.
/// </summary>
public interface IMergeAware
{
    /// <summary>
    /// Runs as a turn of the grain, soon after a merge and before the next call; the state shows the merge by then. One call may stand for
    /// several merges, and a grain that is not active gets none. An exception is logged.
    /// </summary>
    /// <param name="stateName">The name in <see cref="ReplicatedStateAttribute"/>.</param>
    Task OnMergedAsync(string stateName);
}
