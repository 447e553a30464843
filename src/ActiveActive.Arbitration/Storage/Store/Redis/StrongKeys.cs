using System.ComponentModel;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Names of everything strong state keeps in a site's store. All keys of a group share one hash tag.</summary>
/// <param name="ServiceId">Constant for the life of the data.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StrongKeys(string ServiceId)
{
    /// <summary>The store's own incarnation mark.</summary>
    public RedisKey Store => $"{{{ServiceId}:strong}}/store";

    /// <summary>Where silos find out whether the store takes writes.</summary>
    internal RedisKey Trial => $"{{{ServiceId}:strong}}/trial";

    /// <summary>A group's fence and log.</summary>
    public RedisKey Log(GroupId group) => $"{Tag(group)}/log";

    /// <summary>The generations of cells a group has, the current one and what joins left behind.</summary>
    public RedisKey Generations(GroupId group) => $"{Tag(group)}/generations";

    /// <summary>The names of the cells of one generation.</summary>
    public RedisKey Index(GroupId group, string generation) => $"{Tag(group)}/cells/{generation}";

    /// <summary>One cell: value, position and results of one grain's state.</summary>
    public RedisKey Cell(GroupId group, string generation, string cell) => $"{Tag(group)}/cell/{generation}/{cell}";

    /// <summary>The same for many, which share the bytes of their beginning.</summary>
    internal IEnumerable<RedisKey> Cells(GroupId group, string generation, IEnumerable<string> cells)
    {
        RedisKey prefix = (byte[])Cell(group, generation, "")!;
        return cells.Select(cell => prefix.Append(cell));
    }

    /// <summary>The keys of one generation besides its cells, in the order of <c>set_at</c> in <c>group-format.lua</c>.</summary>
    internal RedisKey[] Set(GroupId group, string generation) =>
    [
        Index(group, generation),
        .. ((string[])["changes", "graves", "aging", "records", "batches", "expiry"]).Select(
            name => (RedisKey)$"{Tag(group)}/{name}/{generation}"),
    ];

    private string Tag(GroupId group) => $"{{{ServiceId}:s{group.Value:D4}}}";
}
