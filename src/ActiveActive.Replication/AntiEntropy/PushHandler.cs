using System.Buffers;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>Merges states that another site has and this one lacks. Answers with the outcome and the new digest of each.</summary>
internal sealed class PushHandler(StoreConnection connection, DamagedStates damaged, GrainMerger merger) : ISiteLinkHandler
{
    public const string Name = "replication.push";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Has another site merge one state.</summary>
    public static async Task<MergeAnswer> PushAsync(
        ISiteLinkPeer peer, int partition, string incarnation, string grain, EncodedDelta state, CancellationToken cancellationToken)
    {
        var request = WriteRequest(partition, incarnation, [(grain, state)]);
        return ReadAnswer(await peer.CallAsync(Name, request, Patience, cancellationToken)).Single().Answer;
    }

    public static byte[] WriteRequest(
        int partition, string incarnation, IReadOnlyCollection<(string Grain, EncodedDelta State)> states) => RepairMessage.Write(writer =>
    {
        writer.Write((byte)partition);
        writer.Write(incarnation);
        writer.WriteMany(states, state =>
        {
            writer.Write(ReplicatedKeys.ShortNameOf(state.Grain));
            writer.Write7BitEncodedInt(state.State.Schema);
            writer.WriteBlock(state.State.Bytes.Span);
        });
        writer.WriteOperations(states.Select(state => state.State));
    });

    public static (int Partition, string Incarnation, (string Name, EncodedDelta State)[] States) ReadRequest(
        ReadOnlyMemory<byte> request) => RepairMessage.Read(request, reader =>
        (reader.ReadPartition(), reader.ReadString(), Array.ConvertAll(
            reader.ReadMany(3, static r => (Name: r.ReadString(), State: new EncodedDelta(r.Read7BitEncodedInt(), r.ReadBlock()))),
            read => (read.Name, reader.ReadOperations(read.State)))));

    public static byte[] WriteAnswer(
        IReadOnlyCollection<(MergeAnswer Answer, long Digest)> merged) => RepairMessage.Write(writer => writer.WriteMany(merged, answer =>
    {
        writer.Write((byte)answer.Answer);
        writer.Write(answer.Digest);
    }));

    public static (MergeAnswer Answer, long Digest)[] ReadAnswer(ReadOnlyMemory<byte> answer) =>
        RepairMessage.Read(answer, reader => reader.ReadMany(9, static r => ((MergeAnswer)r.ReadByte(), r.ReadInt64())));

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var (partition, incarnation, states) = ReadRequest(request.Payload);
        var merged = await Task.WhenAll(
            states.Select(state => MergeAsync(connection.Keys.FromShortName(partition, state.Name), state.State, cancellationToken)));
        // The other site may since have lost these states and compared without them; then it must request again.
        await connection.Store.Inbox.NoteLateAsync(partition, request.From, incarnation, cancellationToken);
        response.Write(WriteAnswer(merged));
    }

    private async Task<(MergeAnswer Answer, long Digest)> MergeAsync(string key, EncodedDelta delta, CancellationToken cancellationToken)
    {
        if (!connection.Keys.TryParse(key, out var grain, out var state)) return (MergeAnswer.NoSuchState, 0);
        var answer = (await merger.MergeAsync(grain, state, [delta], isWhole: true))[0];
        if (answer > MergeAnswer.AlreadyApplied) return (answer, 0);
        var (record, isSound) = await connection.Store.Digests.ReadCheckedAsync(key, cancellationToken);
        // The merge changed nothing in the activation's memory, so the stored state is still damaged.
        if (isSound || !await damaged.MendAsync(key, delta))
            return (isSound ? answer : MergeAnswer.Undecodable, record.Digest);
        return (answer, await connection.Store.Digests.ReadDigestAsync(key, cancellationToken));
    }
}
