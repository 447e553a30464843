using ActiveActive.Gateway.Admin.Conflicts;
using ActiveActive.Replication;
using CsCheck;

namespace ActiveActive.Tests.Replicated;

/// <summary>Conflicts of many partitions, and of both sites, are listed newest first, each once, whatever the size of the pages.</summary>
public sealed class ConflictSelectionTests
{
    [Fact]
    public void Choose_PageByPage_ListsEveryWantedMarkOnceInOrder() =>
        Gen.Select(Gen.Select(
            Gen.Int[0, 9], Gen.Int[0, 3], Gen.Int[0, 20], (
                at, partition, name) => new ConflictMark(at, partition, $"{name}:g")).Array[0, 40], Gen.Int[1, 5], Gen.Int[1, 7])
            .Seeded().Sample((drawn, portion, most) =>
            {
                var marks = drawn.Distinct().Order().ToArray();
                bool IsWanted(ConflictMark mark) => mark.Name[0] != '1';
                var listed = new List<ConflictMark>();
                ConflictMark? after = null;
                for (var pages = 0; pages == 0 || after is not null; pages++)
                {
                    Assert.True(pages <= marks.Length + 1, "the listing does not come to an end");
                    (IReadOnlyList<ConflictMark>, bool)[] portions =
                    [
                        .. Enumerable.Range(0, 4).Select(
                            p => marks.Where(m => m.Partition == p && (after is not { } place || m.CompareTo(place) > 0)).ToArray())
                            .Select(rest => ((IReadOnlyList<ConflictMark>)[.. rest.Take(portion)], rest.Length <= portion)),
                    ];
                    (var chosen, after) = ConflictSelection.Choose(portions, IsWanted, most);
                    Assert.InRange(chosen.Count, 0, most);
                    listed.AddRange(chosen);
                }

                Assert.Equal(marks.Where(IsWanted), listed);
            });

    [Fact]
    public void Combine_LedgersOfTwoSites_ListsEachConflictWithItsSites()
    {
        var (a, b) = (SiteId.Parse("a"), SiteId.Parse("b"));
        (SiteId, string, ConflictPage)[] pages =
            [(a, "", Page(null, 0, ("x", 30), ("y", 20))), (b, "", Page("more", 25, ("x", 31), ("z", 25)))];

        var (items, next) = ConflictMerge.Combine(pages, 10);

        // Site b's entries before 25 are not known yet, so y has to wait.
        Assert.Equal(["x at a,b since 30", "z at b since 25"],
            items.Select(c => $"{c.Id} at {string.Join(',', c.RecordedAt)} since {c.At.ToUnixTimeMilliseconds()}"));
        Assert.Equal([(a, "x@30"), (b, "more")], next.OrderBy(n => n.Key).Select(n => (n.Key, n.Value)));
    }

    private static ConflictPage Page(string? next, long until, params (string Id, long At)[] items) => new(
        [
            .. items.Select(i => new ConflictEntry
            {
                Id = i.Id, Grain = "g", State = "s", Path = "", At = DateTimeOffset.FromUnixTimeMilliseconds(i.At), Rule = "latest-wins",
                Kept = new("a", "", null, ""),
                Discarded = new("b", "", null, ""), IsReplayable = true, Place = $"{i.Id}@{i.At}",
            }),
        ],
        next, DateTimeOffset.FromUnixTimeMilliseconds(until));
}
