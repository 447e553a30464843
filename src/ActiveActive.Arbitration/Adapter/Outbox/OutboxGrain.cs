using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <inheritdoc cref="IOutboxGrain"/>
[GrainType("aa.outbox-operations"), StatelessWorker(1), Reentrant]
internal sealed class OutboxGrain(IServiceProvider services) : Grain, IOutboxGrain
{
    /// <inheritdoc/>
    public Task<OutboxReport> ListAsync(string? subscriber) => AskAllAsync(group => group.ListAsync(subscriber));

    /// <inheritdoc/>
    public Task<OutboxReport> ReplayAsync(string? subscriber) => AskAllAsync(group => group.ReplayAsync(subscriber));

    /// <inheritdoc/>
    public Task<OutboxReport> DropAsync(string? subscriber, string? first) => subscriber is null && first is null
        ? throw new InvalidRequestException(nameof(subscriber), "name the subscriber whose events to drop, or the id of one event.")
        : AskAllAsync(group => group.DropAsync(subscriber, first));

    private async Task<OutboxReport> AskAllAsync(Func<IGroupOutboxGrain, Task<OutboxReport>> ask)
    {
        var groups = services.GetService<ISiloContext>()?.Groups ?? 0;
        var all = await Task.WhenAll(Enumerable.Range(0, groups).Select(AskAsync));
        return OutboxReport.Of(all.Sum(one => one.Events), all.SelectMany(one => one.Backlogs), all.SelectMany(one => one.Unreached));

        async Task<OutboxReport> AskAsync(int group)
        {
            try
            {
                return await ask(GrainFactory.GetGrain<IGroupOutboxGrain>(StrongGroups.KeyIn(GroupOutboxGrain.Type, new(group), groups)));
            }
            catch (Exception error) when (error is not OutOfMemoryException)
            {
                return OutboxReport.Of(0, [], [$"group {group}: {error.Message}"]);
            }
        }
    }
}

/// <summary>The part of <see cref="IOutboxGrain"/> that the holder of one group does.</summary>
[Alias("aa.IGroupOutboxGrain")]
internal interface IGroupOutboxGrain : IGrainWithStringKey
{
    [Alias("List"), ReadOnly]
    Task<OutboxReport> ListAsync(string? subscriber);

    [Alias("Replay")]
    Task<OutboxReport> ReplayAsync(string? subscriber);

    [Alias("Drop")]
    Task<OutboxReport> DropAsync(string? subscriber, string? first);
}

/// <inheritdoc cref="IGroupOutboxGrain"/>
[GrainType(Type), GlobalSingleInstance]
internal sealed class GroupOutboxGrain(IStateHost engine) : Grain, IGroupOutboxGrain
{
    public const string Type = "aa.outbox-group";

    private GroupOutbox Outbox => engine.Outboxes.Of(GrainContext.GetComponent<StrongActivation>()!.Lease!.Held);

    /// <inheritdoc/>
    public async Task<OutboxReport> ListAsync(string? subscriber) => ReportOf(await FindAsync(subscriber));

    /// <inheritdoc/>
    public async Task<OutboxReport> ReplayAsync(string? subscriber) =>
        await ResumeAsync((await FindAsync(subscriber)).FindAll(one => one.Backlog.IsParked));

    /// <inheritdoc/>
    public async Task<OutboxReport> DropAsync(string? subscriber, string? first)
    {
        var dropped = new List<Waiting>();
        foreach (var (courier, backlog, stamp) in await FindAsync(subscriber))
        {
            if (first is null ? !backlog.IsParked : first != backlog.First || backlog.Failure is null) continue;
            dropped.Add(new(courier, backlog with { Events = first is null ? courier.Queue.Size.Events : 1 }, stamp));
            courier.Queue.Acknowledge(first is null ? Outbox.Released : stamp);
            engine.Outboxes.Reports.OnDropped(dropped[^1].Backlog);
        }

        return await ResumeAsync(dropped);
    }

    private static OutboxReport ReportOf(List<Waiting> found) =>
        OutboxReport.Of(found.Sum(one => one.Backlog.Events), found.Select(one => one.Backlog), []);

    private async Task<OutboxReport> ResumeAsync(List<Waiting> parked)
    {
        foreach (var one in parked) one.Courier.Resume();
        if (parked.Count > 0) await Outbox.Keeper.FlushAsync();
        return ReportOf(parked);
    }

    private async Task<List<Waiting>> FindAsync(string? subscriber)
    {
        if (!Outbox.Keeper.HasRecovered) await Outbox.Keeper.FlushAsync();
        var found = new List<Waiting>();
        foreach (var courier in Outbox.Couriers)
            if ((subscriber is null || subscriber == $"{courier.Queue.Subscriber}" || subscriber == $"{courier.Queue.Subscriber.Type}")
                && await courier.DescribeAsync() is var (backlog, first)) found.Add(new(courier, backlog, first));
        return found;
    }

    private sealed record Waiting(Courier Courier, OutboxBacklog Backlog, EventStamp First);
}
