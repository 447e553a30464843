namespace ActiveActive.Arbitration;

/// <summary>Collects what one run of a synchronous change publishes. A run that throws or is repeated takes its events with it.</summary>
internal readonly ref struct ChangeEvents
{
    [ThreadStatic]
    private static (bool IsRunning, List<OutboxEvent>? Events) _current;

    private readonly (bool, List<OutboxEvent>?) _outer;

    /// <param name="mayPublish">False for a function that only reads.</param>
    public ChangeEvents(bool mayPublish) => (_outer, _current) = (_current, (mayPublish, null));

    /// <summary>Those of the change that this thread runs; null outside one.</summary>
    public static List<OutboxEvent>? Running => _current.IsRunning ? _current.Events ??= [] : null;

    public static Envelope Published => _current.Events is [_, ..] events ? new([.. events], []) : Envelope.None;

    public void Dispose() => _current = _outer;
}
