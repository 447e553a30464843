using System.Text.RegularExpressions;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>
/// Finds the commands a user may not call in scripts. A script that is denied one halfway has already made unknown partial writes.
/// </summary>
internal static partial class ScriptRights
{
    /// <summary>Checks all at once; a server that cannot answer lacks the function.</summary>
    private static readonly StoreScript Ask = new("rights", """
        local missing = {}
        if not redis.acl_check_cmd then return missing end
        for _, command in ipairs(ARGV) do
          if not redis.acl_check_cmd(command) then missing[#missing + 1] = command end
        end
        return missing
        """);

    /// <summary>Why this user cannot be used; null if it may call every command the scripts use.</summary>
    /// <param name="store">Runs a script as that user.</param>
    /// <param name="scripts">The scripts.</param>
    public static async Task<string?> RefusalAsync(IStoreEvaluator store, IEnumerable<StoreScript> scripts)
    {
        RedisValue[] commands =
            [.. scripts.SelectMany(script => Call().Matches(script.Text)).Select(call => call.Groups[1].Value).Distinct()
                .Order(StringComparer.Ordinal)];
        var missing = (string[])(await store.EvaluateAsync(Ask, [], commands).ConfigureAwait(false))!;
        return missing.Length == 0 ? null
            : $"its user may not call {string.Join(", ", missing)}. Allow it with 'ACL SETUSER name "
                + $"{string.Join(' ', missing.Select(command => $"+{command.ToLowerInvariant()}"))}'.";
    }

    [GeneratedRegex(@"redis\.p?call\('([A-Z]+)'")]
    private static partial Regex Call();
}
