using ActiveActive.Silo.Import;

namespace ActiveActive.Tests.Silo;

/// <summary>S37: when an import counts as complete, and when it is looked at again.</summary>
public sealed class ImportRecordTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch;
    private static readonly GrainType Cart = GrainType.Create("cart");

    [Fact]
    public void Record_RowsStayTheSame_IsCheckedThreeTimesMore() =>
        Assert.Equal(["True False 1", "True False 60", "True False 1440", "True False never"], After(7, 7, 7, 7));

    [Fact]
    public void Record_RowsChange_SaysSoUntilTheyHaveRestedForAnHour() =>
        Assert.Equal(["True False 1", "True True 1", "True True 60", "True False 1440"], After(7, 8, 8, 8));

    [Fact]
    public void Record_RowsComeToAnEmptyDatabase_IsNoAlarm() => Assert.Equal(["True False 1", "True False 1"], After(0, 7));

    [Fact]
    public void Record_PassLeavesARowOut_IsIncompleteAndRetriedLessOften() =>
        Assert.Equal(["True False 1", "False False 1", "False False 2", "True False 1"], After(7, null, null, 7));

    [Fact]
    public void Provider_HasLostItsMark_KeepsOnlyTheRecordsOfOthers()
    {
        var import = new SiteImport().With("empty", ImportRecord.Done).With(SiteImport.KeyOf("db", Cart, "items"), ImportRecord.Done);
        Assert.Equal((true, false), (import.IsComplete("db", Cart, "items"), import.IsComplete("db", Cart, "other")));

        import = import.Without("db");

        Assert.Equal((false, true), (import.IsComplete("db", Cart, "items"), import.IsComplete("empty", Cart, "any")));
    }

    /// <summary>For each pass: complete, written, and the minutes to the next. Null stands for a row that fails.</summary>
    private static string[] After(params ulong?[] digests)
    {
        var record = new ImportRecord();
        return Array.ConvertAll(digests, digest =>
        {
            record = record.After(new() { Digest = digest ?? 0, Obstacle = digest is null ? "torn" : null }, Now, wasExported: false);
            return $"{record.IsComplete} {record.WasWritten} {(record.DueAt == ImportRecord.Never ? "never" : record.DueAt / 60_000)}";
        });
    }
}
