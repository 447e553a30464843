using System.Text;
using ActiveActive.Arbitration;
using CsCheck;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Shop;

public sealed class StockStateTests
{
    private static readonly SiteId Owner = SiteId.Parse("a");

    /// <summary>Every history, repeats and late arrivals included, against a plain model; nothing is ever oversold.</summary>
    [Fact]
    public void Stock_AnyHistory_NeverOversellsAndAnswersAsTheModel()
    {
        var step = Gen.Select(Gen.Int[0, 4], Gen.Int[0, 5], Gen.Long[1, 6]);
        step.Array[0, 60].Seeded().Sample(steps =>
        {
            var stock = new StockState();
            var model = new Model();
            foreach (var (kind, number, quantity) in steps)
            {
                var id = $"r{number}";
                var before = stock;
                var (expected, actual) = kind switch
                {
                    0 => (model.Set(quantity * 2), Try(() => stock = stock.Set(quantity * 2))),
                    1 => (model.Release(id), Try(() => stock = stock.Release(id).State)),
                    2 => (model.Settle(id), Try(() => stock = stock.Settle(id))),
                    _ => (model.Reserve(id, quantity), Try(() => stock = stock.Reserve(id, quantity))),
                };

                Assert.Equal(expected, actual);
                if (expected != "ok") Assert.Same(before, stock);
                Assert.Equal((model.OnHand, model.Reserved), (stock.OnHand, stock.Reserved));
                Assert.Equal(model.Open, stock.Reservations.Values.Sum());
                Assert.True(stock.Reserved <= (stock.OnHand ?? 0), $"oversold: {stock.Reserved} of {stock.OnHand}");
                var changed = before.ToLevel(Owner, 1) is var a && stock.ToLevel(Owner, 1) is var b
                    && (a?.OnHand, a?.Reserved) != (b?.OnHand, b?.Reserved);
                Assert.Equal(before.Version + (changed ? 1 : 0), stock.Version);
            }
        });
    }

    /// <summary>The first stored format, which must stay readable.</summary>
    [Fact]
    public void State_CapturedBytes_AreReadAndWrittenTheSame()
    {
        const string Captured = "\u0001\u0000\u0001"
            + """{"onHand":10,"version":3,"reserved":6,"reservations":{"gvPpxpXca40bEYGNVwGRng":4},"ended":"5J1jsqinjwbbd/0Br5VyIA=="}""";
        var written = new JsonStrongStateCodec().Encode(
            new StockState().Set(10).Reserve("r1", 4).Reserve("r3", 2).Settle("r3").Release("r2").State);
        Assert.True(Captured == Encoding.UTF8.GetString(written), $"written today as {Encoding.UTF8.GetString(written)}");

        var read = new JsonStrongStateCodec().Decode<StockState>(Encoding.UTF8.GetBytes(Captured));
        Assert.Equal(written, new JsonStrongStateCodec().Encode(read));
        Assert.Same(read, read.Reserve("r3", 2));
    }

    [Theory]
    [InlineData("\"AAAA\"")]
    [InlineData("\"?\"")]
    [InlineData("7")]
    public void State_WithEndsThatAreNone_IsRefused(string ended) =>
        Assert.Throws<FormatException>(
            () => new JsonStrongStateCodec().Decode<StockState>(Encoding.UTF8.GetBytes("\u0001\u0000\u0001{\"ended\":" + ended + "}")));

    [Fact]
    public void Ends_BeyondTheBound_ForgetTheOldest()
    {
        var stock = Enumerable.Range(0, EndedReservations.Remembered + 1)
            .Aggregate(new StockState().Set(10), (s, i) => s.Release($"r{i}").State);

        Assert.Equal(EndedReservations.Remembered, stock.Ended.Count);
        Assert.Equal(1, stock.Reserve("r0", 1).Reserved);
        Assert.Throws<ConflictException>(() => stock.Reserve("r1", 1));
    }

    [Fact]
    public void Reservations_OfConfirmedOrders_AreNoLongerOpenAndStayReserved()
    {
        var stock = new StockState().Set(ShopLimits.Quantity);
        for (var i = 0; i < 3 * ShopLimits.OpenReservations; i++) stock = stock.Reserve($"r{i}", 1).Settle($"r{i}");

        Assert.Equal((3L * ShopLimits.OpenReservations, 0), (stock.Reserved, stock.Reservations.Count));
        Assert.Same(stock, stock.Reserve($"r{(3 * ShopLimits.OpenReservations) - 1}", 1));
        Assert.Throws<ConflictException>(() => stock.Release($"r{(3 * ShopLimits.OpenReservations) - 1}"));
    }

    [Fact]
    public void Reservations_AsManyAsMayBeOpenWithTheLongestIds_FitIntoTheSmallestDefault()
    {
        var stock = new StockState().Set(ShopLimits.Quantity);
        for (var i = 0; i < EndedReservations.Remembered; i++) stock = stock.Release($"ended-{i}").State;
        for (var i = 0; i < ShopLimits.OpenReservations; i++) stock = stock.Reserve($"{i:D4}".PadRight(ShopLimits.KeyBytes, 'x'), 999);

        Assert.InRange(new JsonStrongStateCodec().Encode(stock).Length, 1, new StrongStateOptions().MaxStateBytes);
        Assert.Throws<ConflictException>(() => stock.Reserve("one more", 1));
    }

    private static string Try(Action change)
    {
        try
        {
            change();
            return "ok";
        }
        catch (ActiveActiveException error)
        {
            Assert.Equal(CallOutcome.NotApplied, error.Outcome);
            return error.Slug;
        }
    }

    private sealed class Model
    {
        private readonly Dictionary<string, long> _held = [];
        private readonly HashSet<string> _released = [];
        private readonly Dictionary<string, long> _settled = [];

        public long? OnHand { get; private set; }

        public long Open => _held.Values.Sum();

        public long Reserved => Open + _settled.Values.Sum();

        public string Set(long onHand)
        {
            if (onHand < Reserved) return ErrorSlugs.Conflict;
            OnHand = onHand;
            return "ok";
        }

        public string Reserve(string id, long quantity)
        {
            if (_held.TryGetValue(id, out var held)) return held == quantity ? "ok" : ErrorSlugs.Conflict;
            if (_settled.ContainsKey(id)) return "ok";
            if (_released.Contains(id)) return ErrorSlugs.Conflict;
            if (OnHand is null) return ErrorSlugs.NotFound;
            if (Reserved + quantity > OnHand) return ErrorSlugs.Conflict;
            _held[id] = quantity;
            return "ok";
        }

        public string Settle(string id)
        {
            if (_held.Remove(id, out var quantity)) _settled.Add(id, quantity);
            return _released.Contains(id) ? ErrorSlugs.Conflict : "ok";
        }

        public string Release(string id)
        {
            if (_settled.ContainsKey(id)) return ErrorSlugs.Conflict;
            _held.Remove(id);
            _released.Add(id);
            return "ok";
        }
    }
}
