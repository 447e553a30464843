using System.Text;
using System.Text.RegularExpressions;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace ActiveActive.Simulation.Year;

/// <summary>Everything in both stores, the arbiter and the membership tables, by kind of key.</summary>
/// <remarks>It reads whatever is there, so it also counts kinds that did not exist when it was written.</remarks>
public sealed partial class Census
{
    public const string Store = "store";
    public const string Arbiter = "arbiter";
    public const string Membership = "membership";

    private readonly SortedDictionary<string, Size> _kinds = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _leftovers = new(StringComparer.Ordinal);

    /// <summary>Each kind's name begins with the place where it is kept.</summary>
    public IReadOnlyDictionary<string, Size> Kinds => _kinds;

    /// <summary>The kinds that still name something that has ended.</summary>
    public IReadOnlyCollection<string> Leftovers => _leftovers;

    public static async Task<Census> TakeAsync(TwoSites sites, IEnumerable<IDatabase> stores, Func<string, bool> namesCleared)
    {
        var census = new Census();
        foreach (var store in stores)
        {
            var keys = (string[])(await store.ExecuteAsync("KEYS", "*"))!;
            foreach (var (key, (entries, content)) in keys.Zip(await Task.WhenAll(keys.Select(key => ReadAsync(store, key)))))
                if (entries > 0) census.Add($"{Store} {KindOf(key)}", entries, key + content, namesCleared(key + content));
        }

        await census.AddArbiterAsync(sites);
        foreach (var site in new[] { sites.A, sites.B })
            foreach (var (row, _) in (await site.Services.GetRequiredService<IMembershipTable>().ReadAllAsync(default)).Members)
                census.Add($"{Membership} rows", 1, "", isLeftover: row.Status == SiloStatus.Dead);
        return census;
    }

    /// <summary>The sum of all kinds of a place.</summary>
    public Size Of(string place) => _kinds.Where(kind => kind.Key.StartsWith(place, StringComparison.Ordinal))
        .Aggregate(default(Size), (sum, kind) => sum.Plus(kind.Value));

    /// <summary><c>{shop:s0003}/cell/4.1/year.order/17</c> is <c>strong cell year.order</c>.</summary>
    private static string KindOf(string key)
    {
        var parts = Parts().Match(key).Groups;
        return $"{(parts["strong"].Success ? "strong" : "replicated")} {parts["kind"]} {GrainType().Match(key)}".TrimEnd();
    }

    private static async Task<(int Entries, string Content)> ReadAsync(IDatabase store, string key)
    {
        var (read, each) = (string?)await store.ExecuteAsync("TYPE", key) switch
        {
            "none" => (RedisResult.Create(RedisValue.Null), 1),
            "string" => (await store.ExecuteAsync("GET", key), 1),
            "hash" => (await store.ExecuteAsync("HGETALL", key), 2),
            "zset" => (await store.ExecuteAsync("ZRANGE", key, 0, -1, "WITHSCORES"), 2),
            var type => throw new NotSupportedException($"{key} is a {type}, which the census cannot read."),
        };
        var values = read.IsNull ? [] : (byte[][])read!;
        return (values.Length / each, string.Concat(values.Select(Encoding.Latin1.GetString)));
    }

    private async Task AddArbiterAsync(TwoSites sites)
    {
        var all = (await sites.A.Services.GetRequiredService<IArbiter>().ListAsync(OwnershipKeys.Root, default)).Entries;
        var sessions = all.Count(entry => OwnershipKeys.TryParseSession(entry.Key, out _, out _));
        foreach (var entry in all)
            Add($"{Arbiter} {entry.Key.Split('/')[1]}", 1, entry.Key + Encoding.Latin1.GetString(entry.Value.Span),
                isLeftover: sessions > 2 * YearRun.Silos && OwnershipKeys.TryParseSession(entry.Key, out _, out _));
    }

    private void Add(string kind, int entries, string content, bool isLeftover)
    {
        _kinds[kind] = _kinds.GetValueOrDefault(kind).Plus(new(1, entries, content.Length));
        if (isLeftover) _leftovers.Add(kind);
    }

    [GeneratedRegex(@"^(?:\{[^:]*:(?<strong>s)?[^}]*\}|[^/]*/replicated)/(?<kind>[a-z-]+)|^(?<kind>[^/]*)")]
    private static partial Regex Parts();

    [GeneratedRegex(@"\b(?:year|aa)\.[a-z-]+")]
    private static partial Regex GrainType();
}

/// <summary>How much there is of a kind.</summary>
/// <param name="Keys">Keys, or rows.</param>
/// <param name="Entries">Their fields and members.</param>
/// <param name="Bytes">Names and values, without a server's overhead.</param>
public readonly record struct Size(long Keys, long Entries, long Bytes)
{
    public Size Plus(Size other) => new(Keys + other.Keys, Entries + other.Entries, Bytes + other.Bytes);
}
