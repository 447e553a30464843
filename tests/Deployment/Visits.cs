namespace Orders;

/// <summary>Saves only as it deactivates, and slowly: servers that stop together with its silo are gone by then.</summary>
public sealed class Visits([PersistentState("visits")] IPersistentState<EntrySet> visits) : Grain, IVisits
{
    public Task Add(string entry) => Task.FromResult(visits.State.Entries.Add(entry));

    public Task Remove(string entry) => Task.FromResult(visits.State.Entries.Remove(entry));

    public Task<string[]> Read() => Task.FromResult(visits.State.Entries.ToArray());

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await Task.Delay(TimeSpan.FromSeconds(4), cancellationToken);
        await visits.WriteStateAsync(cancellationToken);
    }
}
