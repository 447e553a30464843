using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Ownership;

/// <summary>S35: what becomes of a hold and its writes in flight when the lease lapses.</summary>
public sealed class SuspendedHoldTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Fact]
    public void Write_InFlightAtALapse_IsAcknowledgedOnlyAfterTheRenewal()
    {
        var bench = SuspendedInAWrite();
        Assert.Empty(bench.Committed);

        bench.Run(2 * Second);

        Assert.True(bench.Serves);
        Assert.Equal([1], bench.Committed);
        Assert.Equal((1, 2), (bench.Record.Epoch.Value, bench.Record.InSync.Count));
    }

    [Fact]
    public void Hold_ItsSessionWasEndedMeanwhile_DoesNotGoOn()
    {
        var bench = SuspendedInAWrite();
        PutSession(bench.Arbiter, A, Self.Silo, new(Self.Nonce, 99, IsTombstone: true));

        bench.Run(2 * Second);

        Assert.Empty(bench.Committed);
        Assert.Equal([CloseReason.SessionEnded], bench.Closed);
    }

    /// <summary>Its condition would hold a second time, and its events would get new stamps (S19).</summary>
    [Fact]
    public void Write_ThatOnlyAddsEvents_IsNotRepeated()
    {
        byte[] stored = [.. "{}"u8];
        var write = new RecordRequest(RecordVerb.Write, "cell") { Bytes = stored, ETag = new StateRecord(7, stored).ETag };
        var publishing = write with { Envelope = new([default!], []) };

        Assert.True(write.IsRepeatable);
        Assert.False(publishing.IsRepeatable);
        Assert.False((publishing with { ETag = null, Replaces = StateRecord.DigestOf(stored) }).IsRepeatable);
        Assert.True((publishing with { Bytes = "[]"u8.ToArray() }).IsRepeatable);
    }

    /// <summary>The silo pauses before the stores' answers are read, and the arbiter has not answered since.</summary>
    private static OwnershipBench SuspendedInAWrite()
    {
        var bench = Serving();
        bench.Holder.Submit(OperationId.Parse("write"), new byte[] { 1 }, bench.Now);
        bench.Sleep(10 * Second);
        bench.Collect();
        bench.Step(Second);
        Assert.False(bench.Serves);
        return bench;
    }
}
