using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>
/// Tests whether a Garnet server isolates scripts, since it does not report that. Without <c>--lua-transaction-mode</c>, concurrent scripts
/// lose each other's updates.
/// </summary>
internal static class ScriptIsolation
{
    /// <summary>Why a server without isolation is refused.</summary>
    public const string Refusal = "scripts that run at once lose each other's updates there. " + StoreSettingsCheck.GarnetRemedy;

    /// <summary>Polls a field until it changes, for about 50 ms: long enough for another write to run on a busy machine.</summary>
    private static readonly StoreScript Stare = new("isolation", """
        local before = redis.call('HGET', KEYS[1], 'n')
        for i = 1, 20000 do
          if redis.call('HGET', KEYS[1], 'n') ~= before then return 0 end
        end
        return 1
        """);

    /// <summary>Watches a field from a script while another connection writes it.</summary>
    /// <param name="store">Runs the script.</param>
    /// <param name="other">The other connection, to the same server.</param>
    /// <param name="key">An unused key.</param>
    public static async Task<bool> HoldsAsync(IStoreEvaluator store, IDatabase other, RedisKey key)
    {
        await other.HashIncrementAsync(key, "n").ConfigureAwait(false);
        var stare = store.EvaluateAsync(Stare, [key], []);
        while (!stare.IsCompleted) await other.HashIncrementAsync(key, "n").ConfigureAwait(false);
        return (long)await stare.ConfigureAwait(false) == 1;
    }
}
