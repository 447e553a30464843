using Microsoft.Extensions.Logging;

namespace ActiveActive.Arbitration;

/// <summary>The outboxes of a silo's holds. Each resumes its predecessor's deliveries as soon as it is served. Thread-safe.</summary>
internal sealed class Outboxes
{
    private readonly IStateHost _engine;
    private readonly Lazy<IGrainFactory> _grains;
    private readonly Lock _gate = new();

    public Outboxes(IStateHost engine, StrongDiagnostics diagnostics, Lazy<IGrainFactory> grains, ILogger logger)
    {
        (_engine, _grains, Reports) = (engine, grains, new(engine, All, logger));
        if (engine.Stores.OwnCells is not null) diagnostics.Changed += OnChanged;
    }

    public OutboxReports Reports { get; }

    public GroupOutbox Of(HeldGroup held)
    {
        if (held.Outbox is { } outbox) return outbox;
        lock (_gate) return held.Outbox ??= new(_engine, held);
    }

    public IEventInbox InboxOf(GrainId subscriber) => _grains.Value.GetGrain<IEventInbox>(subscriber);

    private GroupOutbox[] All() =>
        _engine.Read(static silo => silo.Held.Values.Select(held => held.Outbox).OfType<GroupOutbox>().ToArray());

    private void OnChanged(StrongEvent change)
    {
        if (change is StrongEvent.Serving serving) ThreadPool.UnsafeQueueUserWorkItem(Resume, serving.Group, preferLocal: false);
    }

    private void Resume(GroupId group)
    {
        if (_engine.FindHeld(group) is { } held) Of(held).Keeper.Wake();
    }
}
