using ActiveActive.Client.Admin;
using ActiveActive.Drills.Pacing;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Demo.Calls;

/// <summary>An operator's actions, sent to any admin listener that responds, so they work while a site is down.</summary>
internal sealed class OperatorClient(HttpClient http, ShopAddresses addresses, TimeProvider time)
{
    private static readonly TimeSpan AttemptTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, AdminClient> _admins = addresses.Admins.ToDictionary(
        a => a.Key, a => new AdminClient(new Uri(a.Value), addresses.Key, http));

    /// <summary>What runs where.</summary>
    public Task<WorldDocument> WorldAsync(CancellationToken cancellationToken) =>
        AskAsync("what runs", (admin, stop) => admin.GetWorldAsync(stop), cancellationToken);

    /// <summary>Who owns which group.</summary>
    public Task<OwnershipDocument> OwnershipAsync(CancellationToken cancellationToken) =>
        AskAsync("who owns what", (admin, stop) => admin.GetOwnershipAsync(stop), cancellationToken);

    /// <summary>The replication status of all sites.</summary>
    public Task<ReplicationDocument> ReplicationAsync(CancellationToken cancellationToken) =>
        AskAsync("how replication stands", (admin, stop) => admin.GetReplicationAsync(stop), cancellationToken);

    /// <summary>A page of a site's digests for one partition of replicated state.</summary>
    public Task<DigestPage> DigestsAsync(string site, int partition, string after, CancellationToken cancellationToken) =>
        AskAsync($"the digests of site {site}", (admin, stop) => admin.GetDigestsAsync(site, partition, after, stop), cancellationToken);

    /// <summary>A grain's conflicts, as recorded by both sites.</summary>
    public Task<ConflictListing> ConflictsAsync(string grain, CancellationToken cancellationToken) =>
        AskAsync("conflicts", (admin, stop) => admin.GetConflictsAsync(new ConflictQuery { Grain = grain }, stop), cancellationToken);

    /// <summary>Reapplies a discarded value.</summary>
    public Task<ConflictReplayed> ReplayConflictAsync(ListedConflict conflict, CancellationToken cancellationToken) =>
        AskAsync(
            "the replay",
            (admin, stop) => admin.ReplayConflictAsync(new ConflictReplayRequest(conflict.Grain, conflict.State, conflict.Id), stop),
            cancellationToken);

    /// <summary>Waits until the world meets a condition.</summary>
    /// <param name="what">What is awaited, for the error message.</param>
    /// <param name="condition">Null if it holds, otherwise the actual state.</param>
    /// <param name="within">How long to wait.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="StepFailedException">It did not hold in time.</exception>
    public async Task<WorldDocument> WaitAsync(
        string what, Func<WorldDocument, string?> condition, TimeSpan within, CancellationToken cancellationToken)
    {
        string? instead = null;
        var world = await new Polling(time, within, TourContext.Pause).UntilAsync(
            () => WorldAsync(cancellationToken), seen => (instead = condition(seen)) is null, cancellationToken);
        return instead is null
            ? world : throw new StepFailedException($"waited {within.TotalSeconds:0} s for {what}; at the end: {instead}");
    }

    /// <summary>
    /// Starts a fault. One that takes down a site or its gateway is sent via another site: the dying one could not respond.
    /// </summary>
    public async Task<FaultStatus> InjectAsync(FaultRequest request, CancellationToken cancellationToken)
    {
        var status = await AskAsync(
            $"{request.Kind} {request.Target}", (admin, stop) => admin.StartFaultAsync(request, stop), cancellationToken,
            avoid: request.Target);
        return status.State == "failed"
            ? throw new StepFailedException($"{request.Kind} {request.Target} failed: {status.Detail}") : status;
    }

    /// <summary>Ends a fault and any others of its kind on its target: a request that was answered late has been sent twice.</summary>
    public async Task HealAsync(string id, CancellationToken cancellationToken)
    {
        await EndAsync(id, cancellationToken);
        var faults = await AskAsync("the faults", (admin, stop) => admin.GetFaultsAsync(stop), cancellationToken);
        if (faults.FirstOrDefault(f => f.Id == id) is not { } healed) return;
        foreach (var twin in faults.Where(f => f.State == "active" && (f.Kind, f.Target) == (healed.Kind, healed.Target)))
            await EndAsync(twin.Id, cancellationToken);
    }

    /// <summary>Takes a site out of the traffic, or back in.</summary>
    public Task DrainAsync(string site, bool drain, CancellationToken cancellationToken) =>
        DoAsync($"{(drain ? "drain" : "undrain")} {site}", (admin, stop) => admin.DrainAsync(site, drain, stop), cancellationToken);

    private Task<bool> EndAsync(string id, CancellationToken cancellationToken) =>
        DoAsync($"the end of fault {id}", (admin, stop) => admin.EndFaultAsync(id, stop), cancellationToken);

    private Task<bool> DoAsync(
        string what, Func<AdminClient, CancellationToken, Task> act, CancellationToken cancellationToken) => AskAsync(
        what,
        async (admin, stop) =>
        {
            await act(admin, stop);
            return true;
        },
        cancellationToken);

    /// <summary>Tries the admin listeners in turn. Commands are safe to retry: a fault started twice is just one more to end.</summary>
    private async Task<T> AskAsync<T>(
        string what, Func<AdminClient, CancellationToken, Task<T>> ask, CancellationToken cancellationToken, string? avoid = null)
    {
        var troubles = new List<string>();
        foreach (var (site, admin) in _admins.OrderBy(a => avoid == $"site:{a.Key}" || avoid == $"gateway-{a.Key}"))
        {
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            deadline.CancelAfter(AttemptTimeout);
            try
            {
                return await ask(admin, deadline.Token);
            }
            catch (Exception error) when (error is AdminException or HttpRequestException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                troubles.Add($"gateway-{site}: {error.Message}");
            }
        }

        throw new StepFailedException($"no admin listener answers {what}: {string.Join("; ", troubles)}");
    }
}
