using System.Collections.Concurrent;
using ActiveActive.Arbitration;
using ActiveActive.Drills.Checkers;
using ActiveActive.Drills.Histories;
using ActiveActive.Protocol.Arbiter;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Strong.StrongWorld;

namespace ActiveActive.Tests.Strong;

/// <summary>
/// S1, S2, S5: clients add and read while silos, stores, the link and the arbiter fail. The history must be linearizable.
/// </summary>
public sealed class StrongHistoryTests
{
    private const int Clients = 6;
    private const int Faults = 8;
    private const int MostOperations = 1_500; // per key; the search grows with it

    [Fact]
    public async Task History_UnderFaults_IsLinearizableAndLosesNothing()
    {
        var seed = int.TryParse(Environment.GetEnvironmentVariable("STRONG_SEED"), out var given) ? given : 1;
        await using var world = await StrongWorld.StartAsync(
            silosAtA: 2, silosAtB: 2, timings: Brisk, configure: options => options.ServingWait = TimeSpan.FromMilliseconds(300));
        var keys = world.Groups.Select(g => Enumerable.Range(0, 1000).Select(i => $"h{i}").First(k => world.GroupOf(k) == g)).ToArray();
        var history = new ConcurrentQueue<RecordedOperation>();
        using var ending = new CancellationTokenSource();
        var clients = Enumerable.Range(0, Clients).Select(
            c => Task.Run(() => new Client(world, c, new Random(seed + c), keys, history).RunAsync(ending.Token))).ToArray();

        await new Nemesis(world, new Random(seed)).RunAsync(Faults);
        await ending.CancelAsync();
        await Task.WhenAll(clients).WaitAsync(Limit);
        await world.UntilAsync(
            "every group is served with both stores",
            () => world.Groups.All(g => world.ServerOf(g) is not null && world.Record(g).InSync.Count == 2));

        var final = new Dictionary<string, long>();
        foreach (var key in keys)
            final[key] = await Retry.UntilOwnedAsync(
                () => GrainOf(world.ServerOf(world.GroupOf(key)) ?? world.Silos.First(), key).GetAsync());
        var report = LinearizabilityChecker.Check(history, new CounterModel());
        Assert.True(report.Verdict == LinearizabilityVerdict.Linearizable, $"seed {seed}: {report.Explanation}");
        Assert.Equal([], CounterBounds.Check(history, final));
        var applied = history.Count(o => o is { Kind: OperationKind.Add, Outcome: RecordedOutcome.Applied });
        Assert.True(applied > 200, $"seed {seed}: only {applied} additions were applied: nothing was tried");
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"seed {seed}: {history.Count} operations, {applied} additions applied, "
            + $"{history.Count(o => o.Outcome == RecordedOutcome.Unknown)} unknown");
    }

    /// <summary>A client that follows redirects, retries operations that have an id, and records its results.</summary>
    private sealed class Client(StrongWorld world, int number, Random random, string[] keys, ConcurrentQueue<RecordedOperation> history)
    {
        private static readonly long Start = TimeProvider.System.GetTimestamp();
        private readonly Dictionary<string, int> _made = [];
        private string? _owner;

        public async Task RunAsync(CancellationToken ending)
        {
            for (var i = 0; !ending.IsCancellationRequested; i++)
            {
                var key = keys[random.Next(keys.Length)];
                if (_made.GetValueOrDefault(key) >= MostOperations / Clients)
                {
                    await Task.Delay(50, CancellationToken.None);
                    continue;
                }

                _made[key] = _made.GetValueOrDefault(key) + 1;
                if (random.Next(3) == 0) await RecordAsync(key, OperationKind.Read, null, default, ending);
                else await RecordAsync(
                    key, OperationKind.Add, random.Next(1, 10), random.Next(4) == 0 ? default : OperationId.Parse($"c{number}-{i}"),
                    ending);
            }
        }

        private async Task RecordAsync(string key, OperationKind kind, long? amount, OperationId id, CancellationToken ending)
        {
            var invoked = Now();
            var (outcome, result) = (RecordedOutcome.NotApplied, (long?)null);
            while (true)
            {
                try
                {
                    var grain = GrainOf(Silo(), key);
                    result = await (kind == OperationKind.Read ? grain.GetAsync() : grain.AddAsync(amount!.Value, id)).WaitAsync(
                        TimeSpan.FromSeconds(20), CancellationToken.None);
                    outcome = RecordedOutcome.Applied;
                    break;
                }
                catch (NotOwnerException redirect)
                {
                    _owner = redirect.OwnerSilo;
                }
                catch (ActiveActiveException error) when (error.Outcome == CallOutcome.NotApplied)
                {
                    _owner = null;
                }
                catch (Exception)
                {
                    (outcome, _owner) = (RecordedOutcome.Unknown, null);
                    if (id.IsNone) break;
                }

                if (ending.IsCancellationRequested) break;
                await Task.Delay(random.Next(5, 40), CancellationToken.None);
            }

            history.Enqueue(new RecordedOperation
            {
                Client = $"c{number}", Key = key, Kind = kind, Argument = amount, InvokedAt = invoked, ReturnedAt = Now(),
                Outcome = outcome, Result = result,
            });
        }

        private StrongSilo Silo()
        {
            var silos = world.Silos.ToArray();
            return silos.FirstOrDefault(s => s.Name == _owner) ?? silos[random.Next(silos.Length)];
        }

        private static long Now() => TimeProvider.System.GetTimestamp() - Start;
    }

    /// <summary>Injects faults in sequence, sometimes two at a time, then heals everything.</summary>
    private sealed class Nemesis(StrongWorld world, Random random)
    {
        private volatile Func<ArbiterTransaction?, ArbiterFault>? _arbiterFault;
        private volatile bool _keepsA;

        public async Task RunAsync(int faults)
        {
            world.Arbiter.OnCall = OnArbiterCall;
            await IsolateOwnersSiteAsync();
            for (var i = 0; i < faults; i++)
            {
                var undo = await BeginAsync(random.Next(7));
                var second = random.Next(3) == 0 ? await BeginAsync(random.Next(1, 5)) : () => Task.CompletedTask;
                await Task.Delay(random.Next(200, 2_500)); // how long it lasts, not a wait for anything
                await second();
                await undo();
                await Task.Delay(random.Next(0, 800));
            }
        }

        /// <summary>
        /// F9: the owners' site is isolated with its clients and store. Whatever it acknowledges until its lease expires must also be at
        /// the other site, which takes over.
        /// </summary>
        private async Task IsolateOwnersSiteAsync()
        {
            await Task.Delay(500); // some load before it
            var isolated = world.Silos.Where(s => s.Site == A).ToArray();
            world.CutLink();
            foreach (var silo in isolated) silo.Arbiter.IsCut = true;
            await world.UntilAsync(
                "site b serves every group",
                () => world.Silos.Where(s => s.Site == B).SelectMany(s => s.Ownership.Snapshot().Groups)
                .Count(g => g.IsServedHere) == world.Options.Groups);
            await Task.Delay(500); // and load on both sides of it
            foreach (var silo in isolated) silo.Arbiter.IsCut = false;
            world.HealLink();
        }

        private async Task<Func<Task>> BeginAsync(int fault)
        {
            switch (fault)
            {
                case 0:
                    // The first silo of a cluster keeps its membership: another one dies.
                    var victim = random.Next(2) == 0 ? "a-2" : "b-2";
                    await world.KillAsync(victim);
                    return () => world.StartSiloAsync(victim);
                case 1:
                    world.CutLink();
                    return () => Undo(world.HealLink);
                case 2:
                    var cut = world.Silos.ElementAt(random.Next(world.Silos.Count()));
                    cut.Arbiter.IsCut = true;
                    return () => Undo(() => cut.Arbiter.IsCut = false);
                case 3:
                    var store = random.Next(2) == 0 ? world.StoreA : world.StoreB;
                    var (gate, chance) = (new Lock(), new Random(random.Next()));
                    store.OnRequest = (_, _) =>
                    {
                        lock (gate) return chance.Next(
                            10) switch
                        { 0 or 1 => StoreFault.LoseAnswer, 2 or 3 => StoreFault.Refuse, _ => StoreFault.None };
                    };
                    return () => Undo(() => store.OnRequest = null);
                case 4:
                    var (lost, number) = (new Lock(), new Random(random.Next()));
                    _arbiterFault = transaction =>
                    {
                        lock (lost) return transaction is null
                            ? ArbiterFault.None
                            : number.Next(10) switch
                            {
                                0 => ArbiterFault.LoseAnswer,
                                1 => ArbiterFault.LoseRequest,
                                2 =>
                                ArbiterFault.Refuse,
                                _ => ArbiterFault.None
                            };
                    };
                    return () => Undo(() => _arbiterFault = null);
                case 5:
                    return await LoseStoreAsync();
                default:
                    foreach (var group in world.Groups)
                        if (world.ServerOf(group) is { } server) server.Engine.HandOver(group, server.Site == A ? B : A);
                    return () => Task.CompletedTask;
            }
        }

        /// <summary>
        /// Site b's store comes back empty. It must never have had the only copy, which would need an operator. So from before reading the
        /// records until the lost store has left every set, site a's store cannot leave a set, however slow the machine.
        /// </summary>
        private async Task<Func<Task>> LoseStoreAsync()
        {
            _keepsA = true;
            if (world.Groups.Any(g => world.Record(g).InSync.Count < 2)) return () => Undo(() => _keepsA = false);
            var lost = world.Record(world.Groups.First()).InSync.Single(s => s.Site == B);
            world.StoreB.LoseData();
            return async () =>
            {
                await world.UntilAsync(
                    "nobody counts on the lost store", () => world.Groups.All(g => !world.Record(g).InSync.Contains(lost)));
                _keepsA = false;
            };
        }

        private ArbiterFault OnArbiterCall(ArbiterTransaction? transaction) =>
            _keepsA && transaction?.Writes.Any(LeavesOutA) == true
                ? ArbiterFault.Refuse
                : _arbiterFault?.Invoke(transaction) ?? ArbiterFault.None;

        private bool LeavesOutA(ArbiterWrite write) =>
            write.Kind == ArbiterWriteKind.Put && world.Groups.Any(g => OwnershipKeys.Group(g) == write.Key)
            && OwnershipRecords.DecodeGroup(write.Value.Span).InSync.All(s => s.Site != A);

        private static Task Undo(Action action)
        {
            action();
            return Task.CompletedTask;
        }
    }
}
