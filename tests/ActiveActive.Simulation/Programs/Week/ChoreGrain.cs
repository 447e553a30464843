using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace ActiveActive.Simulation.Programs;

/// <summary>An ordinary Orleans grain that stores the number of each piece of work that it does.</summary>
[GrainType("simulation.chore"), ImplicitStreamSubscription(Streams)]
internal sealed class ChoreGrain : Grain<ChoreSheet>, IChoreGrain, IRemindable, IStreamSubscriptionObserver
{
    public const string Streams = "simulation.chores";

    /// <summary>Makes a queue or a chain last for as long as a silo takes to stop.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(50);

    private bool _isUnsaved;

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
        if (chore.Pieces > 1) await Task.Delay(Step);
        var noise = new byte[chore.Bytes * 3 / 4];
        new Random(piece).NextBytes(noise);
        State.Text = Convert.ToBase64String(noise);
        State.Done.Add(piece);
        _isUnsaved = chore.Kind == ChoreKind.Saves;
        if (!_isUnsaved) await WriteStateAsync();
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
        if (!_isUnsaved) await ReadStateAsync();
        return [.. State.Done];
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => DoAsync(State.Planned!, 0);

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<(Chore Chore, int Piece)>().ResumeAsync((item, _) => DoAsync(item.Chore, item.Piece));

    private void SetTimer() => this.RegisterGrainTimer(() => DoAsync(State.Planned!, 0), 10 * Step, Timeout.InfiniteTimeSpan);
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
        _kept is null ? Task.CompletedTask : GrainFactory.GetGrain<IChoreGrain>(this.GetPrimaryKeyString()).DoAsync(_kept, 0);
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
