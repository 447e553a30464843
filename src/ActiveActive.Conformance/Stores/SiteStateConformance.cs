using ActiveActive.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Conformance;

/// <summary>What a provider's <see cref="ISiteStates"/> must do.</summary>
public abstract class SiteStateConformance(TestStore server) : StoreServerTests(server)
{
    [Fact]
    public async Task Replace_ByManyWithOneETag_SucceedsOnce()
    {
        await using var store = Open();
        var expected = "";
        for (var round = 0; round < 3; round++)
        {
            var won = await Task.WhenAll(
                Enumerable.Range(0, 8).Select(i => store.ReplaceAsync("t/k/s", expected, new($"{round}.{i}", new[] { (byte)i }))));

            var winner = Assert.Single(won.Index(), writer => writer.Item).Index;
            var stored = (await store.ReadAsync("t/k/s"))!;
            Assert.Equal(($"{round}.{winner}", winner), (expected = stored.ETag, (int)Assert.Single(stored.Data.ToArray())));
        }
    }

    [Fact]
    public async Task Delete_NeedsTheETag_AndLeavesNothingToReplace()
    {
        await using var store = Open();
        await store.ReplaceAsync("t/k/s", "", new("1", default));

        Assert.False(await store.ReplaceAsync("t/k/s", "", null));
        Assert.False(await store.ReplaceAsync("t/k/s", "0", null));
        Assert.True(await store.ReplaceAsync("t/k/s", "1", null));
        Assert.False(await store.ReplaceAsync("t/k/s", "1", new("2", default)));
        Assert.Null(await store.ReadAsync("t/k/s"));
    }

    [Fact]
    public async Task List_NamesWithAnyCharacters_AreTakenLiterally()
    {
        string[] wanted = ["t_%*/\0/s", "t_%*/'é\\/s", "t_%*/K/s", "t_%*/k/s", $"t_%*/{new string('x', 9_000)}/s"];
        await using var store = Open();
        foreach (var name in wanted.Concat(["tx%*/k/s", "t_%*/k/other"]))
            Assert.True(await store.ReplaceAsync(name, "", new("1", default)));

        Assert.Equal(wanted, await store.ListAsync("t_%*/", "/s").Order(StringComparer.Ordinal).ToArrayAsync());
    }

    [Fact]
    public async Task StatesAndNotes_AfterAKill_AreThereForTheirServiceAlone()
    {
        await using (var before = Open())
        {
            await before.ReplaceAsync("t/k/s", "", new("1", default));
            foreach (var key in new[] { "kept", "deleted" }) await before.WriteNoteAsync(key, "part", new byte[] { 7 });
            await before.DeleteNoteAsync("deleted");
        }

        await Server.KillAsync();
        await Server.StartAsync();

        await using ISiteStates store = Open(), other = Open("a");
        Assert.Equal("1", (await store.ReadAsync("t/k/s"))?.ETag);
        Assert.Equal([7], await store.ReadNoteAsync("kept", "part"));
        Assert.Null(await store.ReadNoteAsync("deleted", "part"));
        Assert.Null(await other.ReadAsync("t/k/s"));
    }

    private ISiteStates Open(string service = "test") => Server.Provider!.OpenSiteStates(Server.Options, service, NullLogger.Instance);
}
