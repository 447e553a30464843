using ActiveActive.Replication;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Merging;

/// <summary>G6: the ledger keeps what was discarded by age.</summary>
public sealed class LedgerAgeTests
{
    [Fact]
    public async Task Conflicts_HundredsOfOneGrain_AreAllListedAndCanBeReplayed()
    {
        await using var sites = await TwoSites.StartAsync();
        sites.Cut();
        foreach (var site in new[] { sites.A, sites.B })
            for (var field = 0; field < 300; field++)
                await site.Grains.GetGrain<IProfile>("ann").Set($"{field}", $"by {site.Id}");
        sites.Heal();
        await sites.SettledAsync();

        var ledger = sites.A.Grains.GetGrain<IConflictGrain>(0);
        var listed = new List<ConflictEntry>();
        for (var after = ""; after is not null;)
        {
            var page = await ledger.ListAsync(new(After: after));
            listed.AddRange(page.Items);
            after = page.Next;
        }

        Assert.Equal(Enumerable.Range(0, 300).Select(field => $"{field}").Order(), listed.Select(entry => entry.Path).Order());
        Assert.Equal(ConflictReplayFate.Replayed, await ledger.ReplayAsync(listed[0].Grain, listed[0].State, listed[0].Id));
    }

    [Fact]
    public async Task Conflict_OfAGrainThatWasCleared_OutlivesTheTombstoneAge()
    {
        await using var sites = await TwoSites.StartAsync(
            silo => silo.Services.PostConfigure<ReplicationOptions>(options => options.TombstoneAge = TimeSpan.FromMilliseconds(100)));
        var store = sites.B.Services.GetRequiredService<StoreConnection>();
        var (grain, other) = KeysOfOnePartition(store, sites.B);
        await sites.A.Grains.GetGrain<IProfile>(grain).Set("name", "Ann");
        await sites.A.Grains.GetGrain<IProfile>(other).Set("name", "Bob");
        await sites.SettledAsync();
        sites.Cut();
        await sites.A.Grains.GetGrain<IProfile>(grain).Clear();
        await sites.B.Grains.GetGrain<IProfile>(grain).Set("name", "Anne");
        sites.Heal();
        await sites.SettledAsync();
        await sites.B.Grains.GetGrain<IProfile>(grain).Clear();
        await sites.SettledAsync();

        // Tombstones are collected in the order of their age.
        await sites.B.Grains.GetGrain<IProfile>(other).Clear();
        var key = store.Keys.Grain(sites.B.Grains.GetGrain<IProfile>(other).GetGrainId().ToString(), "profile").ToString();
        await Until.AnswerAsync("the younger tombstone to go", () => store.Store.ReadAsync(key), record => record.Version == 0);

        Assert.Single((await sites.B.Grains.GetGrain<IConflictGrain>(0).ListAsync(new())).Items);
    }

    private static (string, string) KeysOfOnePartition(StoreConnection store, TestSite site)
    {
        var keys = Enumerable.Range(0, 1_000).Select(number => $"{number}")
            .GroupBy(key => store.Keys.PartitionFor(site.Grains.GetGrain<IProfile>(key).GetGrainId().ToString())).First().ToArray();
        return (keys[0], keys[1]);
    }
}

[Alias("test.IProfile")]
public interface IProfile : IGrainWithStringKey
{
    [Alias("Set")]
    Task Set(string field, string value);

    [Alias("Clear")]
    Task Clear();
}

internal sealed class ProfileGrain([ReplicatedState("profile")] IReplicatedState<Dictionary<string, string>> fields) : Grain, IProfile
{
    public Task Set(string field, string value) => fields.ChangeAsync(now => { now[field] = value; });

    public Task Clear() => fields.ClearAsync();
}
