using System.Buffers;
using ActiveActive.Crdts;
using ActiveActive.Protocol.Replication;
using ActiveActive.Replication;

namespace ActiveActive.Tests.Formats;

/// <summary>
/// What two sites tell each other when they compare and repair replicated state, and when they forget tombstones (F19, F21, F24).
/// </summary>
public sealed class RepairFormatTests
{
    private static readonly ReplicatedKeys Keys = new("shop");
    private static readonly string Cart = Keys.Grain("cart/1", "cart").ToString();
    private static readonly int Partition = ReplicatedKeys.PartitionOf("cart/1");
    private static readonly EncodedDelta State = new(2, "state"u8.ToArray());
    private static readonly EncodedDelta WithOperation = State with { Operations = new OperationSlot(0, 7, 8, 9).Encode() };

    [Fact]
    public void BucketsAsked() => Capture.Holds(
        "repair-compare-request", 1, CompareHandler.WriteRequest(Partition, "a0", 7, [1, 0x01020304]), bytes =>
        {
            var (partition, incarnation, salt, marks) = CompareHandler.ReadRequest(bytes);
            return $"{partition} {incarnation} {salt} {string.Join(' ', marks)}";
        }, $"{Partition} a0 7 1 16909060");

    [Fact]
    public void BucketsAnswered() => Capture.Holds(
        "repair-compare-answer", 1,
        CompareHandler.WriteAnswer([true, false, false, false, false, false, false, false, true], 300), bytes =>
        {
            var (differing, grains) = CompareHandler.ReadAnswer(bytes, 9);
            return $"{string.Join(' ', differing.Index().Where(d => d.Item).Select(d => d.Index))} of {grains}";
        }, "0 8 of 300");

    [Fact]
    public void GrainsAsked() => Capture.Holds(
        "repair-grains-request", 1,
        GrainsHandler.WriteRequest(Partition, 7, [new AskedBucket(5, [1, 2]), new AskedBucket(6, [])]), bytes =>
        {
            var (partition, salt, buckets) = GrainsHandler.ReadRequest(bytes);
            return $"{partition} {salt} {string.Join(", ", buckets.Select(b => $"{b.Bucket}: {string.Join(' ', b.Marks)}"))}";
        }, $"{Partition} 7 5: 1 2, 6: ");

    [Fact]
    public void GrainsAnswered() => Capture.Holds(
        "repair-grains-answer", 1,
        GrainsHandler.WriteAnswer([new AnsweredBucket(5, [1, 300], [new MarkedGrain(Cart, 9)])]), bytes =>
        {
            var answer = GrainsHandler.ReadAnswer(bytes, Keys, Partition).Single();
            return $"{answer.Bucket}: {string.Join(' ', answer.Unknown)}; {answer.Others.Single()}";
        }, $"5: 1 300; {new MarkedGrain(Cart, 9)}");

    [Fact]
    public void StatesAsked() => Capture.Holds(
        "repair-pull-request", 1, PullHandler.WriteRequest(Partition, [Cart], wantsOperations: false), ReadPull,
        $"{Partition} {Cart} False");

    [Fact]
    public void StatesWithOperations()
    {
        var operation = new OperationSlot(0, 7, 8, 9);
        Capture.Holds(
            "repair-pull-request-operations", 1, PullHandler.WriteRequest(Partition, [Cart], wantsOperations: true), ReadPull,
            $"{Partition} {Cart} True");
        Capture.Holds(
            "repair-pull-answer-operations", 1, PullHandler.WriteAnswer([State, WithOperation]),
            bytes => SentOperations.Decode(PullHandler.ReadAnswer(bytes)[1].Operations.Span).Single(), operation);
        Capture.Holds(
            "repair-push-request-operations", 1, PushHandler.WriteRequest(Partition, "a0", [(Cart, WithOperation), (Cart, State)]),
            bytes => SentOperations.Decode(PushHandler.ReadRequest(bytes).States[0].State.Operations.Span).Single(), operation);
    }

    [Fact]
    public void StatesAnswered() => Capture.Holds(
        "repair-pull-answer", 1, PullHandler.WriteAnswer([State, EncodedDelta.Of(GrainRecord.None)]),
        bytes => string.Join(", ", PullHandler.ReadAnswer(bytes).Select(Show)), "2 state, 0 ");

