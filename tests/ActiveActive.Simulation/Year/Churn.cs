using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using ActiveActive.Replication;
using ActiveActive.Testing;
using ActiveActive.Transactions;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Simulation.Year;

/// <summary>The application's work: each round creates as many grains as it clears, and writes some that live for ever.</summary>
/// <remarks>Every round uses the same groups, buckets and coordinators. Otherwise their first use would look like growth.</remarks>
internal sealed partial class Churn(TwoSites sites, YearOptions options)
{
    /// <summary>Groups of strong state, and grains of each lasting kind.</summary>
    public const int Lasting = 4;

    private string[] _carts = [];
    private int _writes;
    private int _rounds;

    /// <summary>Acknowledged writes so far.</summary>
    public int Writes => _writes;

    /// <summary>Whether a text names a grain that was cleared.</summary>
    public bool NamesCleared(string text) =>
        Generation().Matches(text).Any(name => int.Parse(name.Groups[1].ValueSpan, CultureInfo.InvariantCulture) < _rounds);

    public Task OpenAsync() => EachAsync(Lasting, i => WriteAsync(() => AccountAt(sites.A, i).OpenAsync()));

    /// <returns>The processor time that the process spent meanwhile.</returns>
    public async Task<TimeSpan> RunRoundAsync()
    {
        var (round, cleared) = (++_rounds, _carts);
        _carts = CartKeys(round, options.Grains);
        var before = Environment.CpuUsage.TotalTime;
        await EachAsync(options.Grains, async i =>
        {
            var (here, there) = i % 2 == 0 ? (sites.A, sites.B) : (sites.B, sites.A);
            await WriteAsync(() => OrderOf(here, round, i).PlaceAsync());
            await WriteAsync(() => OrderOf(there, round, i).ConfirmAsync(Id("confirm")));
            await WriteAsync(() => here.Grains.GetGrain<ICart>(_carts[i]).SwapAsync("tea", "", Id("tea")));
            await WriteAsync(() => there.Grains.GetGrain<ICart>(_carts[i]).SwapAsync("milk", "", Id("milk")));
            await WriteAsync(() => AccountAt(here, i).AddAsync(Id("add")));
            await WriteAsync(() => ViewsAt(here, i / 2).AddAsync(Id("view")));
            await WriteAsync(() => Wishes(here, i).SwapAsync($"{round:d5}", $"{round - 1:d5}", Id("wish")));
            if (round == 1) return;
            await WriteAsync(() => OrderOf(there, round - 1, i).CloseAsync(Id("close")));
            await WriteAsync(() => there.Grains.GetGrain<ICart>(cleared[i]).ClearAsync(Id("clear")));

            OperationId Id(string what) => OperationId.Parse($"{what}.{round:d5}.{i}");
        });
        for (var i = 0; i < Lasting; i++) await WriteAsync(() => TransferAsync(i % 2 == 0 ? sites.A : sites.B, round, i));
        var spent = Environment.CpuUsage.TotalTime - before;
        await sites.SettledAsync();
        return spent;
    }

    /// <summary>Returns once every group takes calls.</summary>
    public Task UntilServedAsync() => EachAsync(Lasting, i => RetryAsync(() => AccountAt(sites.A, i).ReadAsync()));

    /// <summary>What is wrong with the sums; null if every write has counted once.</summary>
    public async Task<string?> MiscountAsync()
    {
        var (strong, replicated, expected) = (0L, 0L, _rounds * options.Grains);
        for (var i = 0; i < Lasting; i++)
        {
            await RetryAsync(async () => strong += await AccountAt(sites.B, i).ReadAsync());
            await RetryAsync(async () => replicated += await ViewsAt(sites.B, i).ReadAsync());
        }

        return strong == expected && replicated == expected
            ? null : $"{expected} writes of each kind were acknowledged; strong state has {strong}, replicated state {replicated}";
    }

    private static Task EachAsync(int count, Func<int, Task> work) => Task.WhenAll(Enumerable.Range(0, count).Select(work));

    private static string First(string prefix, Func<string, bool> fits) =>
        Enumerable.Range(0, int.MaxValue).Select(salt => $"{prefix}{salt:d5}").First(fits);

    private static GrainId InGroup(string type, string prefix, int i) => GrainId.Create(
        type, First(prefix, key => StrongGroups.Of(GrainId.Create(type, key), Lasting).Value == i % Lasting));

    private static IOrder OrderOf(TestSite site, int round, int i) =>
        site.Grains.GetGrain<IOrder>(InGroup(Order.Type, $"round{round:d5}-{i}-", i));

    /// <summary>Keys in the first bucket of each partition in turn.</summary>
    private static string[] CartKeys(int round, int count)
    {
        var (keys, names) = (new string?[count], new ReplicatedKeys("any"));
        for (var (salt, found) = (0, 0); found < count; salt++)
        {
            var key = $"round{round:d5}-{salt:d8}";
            if (ReplicatedKeys.BucketOf(names.Grain($"{Cart.Type}/{key}", "cart").ToString()) != 0) continue;
            var slot = ReplicatedKeys.PartitionOf($"{Cart.Type}/{key}");
            while (slot < count && keys[slot] is not null) slot += ReplicatedKeys.Partitions;
            if (slot < count) (keys[slot], found) = (key, found + 1);
        }

        return keys!;
    }

    private static ICart Wishes(TestSite site, int i) => site.Grains.GetGrain<ICart>($"wishes-{i}");

    private static IAccount AccountAt(TestSite site, int i) => site.Grains.GetGrain<IAccount>(InGroup(Account.Type, "account-", i));

    private static IViews ViewsAt(TestSite site, int i) => site.Grains.GetGrain<IViews>($"views-{i % Lasting}");

    private static Task<bool> TransferAsync(TestSite site, int round, int i) =>
        site.Services.GetRequiredService<IStrongTransactions>().RunAsync(
            async () =>
            {
                await AccountAt(site, i).MoveAsync(-1);
                await AccountAt(site, i + 1).MoveAsync(1);
                return true;
            },
            OperationId.Parse(First($"move.{round:d5}.", id => Coordinators.NumberOf(OperationId.Parse(id)) == i)));

    private async Task WriteAsync(Func<Task> write)
    {
        await RetryAsync(write);
        Interlocked.Increment(ref _writes);
    }

    /// <summary>A jump of the clock ends every lease, so calls fail for a moment. Each may be repeated.</summary>
    private async Task RetryAsync(Func<Task> call)
    {
        for (var watch = Stopwatch.StartNew(); ; await Task.Delay(20))
        {
            try
            {
                await call();
                return;
            }
            catch (Exception error) when (error is ActiveActiveException or OrleansException or TimeoutException
                && watch.Elapsed < options.CallPatience)
            {
                // Again, with the same id.
            }
        }
    }

    [GeneratedRegex(@"round(\d{5})-")]
    private static partial Regex Generation();
}
