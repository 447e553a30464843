using ActiveActive.Crdts;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Merging;

/// <summary>G3 and G6: what was removed stays removed, and what that discards is in the ledger.</summary>
public sealed class RemovalTests
{
    private readonly Copies<Team> _teams = new();

    public RemovalTests()
    {
        _teams.Change(0, team => team.Members["ann"] = new() { Name = "Ann", Roles = ["admin", "user"] });
        _teams.Meet();
    }

    [Fact]
    public void Item_RemovedWhileItsEntryChanges_StaysRemoved()
    {
        _teams.Change(0, team => team.Members["ann"].LastSeen = 5);
        _teams.Change(1, team => team.Members["ann"].Roles.Remove("admin"));

        var ann = _teams.Meet().Members["ann"];

        Assert.Equal((5, "user", 0), (ann.LastSeen, Assert.Single(ann.Roles), _teams.Conflicts.Count));
    }

    [Fact]
    public void State_ClearedWhileItChanges_IsGoneAndCanBeRestoredWhole()
    {
        _teams.Clear(0);
        _teams.Change(1, team => team.Members["ann"].LastSeen = 5);
        Assert.Empty(_teams.Meet().Members);
        Assert.False(MergedClass.IsThere(_teams[0].Value));

        _teams.Restore(0, Assert.Single(_teams.Conflicts));

        var ann = _teams.Meet().Members["ann"];
        Assert.Equal(("Ann", 5, "admin user"), (ann.Name, ann.LastSeen, string.Join(' ', ann.Roles)));
    }

    [Fact]
    public void Change_ThatARemovalHid_LeavesTheStoreWithItsSitesNextWrite()
    {
        _teams.Change(0, team => team.Members.Remove("ann"));
        _teams.Change(1, team => team.Members["ann"].LastSeen = 5);
        _teams.Meet();

        _teams.Change(1, team => team.Members["bob"] = new());

        Assert.Equal(["bob"], _teams[1].Value.Part("members").Parts.Keys);
    }

    /// <summary>Its own site never sees the entry removed, so the site that overwrites the change has to record it.</summary>
    [Fact]
    public void Change_HiddenAndThenOverwrittenByANewEntry_IsInTheLedger()
    {
        _teams.Change(0, team => team.Members.Remove("ann"));
        _teams.Change(1, team => team.Members["ann"].LastSeen = 5);
        _teams.Deliver(0);
        _teams.Change(0, team => team.Members["ann"] = new() { Name = "Anna" });
        Assert.Equal(0, _teams.Meet().Members["ann"].LastSeen);

        _teams.Restore(1, Assert.Single(_teams.Conflicts));

        Assert.Equal(("Anna", 5), (_teams.Meet().Members["ann"].Name, _teams.Read(0).Members["ann"].LastSeen));
    }

    [Fact]
    public void Discarded_OfAnEntryRemovedSince_IsRefusedAndChangesNothing()
    {
        _teams.Change(0, team => team.Members["ann"].LastSeen = 1);
        _teams.Change(1, team => team.Members["ann"].LastSeen = 2);
        _teams.Meet();
        _teams.Change(0, team => team.Members.Remove("ann"));

        var refusal = Assert.Throws<ConflictException>(() => _teams.Restore(0, _teams.Conflicts[0]));

        Assert.Contains("has been removed", refusal.Message, StringComparison.Ordinal);
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Imported_RemovedBeforeTheOtherSitesImportArrives_StaysRemoved(bool isCleared)
    {
        var (lists, former) = (new Copies<List<string>>(), new List<string> { "ann", "mallory", "ann" });
        lists.Import(0, former);
        lists.Import(1, former);

        if (isCleared) lists.Clear(0);
        else lists.Change(0, names => names.Remove("mallory"));

        Assert.Equal(isCleared ? [] : ["ann", "ann"], lists.Meet());
    }

    [Fact]
    public void Counter_AddedToOftenInBothSites_StaysSmall()
    {
        var counts = new Copies<Basket>();
        for (var round = 0; round < 300; round++)
        {
            counts.Change(round % 2, basket => basket.Visits++);
            if (round % 7 == 0) counts.Meet();
        }

        Assert.Equal((310, 4), (counts.Meet().Visits, counts[0].Value.Part("visits").Shares.Entries.Length));
    }

    [Fact]
    public void Counters_InAStructAndOnAParameter_AddUp()
    {
        var polls = new Copies<Poll>();
        polls.Change(0, poll => poll.Votes = new(1));
        polls.Meet();

        polls.Change(0, poll => poll.Votes = new(2));
        polls.Change(1, poll => poll.Votes = new(3));

        Assert.Equal(new Votes(4), polls.Meet().Votes);
    }

    [Fact]
    public void Places_OfEntriesInsertedAnywhere_StayInOrder()
    {
        var (random, places) =
            (new Random(1), new List<string> { Places.OfName("", false), Places.OfName("é", false), Places.OfOld(1.5m) });
        for (var count = 0; count < 20_000; count++)
        {
            var at = count % 3 == 0 ? random.Next(places.Count + 1) : count % 3 == 1 ? 0 : places.Count;
            places.Insert(at, Places.Between(at == 0 ? "" : places[at - 1], at == places.Count ? null : places[at], 1 + random.Next(2)));
        }

        Assert.Equal(places.Distinct().Order(StringComparer.Ordinal), places);
        Assert.InRange(places.Average(place => place.Length), 1, 20);
    }

    private readonly record struct Votes([AddsUp] int Yes);

    private sealed class Poll
    {
        public Votes? Votes { get; set; }
    }

    private sealed class Team
    {
        public Dictionary<string, Member> Members { get; set; } = [];
    }

    private sealed class Member
    {
        public string? Name { get; set; }

        public int LastSeen { get; set; }

        public HashSet<string> Roles { get; set; } = [];
    }
}
