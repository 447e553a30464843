using System.Diagnostics;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Simulation.Sites;
using ActiveActive.Testing;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace ActiveActive.Simulation.Year;

/// <summary>Months of steady churn on the test clock, in two sites in this process, each on a redis-server.</summary>
/// <remarks>In each site one silo runs throughout, so that its leaks show. The other is replaced in every round.</remarks>
public sealed class YearRun(TwoSites sites, IReadOnlyList<IDatabase> stores, YearOptions options)
{
    /// <summary>Silos of a site.</summary>
    public const int Silos = 2;

    private static readonly TimeSpan MonthLength = TimeSpan.FromDays(365) / 12;

    /// <summary>
    /// Expired ids of replicated grains are removed in rounds of this length. A silo that gets a partition just after a jump of the clock
    /// takes the skipped rounds for done, so a month ends with one in which no silo is replaced.
    /// </summary>
    private static readonly TimeSpan ExpiryRound = TimeSpan.FromHours(12);

    /// <summary>While waiting, the clock runs faster, in steps that no lease minds.</summary>
    private static readonly TimeSpan Nudge = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(40);

    private readonly Churn _churn = new(sites, options);
    private readonly List<Month> _months = [];
    private TimeSpan _patience = options.TidyPatience;

    /// <param name="options">How long, and how much.</param>
    /// <param name="onMonth">Hears of each month as it ends.</param>
    /// <param name="cancellationToken">Cancels it.</param>
    public static async Task<YearResult> RunAsync(YearOptions options, Action<Month>? onMonth, CancellationToken cancellationToken)
    {
        await using var storeA = await DurableRedis.StartAsync();
        await using var storeB = await DurableRedis.StartAsync();
        var world = new TwoSitesOptions
        {
            Silos = Silos, HubBytes = 32 << 10, Log = options.IsTraced ? new SiloLog() : null,
            Settings = { ["Strong:Groups"] = $"{Churn.Lasting}", ["Silo:RememberedPlaces"] = "1000" },
            Stores = { ["a"] = storeA.ConnectionString, ["b"] = storeB.ConnectionString },
        };
        await using var sites = await TwoSites.StartAsync(silo => silo.OnlyWarn(), world, cancellationToken);
        await using var a = await ConnectAsync(storeA);
        await using var b = await ConnectAsync(storeB);
        return await new YearRun(sites, [a.GetDatabase(), b.GetDatabase()], options).RunAsync(onMonth, cancellationToken);
    }

    private static Task<ConnectionMultiplexer> ConnectAsync(DurableRedis store) =>
        ConnectionMultiplexer.ConnectAsync($"{store.ConnectionString},allowAdmin=true,asyncTimeout=60000,protocol=resp2,$SUBSCRIBE=");

    private async Task<YearResult> RunAsync(Action<Month>? onMonth, CancellationToken cancellationToken)
    {
        await _churn.OpenAsync();
        while (_months.Count < options.Months)
        {
            var writeTime = await RunMonthAsync(cancellationToken);
            await TidiedAsync(writeTime, isLast: false, cancellationToken);
            await JumpAsync(ExpiryRound);
            var census = await TidiedAsync(writeTime, isLast: _months.Count + 1 == options.Months, cancellationToken);
            _months.Add(new(census, GC.GetTotalMemory(forceFullCollection: options.CollectsGarbage), writeTime));
            onMonth?.Invoke(_months[^1]);
        }

        var miscount = await _churn.MiscountAsync();
        return new(_months, _churn.Writes,
        [
            .. Growth.OfData(_months), .. _months[^1].Census.Leftovers.Select(kind => $"{kind} keeps what has ended"),
            .. miscount is null ? Array.Empty<string>() : [miscount],
        ]);
    }

    /// <returns>Processor time a write.</returns>
    private async Task<TimeSpan> RunMonthAsync(CancellationToken cancellationToken)
    {
        var (spent, writes) = (TimeSpan.Zero, _churn.Writes);
        for (var round = 0; round < options.Rounds; round++)
        {
            spent += await _churn.RunRoundAsync();
            var number = (_months.Count * options.Rounds) + round;
            await Task.WhenAll(
                new[] { sites.A, sites.B }.Select(site => site.ReplaceSiloAsync(1, $"{site.Id}-pod{number:d5}", cancellationToken)));
            await UntilEndsAreSeenAsync(number, cancellationToken);
            await JumpAsync((MonthLength - ExpiryRound) / options.Rounds);
        }

        return spent / (_churn.Writes - writes);
    }

    private Task JumpAsync(TimeSpan time)
    {
        sites.Advance(time);
        return _churn.UntilServedAsync();
    }

    /// <summary>The first silo removes a session an hour after it saw it end, so it must see that before the jump.</summary>
    private async Task UntilEndsAreSeenAsync(int round, CancellationToken cancellationToken)
    {
        var engine = sites.A.Services.GetRequiredService<StrongStateRuntime>().Engine;
        for (var (since, watch) = (engine.Now + engine.Options.Timings.RenewEvery, Stopwatch.StartNew()); HeardAt() < since;)
        {
            if (watch.Elapsed > options.CallPatience) throw new TimeoutException($"round {round}: site a does not hear from the arbiter.");
            sites.Advance(Nudge);
            await Task.Delay(Pause, cancellationToken);
        }

        MonotonicTime HeardAt()
        {
            return engine.Read(silo => silo.Machine.HeardAt);
        }
    }

    /// <summary>Waits, while patience lasts, until what has ended is gone, nothing changes any more, and nothing grows.</summary>
    private async Task<Census> TidiedAsync(TimeSpan writeTime, bool isLast, CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        for (Census? before = null; ;)
        {
            var census = await Census.TakeAsync(sites, stores, _churn.NamesCleared);
            if (census.Leftovers.Count == 0 && census.Of("").Entries == before?.Of("").Entries
                && !(isLast && Growth.OfData([.. _months, new(census, 0, writeTime)]).Any())) return census;
            if (watch.Elapsed > (isLast ? options.TidyPatience : _patience))
            {
                _patience = options.TidyPatience / 10; // what stays once will stay in every month
                return census;
            }

            before = census;
            for (var i = 0; i < 5; i++)
            {
                sites.Advance(Nudge);
                await Task.Delay(Pause, cancellationToken);
            }
        }
    }
}

/// <summary>How long a year runs, and how much happens in it.</summary>
/// <param name="Months">At least <see cref="Growth.LeastMonths"/>.</param>
/// <param name="Rounds">Rounds of a month; a round must be longer than the day for which results and tombstones are kept.</param>
/// <param name="Grains">Strong grains, and replicated ones, that a round creates.</param>
public sealed record YearOptions(int Months, int Rounds, int Grains)
{
    /// <summary>Real time that tidying may take at the end of a month.</summary>
    public TimeSpan TidyPatience { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Real time for which a call is repeated.</summary>
    public TimeSpan CallPatience { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>Whether memory is measured after a full collection, which stops the process.</summary>
    public bool CollectsGarbage { get; init; }

    public bool IsTraced { get; init; }
}

/// <summary>What a year has shown.</summary>
/// <param name="Months">Its figures.</param>
/// <param name="Writes">Acknowledged writes.</param>
/// <param name="Findings">What grows or stays in the stores, the arbiter and the membership tables, in words.</param>
public sealed record YearResult(IReadOnlyList<Month> Months, int Writes, IReadOnlyList<string> Findings);
