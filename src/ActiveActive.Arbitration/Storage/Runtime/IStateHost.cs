namespace ActiveActive.Arbitration;

/// <summary>For what reads and writes the states of the groups that a silo holds. Thread-safe.</summary>
internal interface IStateHost : IOwnership
{
    CellLoader Cells { get; }

    StoreWindows Windows { get; }

    Outboxes Outboxes { get; }

    TransactionRuntime Transactions { get; }
}
