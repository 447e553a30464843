using System.Text.RegularExpressions;
using StackExchange.Redis;

namespace ActiveActive.Store;

/// <summary>
/// Finds the commands a user may not call in scripts. A script that is denied one halfway has already made unknown partial writes.
/// </summary>
internal static partial class ScriptRights
{
    /// <summary>Checks all at once; a server that cannot answer lacks the function.</summary>
    /// <remarks>
    /// Redis 8.6 and later answer only for a legal number of arguments, and then judge the keys among them too. So the key is added until
    /// the number is legal; with none legal, the server lacks the command. If every command is denied it may be the key that is, and
    /// such a user cannot get halfway through a script.
    /// </remarks>
    private static readonly StoreScript Ask = new("rights", """
        local missing = {}
        if not redis.acl_check_cmd then return missing end
        local function may_call(command)
          local call = { command }
          while #call <= 8 do
            local is_legal, may = pcall(redis.acl_check_cmd, unpack(call))
            if is_legal then return may end
            call[#call + 1] = ARGV[1]
          end
          return false
        end
        for i = 2, #ARGV do
          if not may_call(ARGV[i]) then missing[#missing + 1] = ARGV[i] end
        end
        if #missing > 1 and #missing == #ARGV - 1 then return {} end
        return missing
        """);

    /// <summary>Why this user cannot be used; null if it may call every command the scripts use.</summary>
    /// <param name="store">Runs a script as that user.</param>
    /// <param name="scripts">The scripts.</param>
    /// <param name="key">One that the user has to be allowed to read and write; it is not touched.</param>
    public static async Task<string?> RefusalAsync(IStoreEvaluator store, IEnumerable<StoreScript> scripts, RedisKey key)
    {
        RedisValue[] commands =
            [.. scripts.SelectMany(script => Call().Matches(script.Text)).Select(call => call.Groups[1].Value).Distinct()
                .Order(StringComparer.Ordinal)];
        var missing = (string[])(await store.EvaluateAsync(Ask, [], [(string?)key ?? "", .. commands]).ConfigureAwait(false))!;
        return missing.Length == 0 ? null
            : $"its user may not call {string.Join(", ", missing)}. Allow it with 'ACL SETUSER name "
                + $"{string.Join(' ', missing.Select(command => $"+{command.ToLowerInvariant()}"))}'.";
    }

    [GeneratedRegex(@"redis\.p?call\('([A-Z]+)'")]
    private static partial Regex Call();
}
