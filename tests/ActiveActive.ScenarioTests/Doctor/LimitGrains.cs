using ActiveActive.Replication;

namespace ActiveActive.Tests.Doctor;

/// <summary>A grain that meets a limit on request.</summary>
[Alias("doctor.ILimited")]
public interface ILimited : IGrainWithStringKey
{
    [Alias("Write")]
    Task Write(int length, OperationId id = default);
}

[Alias("doctor.ILimitedStrong")]
public interface ILimitedStrong : ILimited
{
    /// <summary>Writes in a timer that swallows the refusal, as a grain that saves in the background does.</summary>
    [Alias("WriteLater")]
    Task WriteLater(int length);

    [Alias("Answer")]
    Task<string> Answer(int length, OperationId id);

    [Alias("Remind")]
    Task Remind(string name);

    [Alias("Join"), Transaction(TransactionOption.Join)]
    Task Join();
}

[Alias("doctor.ILimitedReplicated")]
public interface ILimitedReplicated : ILimited
{
    [Alias("WriteToBoth")]
    Task WriteToBoth();
}

[Alias("doctor.ILimitedPlain")]
public interface ILimitedPlain : ILimited
{
    [Alias("WriteAll")]
    Task WriteAll(int states);
}

public sealed class Page
{
    public string Text { get; set; } = "";
}

[GrainType("doctor.strong")]
public sealed class LimitedStrong([StrongState("page")] IStrongState<Page> page) : Grain, ILimitedStrong, IStrongRemindable
{
    public Task Write(int length, OperationId id) => page.ChangeAsync(now => { now.Text = new('x', length); }, Operation.Of(id, "write"));

    public Task WriteLater(int length)
    {
        this.RegisterGrainTimer(
            async () => await Write(length, default).ContinueWith(write => write.Exception, TaskScheduler.Current),
            TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        return Task.CompletedTask;
    }

    public Task<string> Answer(int length, OperationId id) => page.UpdateAsync(_ => new string('x', length), id);

    public Task Remind(string name) =>
        ServiceProvider.GetRequiredService<IStrongReminders>().RegisterAsync(this, name, TimeSpan.FromDays(1), TimeSpan.FromDays(1));

    public Task Join() => Write(1, default);

    public Task ReceiveStrongReminderAsync(string reminder, CancellationToken cancellationToken) => Task.CompletedTask;
}

[GrainType("doctor.replicated")]
public sealed class LimitedReplicated([ReplicatedState("page")] IReplicatedState<Page> page) : Grain, ILimitedReplicated
{
    public Task Write(int length, OperationId id) => page.ChangeAsync(now => { now.Text = new('x', length); });

    public Task WriteToBoth() => page.ChangeAsync(now => { now.Text += "x"; }, ack: Ack.Remote);
}

[GrainType("doctor.plain"), SiteLocal]
public sealed class LimitedPlain([PersistentState("page")] IPersistentState<Page> page) : Grain, ILimitedPlain
{
    public Task Write(int length, OperationId id)
    {
        page.State.Text = new('x', length);
        return page.WriteStateAsync();
    }

    public Task WriteAll(int states) => ServiceProvider.GetRequiredService<IStrongTransactions>().RunAsync(async () =>
    {
        for (var i = 0; i < states; i++) await GrainFactory.GetGrain<ILimitedStrong>($"joined-{i}").Join();
        return states;
    });
}

[Alias("doctor.IBroken")]
public interface IBroken : ILimited;

[GrainType("doctor.broken")]
public sealed class Broken : Grain, IBroken
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) => throw new InvalidOperationException("it is broken.");

    public Task Write(int length, OperationId id) => Task.CompletedTask;
}
