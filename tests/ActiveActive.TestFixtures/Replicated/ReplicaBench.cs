using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replicated;

/// <summary>Drives one grain replica by hand: the test plays the store.</summary>
internal static class ReplicaBench
{
    public static readonly GrainLife Life = new(SiteId.Parse("a"), "a0", 1);

    public static GrainReplica<Words> Load(GrainRecord record, string incarnation, int schema = 1, ReplicaLimits? limits = null)
    {
        var replica = new GrainReplica<Words>("grain", schema, limits ?? ReplicaLimits.Default, activation: 1);
        replica.Load();
        Assert.Equal(ReplicaStepKind.Read, Next(replica).Kind);
        replica.OnRead(record, incarnation);
        return replica;
    }

    /// <summary>A loaded replica that has a life of its own and holds the word "x", written by site b.</summary>
    public static GrainReplica<Words> LoadWithX() =>
        Load(new GrainRecord { Version = 1, Schema = 1, State = Of("b", "x").Encode(), Life = Life.ToString() }, "a0");

    public static ReplicaStep Next(GrainReplica<Words> replica) => replica.Next(DateTimeOffset.UnixEpoch);

    public static Causal<Words> Of(
        string site, params string[] words) => Causal<Words>.Empty.Mutate(new GrainLife(SiteId.Parse(site), $"{site}0", 1), (_, m) =>
    {
        var sets = words.Select(word => Words.Empty.Add(m, word)).ToList();
        // Join pairwise to avoid quadratic time.
        while (sets.Count > 1)
            sets = [.. sets.Chunk(2).Select(
                pair => pair.Length == 1 ? pair[0] : pair[0].Join(pair[1], CausalContext.Empty, CausalContext.Empty))];
        return sets[0];
    }).Delta;

    public sealed class Local(
        Func<Words, MutationContext, Words> mutate, UInt128? operation = null) : LocalChange<Words>(mutate, operation)
    {
        public ChangeOutcome? Outcome { get; private set; }

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => Outcome = outcome;
    }

    public sealed class Remote(Causal<Words> delta) : MergeChange<Words>(delta)
    {
        public ChangeOutcome? Outcome { get; private set; }

        protected internal override void Complete(ChangeOutcome outcome, Exception? error) => Outcome = outcome;
    }
}
