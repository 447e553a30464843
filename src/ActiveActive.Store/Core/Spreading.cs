namespace ActiveActive.Store;

/// <summary>Decides how partitions and groups are spread evenly over stores, with the fewest moves. Pure.</summary>
internal static class Spreading
{
    /// <summary>One move takes at most this fraction (1/n) of them.</summary>
    private const int Portions = 8;

    /// <summary>The layout of a site that has no data yet, or has it all in the one store named.</summary>
    public static StoreLayout First(int partitions, int groups, int[] over) =>
        new(Deal(PartitionOrder(partitions), over), new long[partitions], Deal(GroupOrder(groups), over), over);

    /// <returns>Null once they are spread.</returns>
    public static LayoutMove? NextMove(StoreLayout layout) =>
        NextMove(layout.Partitions, layout.Over, MovePhase.Leaving) ?? NextMove(layout.Groups, layout.Over, MovePhase.Rejoining);

    public static bool IsDone(StoreLayout layout) => layout.Move is null && NextMove(layout) is null;

    /// <summary>Including the one under way.</summary>
    public static long MovesLeft(StoreLayout layout)
    {
        var ended = layout.Moves - (layout.Move is null ? 0 : 1);
        while (!IsDone(layout)) layout = layout.Move is null ? Begin(layout, NextMove(layout)!) : Advance(layout);
        return layout.Moves - ended;
    }

    public static StoreLayout Begin(StoreLayout layout, LayoutMove move) => layout with
    {
        Move = move,
        Moves = layout.Moves + 1,
        Trouble = null,
        Groups = move.Phase == MovePhase.Rejoining ? With(layout.Groups, move.Numbers, move.To) : layout.Groups,
    };

    /// <summary>Ends the present phase of the move.</summary>
    public static StoreLayout Advance(StoreLayout layout) => (layout.Move switch
    {
        { Phase: MovePhase.Leaving } move => layout with
        {
            Move = move with { Phase = MovePhase.Filling },
            Partitions = With(layout.Partitions, move.Numbers, move.To),
            Arrivals = With(layout.Arrivals, move.Numbers, layout.Version + 1),
        },
        { Phase: MovePhase.Filling or MovePhase.Clearing } move => layout with { Move = move with { Phase = move.Phase + 1 } },
        _ => layout with { Move = null },
    }) with
    { Trouble = null };

    /// <summary>Sets another goal. Partitions that have not left yet stay, if their new store is no longer wanted.</summary>
    public static StoreLayout Aim(StoreLayout layout, int[] over) => layout with
    {
        Over = over,
        Trouble = null,
        Move = layout.Move is { Phase: MovePhase.Leaving } move && !over.Contains(move.To) ? null : layout.Move,
    };

    private static int[] Deal(int[] order, int[] over) =>
    [
        .. order.Zip(over.SelectMany(store => Enumerable.Repeat(store, ShareOf(store, order.Length, over))))
            .OrderBy(dealt => dealt.First).Select(dealt => dealt.Second),
    ];

    private static LayoutMove? NextMove(int[] stores, int[] over, MovePhase phase)
    {
        var surplus = over.Union(stores).Order()
            .Select(store => (Store: store, Count: stores.Count(s => s == store) - ShareOf(store, stores.Length, over))).ToArray();
        var (from, to) = (surplus.MaxBy(store => store.Count), surplus.MinBy(store => store.Count));
        var count = Math.Min(Math.Min(from.Count, -to.Count), Math.Max(1, stores.Length / Portions));
        var order = phase == MovePhase.Rejoining ? GroupOrder(stores.Length) : PartitionOrder(stores.Length);
        return count == 0 ? null
            : new(from.Store, to.Store, [.. order.Where(n => stores[n] == from.Store).TakeLast(count).Order()], phase);
    }

    private static int ShareOf(int store, int count, int[] over) =>
        Array.IndexOf(over, store) is >= 0 and var rank ? (count + over.Length - 1 - rank) / over.Length : 0;

    /// <summary>
    /// By their lowest bits, so that those of one partition of a hub are neighbours: it waits while any of its stores is down.
    /// </summary>
    private static int[] PartitionOrder(int count) =>
        [.. Enumerable.Range(0, count).OrderBy(n => Enumerable.Range(0, 16).Aggregate(0, (r, bit) => (r << 1) | ((n >> bit) & 1)))];

    /// <summary>Groups are dealt to the sites in turn, so their lowest bits would put all of a site's into one store.</summary>
    private static int[] GroupOrder(int count) => [.. Enumerable.Range(0, count)];

    private static T[] With<T>(T[] values, int[] numbers, T value) => [.. values.Select((was, n) => numbers.Contains(n) ? value : was)];
}