    [Fact]
    public void StatesSent() => Capture.Holds(
        "repair-push-request", 1, PushHandler.WriteRequest(Partition, "a0", [(Cart, State)]), bytes =>
        {
            var (partition, incarnation, states) = PushHandler.ReadRequest(bytes);
            return $"{partition} {incarnation} {Keys.FromShortName(partition, states.Single().Name)} {Show(states.Single().State)}";
        }, $"{Partition} a0 {Cart} 2 state");

    [Fact]
    public void StatesTaken() => Capture.Holds(
        "repair-push-answer", 1, PushHandler.WriteAnswer([(MergeAnswer.Applied, 77), (MergeAnswer.TooLarge, 0)]),
        bytes => string.Join(", ", PushHandler.ReadAnswer(bytes)), "(Applied, 77), (TooLarge, 0)");

    [Fact]
    public void GrainPagesAsked() => Capture.Holds(
        "repair-grain-pages-request", 1,
        GrainPagesHandler.WriteRequest(
            Partition, 7, [new AskedBucket(ReplicatedKeys.BucketOf(Cart), [1, 2]) { After = Cart, Until = Cart + "z" }]),
        bytes => GrainPagesHandler.ReadRequest(bytes, Keys) is (_, 7, [var only]) ? $"{only.Marks.Count} {only.After} {only.Until}" : "",
        $"2 {Cart} {Cart}z");

    [Fact]
    public void GrainPagesAnswered() => Capture.Holds(
        "repair-grain-pages-answer", 1,
        GrainPagesHandler.WriteAnswer([new AnsweredBucket(ReplicatedKeys.BucketOf(Cart), [1], [new(Cart, 9)]) { Reached = Cart }]),
        bytes => GrainPagesHandler.ReadAnswer(bytes, Keys, Partition) is [{ Unknown: [1] } only]
            ? $"{only.Others[0].Key} {only.Reached}" : "",
        $"{Cart} {Cart}");

    [Fact]
    public void RetiredLivesAsked() => Capture.Holds(
        "retired-page-request", 1, RetiredPageHandler.WriteRequest(Partition, Lives.Last, 3072),
        bytes => $"{RetiredPageHandler.ReadRequest(bytes)}", $"({Partition}, b/b0/300, 3072)");

    [Fact]
    public void TombstonesListed() =>
        Capture.Holds("tombstones-request", 1, TombstonesHandler.WriteRequest(Partition, 1_000_000, 256),
            bytes => $"{TombstonesHandler.ReadRequest(bytes)}", $"({Partition}, 1000000, 256)");

    [Fact]
    public void TombstonesOfAPage() => Capture.Holds(
        "tombstones-answer", 1, TombstonesHandler.WriteAnswer([new ListedTombstone(Cart, 7, 9)]),
        bytes => $"{TombstonesHandler.ReadAnswer(bytes, Keys, Partition).Single()}", $"{new ListedTombstone(Cart, 7, 9)}");

    [Fact]
    public void TombstonesAsked()
    {
        var message = new TombstoneMessage(Partition, [Cart], Lives.Encode());

        Capture.Holds("tombstone-request", 1, message.Encode(), bytes => Show(TombstoneMessage.Decode(bytes)), Show(message));

        static string Show(TombstoneMessage m) => $"{m.Partition} {string.Join(' ', m.Grains)} {Convert.ToHexString(m.Lives)}";
    }

    [Fact]
    public void TombstonesAnswered()
    {
        var answer = new ArrayBufferWriter<byte>();
        TombstoneMessage.Answer(answer, [new BuriedGrain(BurialOutcome.Buried, Lives.Encode(), 4)]);

        Capture.Holds("tombstone-answer", 1, answer.WrittenSpan, bytes => Show(TombstoneMessage.ReadAnswer(bytes).Single()),
            $"Buried {Convert.ToHexString(Lives.Encode())} 4");

        static string Show(BuriedGrain g) => $"{g.Outcome} {Convert.ToHexString(g.Lives)} {g.Version}";
    }

    private static LifeSet Lives { get; } = LifeSet.Of(
        [new GrainLife(SiteId.Parse("a"), "a0", 1), new GrainLife(SiteId.Parse("b"), "b0", 300)]);

    private static string Show(EncodedDelta state) => $"{state.Schema} {System.Text.Encoding.UTF8.GetString(state.Bytes.Span)}";

    private static string ReadPull(byte[] bytes)
    {
        var (partition, grains, wantsOperations) = PullHandler.ReadRequest(bytes);
        return $"{partition} {Keys.FromShortName(partition, grains.Single())} {wantsOperations}";
    }
}
