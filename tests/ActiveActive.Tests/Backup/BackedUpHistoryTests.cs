using ActiveActive.Drills.Histories;
using ActiveActive.LocalWorld.Backup;

namespace ActiveActive.Tests.Backup;

/// <summary>What the drill may ask of a backup: no more than was promised, and no less.</summary>
public sealed class BackedUpHistoryTests
{
    private static readonly BackedUpHistory History = new("a", BeganAt: 100, EndedAt: 200);

    [Theory]
    [InlineData(10, 90, RecordedOutcome.Applied, RecordedOutcome.Applied)]
    [InlineData(10, 110, RecordedOutcome.Applied, RecordedOutcome.Unknown)]
    [InlineData(150, 160, RecordedOutcome.Applied, RecordedOutcome.Unknown)]
    [InlineData(10, 110, RecordedOutcome.NotApplied, RecordedOutcome.NotApplied)]
    [InlineData(201, 210, RecordedOutcome.Applied, null)]
    public void Of_Write_IsKnownWhenItWasAcknowledgedBefore(long invoked, long returned, RecordedOutcome outcome, RecordedOutcome? expected)
    {
        Assert.Equal(expected, History.Of([Strong(OperationKind.Write)]).SingleOrDefault()?.Outcome);
        Assert.Equal(expected, History.Of([Replicated("a", ReplicatedAction.AddItem)]).SingleOrDefault()?.Outcome);
        var ledger = new RecordedLedger(
            "l", new Dictionary<string, Balance>(), [new("t", "x", "y", 1, invoked, new(outcome, returned))], []);
        Assert.Equal(expected, History.Of(ledger, restoredAt: 300).Transfers.SingleOrDefault()?.Told.Outcome);

        RecordedOperation Strong(OperationKind kind) =>
            new() { Client = "c", Key = "k", Kind = kind, Outcome = outcome, InvokedAt = invoked, ReturnedAt = returned };
        ReplicatedOperation Replicated(string site, ReplicatedAction action) => new()
        { Client = "c", Site = site, Key = "k", Action = action, Outcome = outcome, InvokedAt = invoked, ReturnedAt = returned };
    }

    [Fact]
    public void Of_WhatTheOtherSiteAcknowledged_MayHaveBeenOnItsWay()
    {
        var added = new ReplicatedOperation
        {
            Client = "c", Site = "b", Key = "k", Action = ReplicatedAction.AddItem, Outcome = RecordedOutcome.Applied, InvokedAt = 1,
            ReturnedAt = 2,
        };
        ReplicatedOperation[] operations = [added, added with { Action = ReplicatedAction.ReadSet }];

        Assert.Equal(RecordedOutcome.Unknown, Assert.Single(History.Of(operations)).Outcome);
    }

    [Fact]
    public void Of_ReadThatEndedLater_SaysNothing() => Assert.Empty(History.Of([new RecordedOperation
    { Client = "c", Key = "k", Kind = OperationKind.Read, Outcome = RecordedOutcome.Applied, InvokedAt = 99, ReturnedAt = 101 }]));
}
