using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Ownership;

public sealed class TrimPlanTests
{
    private readonly List<(LogEntry Entry, CommitBody Body)> _log = [];

    [Fact]
    public void Of_StatesResultsAndRecords_SaysWhereEachIsInItsEntry()
    {
        var result = StoredResult.Create(OperationId.Parse("o1"), DateTimeOffset.UnixEpoch, "answer"u8);
        Add(new("é", [], [], "overwritten"u8.ToArray()));
        Add(new("é", [result], [OperationId.Parse("o0")], "whole"u8.ToArray()) { Records = [new(7, new byte[] { 1, 2 })] });
        Add(new("é", [], [], "patch"u8.ToArray()) { IsPatch = true, Records = [new(8, new byte[] { 3 }), new(9, new byte[] { 4 })] });
        Add(new("other", [], [], "first"u8.ToArray()));
        Add(new("other", [], [], "last"u8.ToArray()));

        var plan = TrimPlan.Of([.. _log]);

        Assert.Equal((0, 5), (plan.From, plan.To));
        var steps = plan.Cells[0].Steps!;
        Assert.Equal([CellStepKind.Whole, CellStepKind.Forgotten, CellStepKind.Result, CellStepKind.Patch], steps.Select(one => one.Kind));
        Assert.Equal(["whole"u8.ToArray(), [], result.Record.ToArray(), "patch"u8.ToArray()], steps.Select(one => At(one.Value)));
        Assert.Null(plan.Cells[1].Steps);
        Assert.Equal("last"u8.ToArray(), At(plan.Cells[1].Last));
        Assert.Equal([[1, 2], [3], [4]], Assert.Single(plan.Batches).Records.Select(record => At(record.Value)));
    }

    [Fact]
    public void Of_MoreThanOneTrimTakes_EndsAtItsLimit()
    {
        for (var i = 0; i <= GroupLog.MaxTrim; i++) Add(new("cell", [], [], new byte[1]));

        Assert.Equal(GroupLog.MaxTrim, TrimPlan.Of([.. _log]).To);
    }

    private void Add(CommitBody body)
    {
        body = body with { Term = "0123456789ab" };
        _log.Add((new(new(1), _log.Count + 1, default, body.Encode()), body));
    }

    private byte[] At(EntrySlice slice) => _log[(int)slice.Place - 1].Entry.Body[..^slice.Following][^slice.Length..].ToArray();
}
