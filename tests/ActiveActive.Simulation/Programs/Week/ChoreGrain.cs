using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Simulation.Programs;

/// <summary>An ordinary Orleans grain that stores the number of each piece of work that it does.</summary>
internal abstract class ChoreGrain : Grain<ChoreSheet>, IChoreGrain, IRemindable, IStreamSubscriptionObserver
{
    // Each is the name of a grain type, and of its streams.
    public const string Usual = "simulation.chore";
    public const string Hashed = "simulation.hashed-chore";
    public const string New = "simulation.new-chore";

    /// <summary>Makes a queue or a chain last for as long as a silo takes to stop.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private bool _isUnsaved;
    private bool _isInFields;

    private Meetings Meetings => ServiceProvider.GetRequiredService<Meetings>();

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (State is { Planned.Kind: ChoreKind.Timers, Done: [] }) SetTimer();
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        _isUnsaved ? WriteStateAsync() : Task.CompletedTask;

    public async Task DoAsync(Chore chore, int piece)
    {
        if (chore.Kind is ChoreKind.LongCalls or ChoreKind.SlowReminders) await Meetings.JoinAsync(chore);
        if (chore.Kind == ChoreKind.Placed && this is HashedChoreGrain hashed) hashed.RequirePlace();
        if (chore.Kind == ChoreKind.NewVersion && ServiceProvider.GetRequiredService<Release>().Number < 2)
            throw new NotSupportedException("a call of version 2 has reached version 1.");
        if (chore.Pieces > 1) await Task.Delay(Step);
        var noise = new byte[chore.Bytes * 3 / 4];
        new Random(piece).NextBytes(noise);
        State.Text = Convert.ToBase64String(noise);
        State.Done.Add(piece);
        (_isUnsaved, _isInFields) = (chore.Kind == ChoreKind.Saves, chore.Kind == ChoreKind.Fields);
        if (!_isUnsaved && !_isInFields) await WriteStateAsync();
        if (piece + 1 == chore.Pieces) return;

        var self = this.AsReference<IChoreGrain>();
        if (chore.Kind == ChoreKind.OneWayChains) await self.TellAsync(chore, piece + 1);
        if (chore.Kind == ChoreKind.UnawaitedChains) self.DoAsync(chore, piece + 1).Ignore();
    }

    public Task TellAsync(Chore chore, int piece) => DoAsync(chore, piece);

    public async Task PlanAsync(Chore chore)
    {
        State.Planned = chore;
        await WriteStateAsync();
        if (chore.Kind == ChoreKind.Timers) SetTimer();
        else await this.RegisterOrUpdateReminder("chore", TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
    }

    public async Task<int[]> ReadAsync()
    {
        if (!_isUnsaved && !_isInFields) await ReadStateAsync();
        return [.. State.Done];
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => DoAsync(State.Planned!, 0);

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<(Chore Chore, int Piece)>().ResumeAsync((item, _) => DoAsync(item.Chore, item.Piece));

    private void SetTimer() => this.RegisterGrainTimer(() => DoAsync(State.Planned!, 0), 10 * Step, Timeout.InfiniteTimeSpan);
}

[GrainType(Usual), ImplicitStreamSubscription(Usual)]
internal sealed class UsualChoreGrain : ChoreGrain;

[GrainType(New)]
internal sealed class NewChoreGrain : ChoreGrain;

[GrainType(Hashed), ImplicitStreamSubscription(Hashed), HashBasedPlacement]
internal sealed class HashedChoreGrain(ISiloStatusOracle cluster) : ChoreGrain
{
    public void RequirePlace()
    {
        SiloAddress[] silos = [.. cluster.GetActiveSilos().Order()];
        if (!silos[(this.GetGrainId().GetUniformHashCode() & int.MaxValue) % silos.Length].Equals(cluster.SiloAddress))
            throw new NotSupportedException("the grain is not where its hash says.");
    }
}

[Alias("simulation.IChoreGrain")]
internal interface IChoreGrain : IGrainWithStringKey
{
    [Alias("Do")]
    Task DoAsync(Chore chore, int piece);

    [Alias("Tell"), OneWay]
    Task TellAsync(Chore chore, int piece);

    [Alias("Plan")]
    Task PlanAsync(Chore chore);

    [Alias("Read")]
    Task<int[]> ReadAsync();
}

[GenerateSerializer, Alias("simulation.ChoreSheet")]
internal sealed class ChoreSheet
{
    [Id(0)]
    public List<int> Done { get; set; } = [];

    [Id(1)]
    public string Text { get; set; } = "";

    [Id(2)]
    public Chore? Planned { get; set; }
}

[Alias("simulation.IChoreWorker")]
internal interface IChoreWorker : IGrainWithStringKey
{
    [Alias("Keep")]
    Task KeepAsync(Chore chore, bool untilItsSiloStops);
}

[GrainType("simulation.chore-worker"), StatelessWorker(1)]
internal sealed class ChoreWorker : Grain, IChoreWorker
{
    private Chore? _kept;

    public Task KeepAsync(Chore chore, bool untilItsSiloStops)
    {
        _kept = chore;
        if (!untilItsSiloStops) DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        _kept is null
            ? Task.CompletedTask : GrainFactory.GetGrain<IChoreGrain>(GrainId.Parse(this.GetPrimaryKeyString())).DoAsync(_kept, 0);
}

/// <summary>Shows without a clock whether all pieces of a chore can be under way at once. Thread-safe.</summary>
internal sealed class Meetings
{
    private readonly ConcurrentDictionary<Chore, (int Come, TaskCompletionSource All)> _meetings = [];

    public Task JoinAsync(Chore chore)
    {
        var (come, all) = _meetings.AddOrUpdate(
            chore, _ => (1, new(TaskCreationOptions.RunContinuationsAsynchronously)), (_, before) => (before.Come + 1, before.All));
        if (come == chore.Grains) all.SetResult();
        return all.Task;
    }
}
