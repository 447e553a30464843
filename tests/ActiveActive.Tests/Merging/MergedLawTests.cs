using ActiveActive.Crdts;
using CsCheck;

namespace ActiveActive.Tests.Merging;

/// <summary>Whatever is changed, and in whatever order it arrives: both sites end with the same bytes, and lose no addition.</summary>
public sealed class MergedLawTests
{
    private static readonly string[] Names = ["k0", "k1", "k2"];

    private static readonly Gen<Step[]> Steps = Gen.Select(
        Gen.Int[0, 1], Gen.Int[0, 12], Gen.Int[0, 2], Gen.Int[1, 9], Gen.Int[0, 3],
        (site, kind, name, number, sent) => new Step(site, kind, name, number, sent == 0))
        .Array[1, 30];

    [Fact]
    public void Changes_InAnyOrderGroupedAndTwice_GiveTheSameState() => Gen.Select(Steps, Gen.Int).Seeded().Sample((steps, seed) =>
    {
        var copies = new Copies<Basket>();
        var deltas = new List<Causal<MergedValue>>();
        var visits = 10;
        foreach (var step in steps)
        {
            if (step.IsDelivered) copies.Deliver(step.Site);
            var (was, _) = (copies.Read(step.Site).Visits, deltas.Count);
            deltas.Add(copies.Change(step.Site, step.Apply));
            visits += copies.Read(step.Site).Visits - was;
        }

        Assert.Equal(visits, copies.Meet().Visits);
        var random = new Random(seed);
        var arriving = deltas.Concat(deltas.Where(_ => random.Next(2) == 0)).ToArray();
        random.Shuffle(arriving);
        var (state, pack) = (Causal<MergedValue>.Empty, Causal<MergedValue>.Empty);
        foreach (var delta in arriving)
        {
            pack = pack.Merge(Causal<MergedValue>.Decode(delta.Encode()));
            if (random.Next(3) == 0) (state, pack) = (state.Merge(pack), Causal<MergedValue>.Empty);
        }

        Assert.Equal(copies[0].Encode(), state.Merge(pack).Encode());
    });

    [Fact]
    public void Change_ReadAfterwards_IsWhatItMade() => Steps.Seeded().Sample(steps =>
    {
        var copies = new Copies<Basket>();
        foreach (var step in steps)
        {
            if (step.IsDelivered) copies.Deliver(step.Site);
            var wanted = "";
            copies.Change(step.Site, basket =>
            {
                step.Apply(basket);
                wanted = Text(basket);
            });
            Assert.Equal(wanted, Text(copies.Read(step.Site)));
        }
    });

    private static string Text(Basket basket) => string.Join(
        '|', basket.Note, basket.Visits, basket.Paid,
        string.Join(',', basket.Tags.Order()), string.Join(',', basket.Lines.OrderBy(line => line.Key)),
        string.Join(',', basket.Points.OrderBy(points => points.Key)), string.Join(',', basket.Route),
        basket.Home?.Street, basket.Home?.City,
        string.Join(',', basket.Home?.Names.Order() ?? Enumerable.Empty<string>()), basket.Place, string.Join(',', basket.Log));

    private sealed record Step(int Site, int Kind, int Name, int Number, bool IsDelivered)
    {
        private static readonly Guid Account = new("5f2a0c53-8f0e-4a51-8a5f-2a1f8f3a6b11");

        public void Apply(Basket basket)
        {
            var name = Names[Name];
            switch (Kind)
            {
                case 0: basket.Note = name; break;
                case 1: basket.Visits += Number - 5; break;
                case 2: basket.Pay(Number * 0.1m); break;
                case 3: basket.Tags.Add(name); break;
                case 4: basket.Tags.Remove(name); break;
                case 5: basket.Lines[name] = new Line(name, Number) { Quantity = Number }; break;
                case 6 when basket.Lines.TryGetValue(name, out var line):
                    basket.Lines[name] = line with { Quantity = line.Quantity + Number };
                    break;
                case 7: basket.Lines.Remove(name); break;
                case 8: basket.Points[Account] = basket.Points.GetValueOrDefault(Account) + Number; break;
                case 9: basket.Route.RemoveAll(stop => stop.City == name); break;
                case 10:
                    basket.Route.RemoveAll(stop => stop.City == name);
                    basket.Route.Insert(Number % (basket.Route.Count + 1), new Stop(name, Number));
                    break;
                case 11:
                    basket.Home = Number < 3 ? null : new Address(name, $"{Number}") { Names = [.. basket.Home?.Names ?? [], name] };
                    break;
                case 12: basket.Log = [.. basket.Log, name]; break;
            }
        }
    }
}
