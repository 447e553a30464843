using System.Collections;
using System.Collections.Immutable;
using System.Numerics;
using ActiveActive.Store;
using Shop.Contracts;
using Shop.Grains;

namespace ActiveActive.Tests.Formats;

/// <summary>How state classes store types that JSON has no native form for (F21).</summary>
public sealed class StateClassFormatTests
{
    [Fact]
    public void MembersOfStateClasses()
    {
        var codec = new StateCodec();
        var state = new Members
        {
            Field = 1, Place = (3, "F"), Operation = OperationId.Parse("op-1"), Grain = GrainId.Create("stock", "tea"),
            Sides = Sides.Left | Sides.Right, Unnamed = (Sides)64, Large = BigInteger.Pow(10, 30),
            Grid = new[,] { { 1, 2 }, { 3, 4 } }, Bits = new BitArray([true, false]), Stack = new Stack<int>([1, 2]), None = null,
            Items = { "a" }, Array = [5],
        };
        state.Count();

        Capture.Holds("state-members", StateCodec.Format, codec.Write(state), bytes => Show(codec.Read<Members>(bytes)!), Show(state));
    }

    /// <summary>Format 5: a closed class and a union name their case.</summary>
    [Fact]
    public void CasesOfClosedClassesAndUnions()
    {
        var codec = new StateCodec();
        var state = new Cases(new Cash(5), new Cash(6), 7L, default);

        Capture.Holds("state-cases", StateCodec.Format, codec.Write(state), bytes => codec.Read<Cases>(bytes), state);
    }

    [Fact]
    public void SalesOfTheShop()
    {
        var codec = new StateCodec();
        var sales = new SalesState();
        sales.Count(new OrderConfirmed("o1", new(2026, 5, 2), [new OrderLine("tea", 3, 250)]), new(2026, 5, 2));

        Capture.Holds("state-sales", StateCodec.Format, codec.Write(sales), bytes => Show(codec.Read<SalesState>(bytes)!), Show(sales));

        static string Show(SalesState sales) => string.Join(' ', sales.Days.Select(
            d => $"{d.Key} {string.Join(',', d.Value.Sold)} {string.Join(',', d.Value.Orders)}"));
    }

    private static string Show(Members m) => string.Join(' ',
        m.Field, m.Place, m.Operation, m.Grain, m.Sides, (int)m.Unnamed, m.Large, string.Join(',', m.Grid.Cast<int>()),
        string.Join(',', m.Bits.Cast<bool>()), m.Stack.Peek(), m.None ?? "null", m.Items[0], m.Array[0], m.Counted());

    internal sealed class Members
    {
        private int _count;

        public int Field;

        public (int Row, string Seat) Place { get; set; }

        public OperationId Operation { get; set; }

        public GrainId Grain { get; set; }

        public Sides Sides { get; set; }

        public Sides Unnamed { get; set; }

        public BigInteger Large { get; set; }

        public int[,] Grid { get; set; } = new int[0, 0];

        public BitArray Bits { get; set; } = new(0);

        public Stack<int> Stack { get; set; } = [];

        public string? None { get; set; } = "something";

        public List<string> Items { get; } = [];

        public ImmutableArray<int> Array { get; set; }

        public void Count() => _count++;

        public int Counted() => _count;
    }

    internal closed record Payment;

    internal sealed record Cash(int Cents) : Payment;

    internal union Price(Payment, long);

    internal sealed record Cases(Payment Closed, Price OfClass, Price OfNumber, Price Empty);

    [Flags]
    internal enum Sides
    {
        Left = 1,
        Right = 2,
    }
}
