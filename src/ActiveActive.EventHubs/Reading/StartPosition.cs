namespace ActiveActive.EventHubs;

/// <summary>Where a partition without a checkpoint is read from.</summary>
public enum StartPosition
{
    /// <summary>Its oldest retained event.</summary>
    Earliest,

    /// <summary>The first event written after the reader starts. Earlier events are not delivered.</summary>
    Latest,
}
