using System.Collections.Concurrent;
using System.Globalization;
using ActiveActive.Arbitration;
using ActiveActive.Conformance;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Testing;
using ActiveActive.Tests.Habits;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Placement;

/// <summary>
/// S1, S2, S4, S14 and S30: counters that Orleans places at random, while silos die, stop, start and lose each other, and groups and grains
/// move. <c>GUEST_CHAOS_SEED</c> and <c>GUEST_CHAOS_RUNS</c> choose other seeds, which share one world.
/// </summary>
public sealed class GuestChaosTests
{
    private const int Groups = 4;
    private const int Silos = 3;

    private readonly ConcurrentDictionary<string, bool> _cut = [];
    private readonly ConcurrentQueue<string> _violations = [];
    private readonly bool[] _isDown = new bool[Silos];
    private TwoSites _sites = null!;

    [Fact]
    public async Task Counters_UnderFaults_StayLinearizableAndFenced()
    {
        await using var sites = _sites = await TwoSites.StartAsync(
            Configure,
            new() { Settings = { ["Sharing:Default"] = "Strong", ["Strong:Groups"] = $"{Groups}", ["Silo:ResponseTimeout"] = "20s" } });
        for (var silo = 1; silo < Silos; silo++) await sites.A.AddSiloAsync(TestContext.Current.CancellationToken);
        foreach (var seed in Enumerable.Range(Setting("SEED", 1), Setting("RUNS", 1)))
        {
            var counters = await RunAsync(seed);

            Assert.True(_violations.IsEmpty, $"seed {seed}: {string.Join('\n', _violations.Take(5))}");
            TestContext.Current.SendDiagnosticMessage(
                $"seed {seed}: {counters.Sum(one => one.Answered)} answered, {counters.Sum(one => one.Failed)} failed");
        }
    }

    private static int Setting(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable($"GUEST_CHAOS_{name}"), out var given) ? given : otherwise;

    private void Configure(ISiloBuilder silo)
    {
        var name = silo.Configuration["Silo:Name"]!;
        silo.UseTransactions().AddMemoryGrainStorage(Paged.Provider).Services.AddSingleton<PlacementStrategy, RandomPlacement>();
        silo.AddOutgoingFault(async call =>
        {
            var losesAnswers = false;
            var isCut = call.Grain is IGuestService && _cut.TryGetValue(name, out losesAnswers);
            if (!isCut || losesAnswers) await call.Invoke();
            if (isCut) throw new TimeoutException();
        });
    }

    private async Task<Counter[]> RunAsync(int seed)
    {
        using var over = new CancellationTokenSource();
        Counter[] counters = [.. Enumerable.Range(0, 9).Select(number => new Counter($"{seed}.{number}", number % 3, _violations))];
        var callers = Task.WhenAll(counters.Concat(counters).Select((counter, i) => Task.Run(async () =>
        {
            for (var chance = new Random((seed * 100) + i); !over.IsCancellationRequested; await Task.Delay(chance.Next(60)))
                await counter.CallAsync(_sites.B.Grains, adds: chance.Next(3) > 0, migrates: chance.Next(20) == 0);
        })));
        var random = new Random(seed);
        for (var step = 0; step < 3; step++)
        {
            await WhileTimePassesAsync(BreakAsync(random));
            await WhileTimePassesAsync(Task.Delay(TimeSpan.FromSeconds(random.NextDouble() * 5), _sites.B.Clock));
        }

        _cut.Clear();
        _sites.Heal();
        await over.CancelAsync();
        await WhileTimePassesAsync(Task.WhenAll(callers, _sites.A.StartAsync()));
        Array.Clear(_isDown);
        await WhileTimePassesAsync(Task.WhenAll(counters.Select(counter =>
            Until.AnswerAsync("a counter to answer", () => counter.CallAsync(_sites.B.Grains, adds: true, migrates: false), so => so))));
        return counters;
    }

