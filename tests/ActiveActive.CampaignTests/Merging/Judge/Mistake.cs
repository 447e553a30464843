namespace ActiveActive.Tests.Merging.Judge;

/// <summary>A mistake planted in the model or in what it is told of the product, to show that the judge would notice it.</summary>
public enum Mistake
{
    None,

    /// <summary>Rule 1.</summary>
    OrderIsNotStored,

    /// <summary>Rule 2.</summary>
    UnchangedValuesAreWritten,

    /// <summary>Rule 3.</summary>
    EarlierValueWins,

    /// <summary>Rules 3 and 4.</summary>
    LedgerIsEmpty,

    /// <summary>Rule 4.</summary>
    RemovalYieldsToChange,

    /// <summary>Rule 5.</summary>
    RemovalTakesUnseenEntries,

    /// <summary>Rule 6.</summary>
    EarlierMoveWins,

    /// <summary>Rule 7.</summary>
    ZeroResets,

    /// <summary>The rule for imported values.</summary>
    ImportIsAssigned,
}
