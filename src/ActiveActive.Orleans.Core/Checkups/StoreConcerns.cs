using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Store;

namespace ActiveActive.Silo;

/// <summary>What has happened to the site's store. That it takes no writes now, the gateways know already.</summary>
internal sealed class StoreConcerns(IServiceProvider services, TimeProvider time) : IConcernSource
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, string> _incarnations = [];
    private readonly Dictionary<int, long> _changed = [];
    private (StoreStanding Standing, long At)? _unwell;

    /// <inheritdoc/>
    public IEnumerable<Concern> Read()
    {
        var concerns = new List<Concern>();
        var standing = services.GetService<StoreStandings>()?.Worst;
        var replicated = services.GetService<ReplicationWatch>()?.Counts is [_, ..]
            ? services.GetRequiredService<StoreConnection>().Store : null;
        StoreShard[] stores = replicated is null ? [] : [.. replicated.Stores.Shards.Where(store => store.IsConnected)];
        if (stores.Length > 0 && replicated!.SettingsRefusal is { } refusal)
            concerns.Add(new(
                "StoreMisconfigured", "", $"uses a store whose settings have changed since it was admitted: {refusal}",
                "change them back: no silo can start with them", IsCurrent: true, TimeSpan.Zero));
        lock (_gate)
        {
            foreach (var (number, incarnation) in stores.Select(store => (store.Number, store.Incarnation.Value)))
            {
                if (_incarnations.GetValueOrDefault(number, incarnation) != incarnation) _changed[number] = time.GetTimestamp();
                _incarnations[number] = incarnation;
            }

            if (standing is { Trouble: not null, IsReturning: false }) _unwell = (standing, time.GetTimestamp());
            else if (_unwell is var (before, at) && Remembered(at) is { } ago)
                concerns.Add(new(
                    "StoreWasUnwell", "", $"was told earlier that the site's store {before.Trouble}", $"if it comes back, {before.Remedy}",
                    IsCurrent: false, ago));
            foreach (var (number, changed) in _changed)
                if (Remembered(changed) is { } age)
                    concerns.Add(new(
                        "StoreLostData", number == 0 ? "" : $"{number}",
                        $"found that the site's store {(_incarnations.Count > 1 ? $"{number} " : "")}may have lost data",
                        "it is refilled from the other site; writes that only it had are gone. Find out why it restarted or failed over",
                        IsCurrent: age < ConcernLog.Current, age));
        }

        return concerns;
    }

    private TimeSpan? Remembered(long at) => time.GetElapsedTime(at) is var age && age <= ConcernLog.Remembered ? age : null;
}
