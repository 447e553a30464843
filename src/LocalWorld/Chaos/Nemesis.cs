using ActiveActive.Drills.Nemesis;
using ActiveActive.Drills.Runs;
using ActiveActive.World;

namespace ActiveActive.LocalWorld.Chaos;

/// <summary>Carries out a schedule of faults on a running world.</summary>
internal sealed class Nemesis(
    ControlClient control, StoreLoss losses, IReadOnlyList<PlannedFault> schedule, ChaosVoice voice, TimeProvider time)
{
    /// <summary>A world's fault targets. Membership databases go down only with their sites.</summary>
    public static NemesisTargets TargetsOf(WorldDocument world) => new(
        [.. world.Sites.Select(s => new NemesisSite(
            s.Site, Names(world.Silos, s.Site), Names(world.Gateways, s.Site), Names(world.Stores.Where(p => p.Kind != "postgres"), s.Site),
            Names(world.Hubs, s.Site))
        {
            Demotable = Names(world.Stores.Where(p => p.Kind == "redis"), s.Site),
        })],
        [.. world.Arbiters.Select(a => (a.Name, a.Site))]);

    /// <summary>Injects the faults and returns when the time is up. Lasting faults are still active then.</summary>
    public async Task<IReadOnlyList<RecordedFault>> RunAsync(TimeSpan length, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var engine = new NemesisEngine(schedule);
        var made = new List<RecordedFault>();
        var lost = 0L; // when a store's data were erased last; 0 for never
        while (engine.NextAt is { } at)
        {
            await UntilAsync(began, at, cancellationToken);
            var world = await control.GetWorldAsync(cancellationToken);
            var isDataMissing = lost > 0 && await losses.MissingAsync(cancellationToken) is not null;
            foreach (var order in engine.Step(
                         time.GetElapsedTime(began),
                         // Missing data is reported only a few seconds after its loss.
                         fault => IsUp(fault, world) && !(IsLoss(fault) && (isDataMissing || time.GetElapsedTime(lost) < fault.Recovery)),
                         // A pause during startup or shutdown must hit the silo in that state.
                         fault => IsUp(fault, world) || fault is { Area: FaultArea.SiloRestart, Kind: FaultKinds.Pause }))
            {
                made.Add(await MakeAsync(order, cancellationToken));
                if (IsLoss(order.Fault) && made[^1].Withheld is null) lost = time.GetTimestamp();
            }
        }

        await UntilAsync(began, length, cancellationToken);
        return made;
    }

    /// <summary>The processes that are not up; null if all are.</summary>
    public static string? NotUp(WorldDocument world)
    {
        string[] missing = [.. Processes(world).Where(p => p.Status != WorldStatus.Up).Select(p => $"{p.Name} is {p.Status}")];
        return missing is [] ? null : string.Join(", ", missing);
    }

    private static IEnumerable<WorldProcess> Processes(WorldDocument world) =>
        [.. world.Silos, .. world.Gateways, .. world.Arbiters, .. world.Stores, .. world.Hubs];

    private async Task<RecordedFault> MakeAsync(NemesisOrder order, CancellationToken cancellationToken)
    {
        var fault = order.Fault;
        var request = new FaultRequest
        {
            Kind = fault.Kind,
            Target = fault.Target,
            DurationSeconds = fault.Lasts > TimeSpan.Zero ? fault.Lasts.TotalSeconds : null,
            DelayMilliseconds = fault.Delay?.TotalMilliseconds,
        };
        var at = time.GetTimestamp();
        var withheld = order.Withheld ?? (IsLoss(fault)
            ? await losses.MakeAsync(fault.Site, () => control.InjectAsync(request, cancellationToken), cancellationToken)
            : await control.InjectAsync(request, cancellationToken));
        voice.Fault(fault, withheld);
        return new RecordedFault
        {
            Number = fault.Number,
            Kind = fault.Kind,
            Target = fault.Target,
            Site = fault.Site,
            BeganAt = at,
            EndsAt = at + (long)(fault.Lasts.TotalSeconds * time.TimestampFrequency),
            Withheld = withheld,
        };
    }

    /// <summary>Whether it leaves a store that lost data, or must be assumed to have.</summary>
    private static bool IsLoss(PlannedFault fault) => fault.Area is FaultArea.StoreData or FaultArea.StoreRole;

    private static bool IsUp(PlannedFault fault, WorldDocument world) => fault.Area switch
    {
        FaultArea.Link => true,
        FaultArea.Site => Processes(world).Where(p => p.Site == fault.Site).All(p => p.Status == WorldStatus.Up),
        // Restarted silos do not get this fault.
        FaultArea.Activation => world.Silos.Any(p => p.Site == fault.Site && p.Status == WorldStatus.Up),
        _ => Processes(world).Single(p => p.Name == fault.Target).Status == WorldStatus.Up,
    };

    private static string[] Names(IEnumerable<WorldProcess> processes, string site) =>
        [.. processes.Where(p => p.Site == site).Select(p => p.Name)];

    private async Task UntilAsync(long began, TimeSpan at, CancellationToken cancellationToken)
    {
        var left = at - time.GetElapsedTime(began);
        if (left > TimeSpan.Zero) await Task.Delay(left, time, cancellationToken);
    }
}
