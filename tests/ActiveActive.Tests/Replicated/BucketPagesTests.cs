using System.Text;
using ActiveActive.Protocol.Replication;

namespace ActiveActive.Tests.Replicated;

/// <summary>G2: a bucket that is compared in ranges shows exactly its differences, wherever either site ends a page.</summary>
public sealed class BucketPagesTests
{
    [Fact]
    public void Comparison_InPagesOfAnySize_FindsEveryDifferenceOnce()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            // UTF-16 orders the last two the other way round.
            string[] keys = [.. from start in new[] { "a", "\uff5e", "\U0001f600" } from n in Enumerable.Range(0, 9) select start + n];
            var (here, there) = (Some(keys, random), Some(keys, random));

            var found = Compare(here, there, random);

            Assert.Equal(here.Except(there).Concat(there.Except(here)).Select(g => g.Key).Distinct().Order(), found.Order());
        }
    }

    private static ListedGrain[] Some(string[] keys, Random random)
    {
        var share = random.Next(5);
        return [.. keys.Where(_ => random.Next(4) < share).Select(key => new ListedGrain(key, random.Next(5) == 0 ? 2 : 1))];
    }

    private static List<string> Compare(ListedGrain[] here, ListedGrain[] there, Random random)
    {
        var (comparison, found) = (new PartitionComparison(ComparisonScope.Everything, ComparisonLimits.Default, 8), new List<string>());
        comparison.OnDigests([0]);
        comparison.OnBuckets([true]);
        comparison.OnBuckets([true]);
        while (comparison.Next() is { Kind: not (ComparisonStepKind.Done or ComparisonStepKind.Recount) } step)
        {
            if (step.Kind == ComparisonStepKind.List)
            {
                var (page, until) = Page(here, step.After, null, random.Next(1, 6));
                comparison.OnListed([page], until);
            }
            else if (step.Kind == ComparisonStepKind.CompareGrains)
            {
                var (page, until) = Page(there, step.Asked[0].After, step.Asked[0].Until, random.Next(1, 6));
                long room = random.Next(4);
                comparison.OnGrains([BucketPages.Answer(step.Asked[0], page, until, comparison.Salt, _ => 1, ref room)]);
            }
            else
            {
                found.AddRange(step.Grains);
                comparison.OnPushed([.. step.Grains.Select(_ => PushOutcome.Same)]);
            }
        }

        return found;
    }

    private static (ListedGrain[] Page, string? Until) Page(ListedGrain[] grains, string? after, string? until, int most)
    {
        ListedGrain[] page =
            [.. grains.Where(g => (after is null || IsAbove(g.Key, after)) && (until is null || !IsAbove(g.Key, until))).Take(most)];
        return (page, page.Length == most ? page[^1].Key : null);

        static bool IsAbove(string one, string other) => string.CompareOrdinal(Hex(one), Hex(other)) > 0;

        static string Hex(string key) => Convert.ToHexString(Encoding.UTF8.GetBytes(key));
    }
}
