using ActiveActive.Store;
using StackExchange.Redis;

namespace ActiveActive.Arbitration;

/// <summary>Deletes what earlier logs and copies of a group have left behind in a store, a page at a time.</summary>
internal sealed class RedisLeftovers(ScriptedStore store, StrongKeys keys)
{
    private const int PageSize = 256;

    public static StoreScript Drop { get; } = GroupScripts.Of("cells-drop");

    public static StoreScript Sweep { get; } = StoreScript.FromResource(typeof(RedisLeftovers).Assembly, "log-sweep");

    /// <exception cref="StoreException">The store did not answer. What is missed now goes the next time.</exception>
    public async Task DropAsync(GroupId group)
    {
        for (var from = "0"; from.Length > 0;)
            from = (string)(await store.RunAsync(Sweep, [keys.Log(group)], [from]).ConfigureAwait(false))!;
        // The script spares those that are in use.
        foreach (var generation in await store.ReadLowestAsync(keys.Generations(group), PageSize).ConfigureAwait(false))
            await DropAsync(group, (string)generation.Element!).ConfigureAwait(false);
    }

    private async Task DropAsync(GroupId group, string generation)
    {
        for (var names = Array.Empty<string>(); ;)
        {
            RedisKey[] all =
                [keys.Log(group), keys.Generations(group), .. keys.Set(group, generation),
                    .. names.Select(n => keys.Cell(group, generation, n))];
            RedisValue[] arguments = [generation, PageSize, .. names.Select(n => (RedisValue)n)];
            names = (string[])(await store.RunAsync(Drop, all, arguments).ConfigureAwait(false))!;
            if (names.Length == 0) return;
        }
    }
}
