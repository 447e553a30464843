using ActiveActive.Arbitration;
using ActiveActive.Tests.Habits;
using Orleans.Streams;

namespace ActiveActive.Tests.Sharing;

public sealed class Handles
{
    public IAsyncStream<int>? Stream { get; set; }

    public IReadOnlyList<StreamSubscriptionHandle<int>> Subscriptions { get; set; } = [];

    public StreamSequenceToken? Position { get; set; }

    public IGrainReminder? Reminder { get; set; }

    public override string ToString() =>
        $"{Stream?.StreamId} {string.Concat(Subscriptions.Select(s => s.HandleId))} {Position} {Reminder?.ReminderName}";
}

[GrainType($"test.{nameof(HandleKeeper)}")]
public sealed class HandleKeeper([StrongState("handles")] IPersistentState<Handles> kept) : Scripted, IRemindable
{
    internal IPersistentState<Handles> Kept => kept;

    Task IRemindable.ReceiveReminder(string reminderName, TickStatus status) => Task.CompletedTask;
}