    private async Task BreakAsync(Random random)
    {
        var (fault, silo, group, isSo) = (random.Next(10), random.Next(Silos), random.Next(Groups), random.Next(2) == 0);
        if (fault < 3) _cut[$"a-{silo + 1}"] = isSo;
        if (fault == 3) _sites.Cut();
        if (fault is 4 or 5 && _isDown.Count(so => so) < Silos - 1)
        {
            _isDown[silo] = true;
            await _sites.A.EndSiloAsync(silo, isInOrder: isSo);
        }

        // Each is refused unless its site has the group and can give it away.
        var moves =
            Enumerable.Range(0, Groups).Select(each => _sites.B.Grains.GetGrain<IStrongGroupGrain>(each).HandOverAsync(_sites.A.Id));
        if (fault > 5)
            moves = moves.Append(_sites.A.Grains.GetGrain<IStrongGroupGrain>(group).HandOverAsync(fault == 6 ? _sites.B.Id : _sites.A.Id));
        Task.WhenAll(moves).Ignore();
    }

    /// <summary>Leases run out four times as fast.</summary>
    private async Task WhileTimePassesAsync(Task work)
    {
        var limited = work.WaitAsync(LastResort.Limit);
        while (!limited.IsCompleted)
        {
            await limited.WaitAsync(TimeSpan.FromMilliseconds(50)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!limited.IsCompleted) _sites.Advance(TimeSpan.FromMilliseconds(150));
        }

        await limited;
    }

    /// <summary>What the callers of one grain know, and what a database of its own would see.</summary>
    private sealed class Counter(string key, int form, ConcurrentQueue<string> violations)
    {
        private readonly HashSet<int> _results = [];
        private readonly List<(Scripted Grain, long Epoch)> _running = [];
        private int _highest;
        private int _sent;

        public int Answered { get; private set; }

        public int Failed { get; private set; }

        public async Task<bool> CallAsync(IGrainFactory grains, bool adds, bool migrates)
        {
            int least;
            lock (_results) (least, _sent) = (_highest + (adds ? 1 : 0), _sent + (adds ? 1 : 0));
            try
            {
                var count = int.Parse(await SendAsync(grains, adds, migrates), CultureInfo.InvariantCulture);
                lock (_results)
                {
                    if (count < least || count > _sent || (adds && !_results.Add(count)))
                        violations.Enqueue($"{key} says {count}; expected {least} to {_sent}, and no sum twice");
                    (_highest, Answered) = (Math.Max(_highest, count), Answered + 1);
                }

                return true;
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                lock (_results) (Failed, _sent) =
                    (Failed + 1, _sent - (adds && error is ActiveActiveException { Outcome: CallOutcome.NotApplied } ? 1 : 0));
                if (error is Orleans.Storage.InconsistentStateException or ConflictException)
                    violations.Enqueue($"{key} had two writers: {error}");
                return false;
            }
        }

        private Task<string> SendAsync(IGrainFactory grains, bool adds, bool migrates) => form switch
        {
            0 => grains.Script<Declared>(key)
                .AskAsync(g => RunAsync(g, migrates, async () => adds ? await g.IncrementAsync() : g.Page.State.Count)),
            1 => grains.Script<MovedIn>(key)
                .AskAsync(g => RunAsync(g, migrates, async () => adds ? await g.IncrementAsync() : g.Sheet.State.Count)),
            _ => grains.Script<Paying>(key)
                .TransactAsync(g => RunAsync(g, false, async () => await g.AddAsync(adds ? 1 : 0) - new Pouch().Coins)),
        };

        private async Task<int> RunAsync(Scripted grain, bool migrates, Func<Task<int>> work)
        {
            var call = (Grain: grain, grain.GetFencingToken().Epoch);
            lock (_running)
            {
                if (_running.Exists(other => other.Grain != grain && other.Epoch == call.Epoch))
                    violations.Enqueue($"{key} runs twice with the token {call.Epoch}");
                _running.Add(call);
            }

            try
            {
                var count = await work();
                if (migrates) ((IGrainBase)grain).MigrateOnIdle();
                return count;
            }
            catch (Exception) when (grain is Declared)
            {
                // As in Orleans, its memory has the change that was not written.
                ((IGrainBase)grain).DeactivateOnIdle();
                throw;
            }
            finally
            {
                lock (_running) _running.Remove(call);
            }
        }
    }
}
