using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Arbitration;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Protocol.Replication;
using Newer = ActiveActive.Crdts.Fields<
    ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>, ActiveActive.Crdts.GrowOnlyCounter>;
using Older = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Formats;

/// <summary>F21: older code preserves or ignores what newer code adds, and newer code reads what older code wrote.</summary>
public sealed class NewerCodeTests
{
    private static readonly GrainLife Life = new(SiteId.Parse("a"), "a0", 1);
    private static readonly JsonStrongStateCodec Codec = new();

    [Fact]
    public void StrongState_FieldOfNewerCode_IsKeptThroughAChangeByOlderCode()
    {
        var older = Codec.Decode<Keeping>(Codec.Encode(new Extended(1, "red")));

        var newer = Codec.Decode<Extended>(Codec.Encode(older with { Count = 2 }));

        Assert.Equal(new Extended(2, "red"), newer);
    }

    [Fact]
    public void StrongState_FieldOfNewerCodeThatTheClassHasNoPlaceFor_IsKeptThroughAChangeByOlderCode()
    {
        var older = Codec.Decode<Plain>(Codec.Encode(new Extended(1, "red")));
        var changed = older with { Count = 2 };
        Codec.Follow(older, changed);

        Assert.Equal(new Extended(2, "red"), Codec.Decode<Extended>(Codec.Encode(changed)));
    }

    [Fact]
    public void StrongState_Cleared_IsANewObjectInTheFirstFormat()
    {
        var cleared = JsonStrongStateCodec.AsCleared(Codec.Encode(new Plain(0)));

        Assert.Equal("\u0001\0\u0001{\"count\":0} ", System.Text.Encoding.UTF8.GetString(cleared));
        Assert.Equal(new Plain(0), Codec.Decode<Plain>(cleared));
        Assert.True(StorageForms.HasState(Codec.Encode(new Extended(0, " "))));
    }

    [Fact]
    public void GroupRecord_FieldOfNewerCode_IsKeptByEveryChange()
    {
        var record = new GroupRecord(new Epoch(7), null, [new(SiteId.Parse("a"), "a0")], 3, SiteId.Parse("b"));
        var written = System.Text.Encoding.UTF8.GetString(OwnershipRecords.Encode(record));
        var newer = System.Text.Encoding.UTF8.GetBytes(written[..^1] + ",\"colour\":\"red\"}");

        var changed = OwnershipRecords.DecodeGroup(newer).With([new(SiteId.Parse("b"), "b0")]) with { Epoch = new Epoch(8) };

        Assert.EndsWith(
            ",\"colour\":\"red\"}", System.Text.Encoding.UTF8.GetString(OwnershipRecords.Encode(changed)), StringComparison.Ordinal);
    }

    [Fact]
    public void ReplicatedState_OfOlderCode_IsReadWithTheNewFieldEmpty()
    {
        var bytes = Write(Causal<Older>.Empty, "x").Encode();

        var read = Causal<Newer>.Decode(bytes, isOlder: true);

        Assert.Equal(["x"], read.Value.First.Items);
        Assert.Equal(0, read.Value.Second.Count);
        Assert.Throws<CrdtFormatException>(() => Causal<Newer>.Decode(bytes)); // of the same schema it would be damaged
    }

    /// <summary>
    /// A merge raises the schema of the grain's whole hash, including the pending delta. If that were not rewritten, it would become
    /// unreadable.
    /// </summary>
    [Fact]
    public void PendingDelta_OfOlderCode_IsWrittenAnewByTheFirstMergeOfNewerCode()
    {
        var older = Write(Causal<Older>.Empty, "x");
        var replica = new GrainReplica<Newer>("grain", schema: 2, new ReplicaLimits(), activation: 1);
        replica.Load();
        Assert.Equal(ReplicaStepKind.Read, replica.Next(DateTimeOffset.UnixEpoch).Kind);
        replica.OnRead(new GrainRecord
        {
            Version = 1, Schema = 1, State = older.Encode(), Delta = older.Encode(), Life = Life.ToString(),
            To = 1
        }, "a0");

        Assert.Equal(["x"], Causal<Newer>.Decode(replica.Pending!.Delta.Delta).Value.First.Items);
        var stamp = Causal<Newer>.Empty.Mutate(
            new GrainLife(SiteId.Parse("b"), "b0", 1), (state, m) => Newer.OfSecond(state.Second.Increment(m))).Delta;
        replica.TryEnqueue(new Merge(stamp));
        var write = replica.Next(DateTimeOffset.UnixEpoch).Write!;

        Assert.Equal(2, write.Schema);
        Assert.Equal(["x"], Causal<Newer>.Decode(write.Pending!.Delta).Value.First.Items);
    }

    private static Causal<Older> Write(Causal<Older> state, string word) => state.Mutate(Life, (words, m) => words.Add(m, word)).State;

    private sealed record Extended(long Count, string Colour);

    private sealed record Plain(long Count);

    private sealed record Keeping
    {
        public long Count { get; init; }

        [JsonExtensionData]
        public IDictionary<string, JsonElement>? Newer { get; set; }
    }

    private sealed class Merge(Causal<Newer> delta) : MergeChange<Newer>(delta)
    {
        protected internal override void Complete(ChangeOutcome outcome, Exception? error)
        {
        }
    }
}
