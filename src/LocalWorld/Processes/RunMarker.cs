namespace ActiveActive.LocalWorld.Processes;

/// <summary>
/// An environment variable that every child of one run carries and passes on to its own children. It finds a child started just before its
/// launcher died, which is not yet in the ledger.
/// </summary>
internal static class RunMarker
{
    /// <summary>Name of the variable.</summary>
    public const string Variable = "ACTIVEACTIVE_WORLD_RUN";

    /// <summary>Every other live process that carries a run's marker and that we may inspect.</summary>
    public static IEnumerable<ProcessIdentity> Find(string runId) =>
        ProcessIdentity.OfAll(IProcessControl.Current.WithVariable($"{Variable}={runId}").Where(pid => pid != Environment.ProcessId));
}
