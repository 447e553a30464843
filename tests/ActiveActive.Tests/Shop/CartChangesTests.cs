using ActiveActive.Crdts;
using CsCheck;
using Shop.Contracts;
using Shop.Grains;
using CartLines = ActiveActive.Crdts.ObservedRemoveMap<string, ActiveActive.Crdts.RemovableCounter, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Shop;

/// <summary>G2: a cart that both sites write.</summary>
public sealed class CartChangesTests
{
    private static readonly GrainLife[] Lives = [new(SiteId.Parse("a"), "i1", 1), new(SiteId.Parse("b"), "i1", 1)];

    /// <summary>
    /// A cart in two sites is compared with a plain list of additions and what each removal and each order had seen, over random histories
    /// in which orders observe in one site and empty it late, in either.
    /// </summary>
    [Fact]
    public void Cart_AnyHistoryOfTwoSites_HoldsWhatWasAddedAndNeitherRemovedNorOrdered()
    {
        var sku = Gen.Int[0, 2].Select(i => $"sku-{i}");
        var step = Gen.Select(Gen.Int[0, 1], Gen.OneOf(
            Gen.Select(sku, Gen.Long[1, 5], (s, q) => ("add", s, q)),
            sku.Select(s => ("remove", s, 0L)),
            Gen.Const(("observe", "", 0L)),
            Gen.Const(("merge", "", 0L)),
            Gen.Int[0, 3].Select(i => ("order", "", (long)i))), (site, what) => new Step(site, what.Item1, what.Item2, what.Item3));
        step.Array[0, 40].Seeded().Sample(steps =>
        {
            Causal<CartLines>[] carts = [Causal<CartLines>.Empty, Causal<CartLines>.Empty];
            Model[] models = [new(), new()];
            var observed = new List<(Observation Seen, int[] Additions)>();
            for (var i = 0; i < steps.Length; i++)
            {
                var (site, kind, name, number) = steps[i];
                switch (kind)
                {
                    case "add":
                        carts[site] = Change(carts[site], site, (c, m) => c.Add(m, new CartLine(name, number)));
                        models[site].Added[i] = (name, number);
                        break;
                    case "remove":
                        carts[site] = Change(carts[site], site, (c, m) => c.Remove(m, name));
                        models[site].Gone.UnionWith(models[site].Held().Where(a => models[site].Added[a].Sku == name).ToArray());
                        break;
                    case "observe":
                        observed.Add((Observation.Of(carts[site].Value), [.. models[site].Held()]));
                        break;
                    case "merge":
                        carts[site] = carts[site].Merge(carts[1 - site]);
                        models[site].Merge(models[1 - site]);
                        break;
                    case "order" when number < observed.Count:
                        carts[site] = Change(carts[site], site, (_, m) => CartChanges.RemoveObserved(m, observed[(int)number].Seen));
                        models[site].Gone.UnionWith(observed[(int)number].Additions);
                        break;
                }

                Assert.Equal(models[site].Items(), carts[site].Value.ToCart(0).Items);
            }

            models[0].Merge(models[1]);
            Assert.Equal(models[0].Items(), carts[0].Merge(carts[1]).Value.ToCart(0).Items);
            Assert.Equal(carts[0].Merge(carts[1]).Encode(), carts[1].Merge(carts[0]).Encode());
        });
    }

    [Fact]
    public void Cart_BeyondItsLimits_RefusesAndChangesNothing()
    {
        var full = Enumerable.Range(0, ShopLimits.CartLines).Aggregate(
            Causal<CartLines>.Empty, (c, i) => Change(c, 0, (v, m) => v.Add(m, new CartLine($"sku-{i}", 1))));

        Assert.Throws<ConflictException>(() => Change(full, 0, (v, m) => v.Add(m, new CartLine("one-more", 1))));
        Assert.Throws<ConflictException>(() => Change(full, 0, (v, m) => v.Add(m, new CartLine("sku-0", ShopLimits.Quantity))));
        Assert.Equal(2, Change(full, 0, (v, m) => v.Add(m, new CartLine("sku-0", 1))).Value.ToCart(0).Items.Single(
            i => i.Sku == "sku-0").Quantity);
    }

    [Fact]
    public void Cart_LimitsPassedByBothSitesTogether_ShowsAllAndTakesNoMore()
    {
        var most = new CartLine("tea", ShopLimits.Quantity);
        var both = Change(Causal<CartLines>.Empty, 0, (v, m) => v.Add(m, most))
            .Merge(Change(Causal<CartLines>.Empty, 1, (v, m) => v.Add(m, most)));

        Assert.Equal(2 * ShopLimits.Quantity, Assert.Single(both.Value.ToCart(0).Items).Quantity);
        Assert.Throws<ConflictException>(() => Change(both, 0, (v, m) => v.Add(m, new CartLine("tea", 1))));
        Assert.Empty(Change(both, 0, (v, m) => v.Remove(m, "tea")).Value.ToCart(0).Items);
    }

    private static Causal<CartLines> Change(Causal<CartLines> cart, int site, Func<CartLines, MutationContext, CartLines> change) =>
        cart.Mutate(Lives[site], change).State;

    private sealed record Step(int Site, string Kind, string Sku, long Number);

    private sealed class Model
    {
        public Dictionary<int, (string Sku, long Quantity)> Added { get; } = [];

        public HashSet<int> Gone { get; } = [];

        public IEnumerable<int> Held() => Added.Keys.Where(a => !Gone.Contains(a));

        public void Merge(Model other)
        {
            foreach (var (id, addition) in other.Added) Added[id] = addition;
            Gone.UnionWith(other.Gone);
        }

        public IEnumerable<CartLine> Items() =>
            Held().GroupBy(a => Added[a].Sku, StringComparer.Ordinal).OrderBy(g => g.Key, StringComparer.Ordinal)
            .Select(g => new CartLine(g.Key, g.Sum(a => Added[a].Quantity)));
    }
}
