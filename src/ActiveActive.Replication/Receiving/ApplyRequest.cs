using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;

namespace ActiveActive.Replication;

/// <summary>
/// Wire format of a grain's state or delta on the site link: lengths and bytes, little endian, and
/// then its operations, which 0.3.0 ignores.
/// </summary>
internal static class ApplyRequest
{
    public static byte[] Write(string grain, string state, EncodedDelta delta)
    {
        var bytes = new byte[
            12 + Encoding.UTF8.GetByteCount(grain) + Encoding.UTF8.GetByteCount(state) + 4 + delta.Bytes.Length + delta.Operations.Length];
        var at = bytes.AsSpan();
        Put(ref at, Encoding.UTF8.GetBytes(grain));
        Put(ref at, Encoding.UTF8.GetBytes(state));
        BinaryPrimitives.WriteInt32LittleEndian(at, delta.Schema);
        at = at[4..];
        Put(ref at, delta.Bytes.Span);
        delta.Operations.Span.CopyTo(at);
        return bytes;
    }

    /// <summary>False if the bytes are invalid.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> at, out string grain, out string state, out EncodedDelta delta)
    {
        (grain, state, delta) = ("", "", default);
        if (!TryTake(ref at, out var grainBytes) || !TryTake(ref at, out var stateBytes) || at.Length < 4) return false;
        var schema = BinaryPrimitives.ReadInt32LittleEndian(at.Span);
        at = at[4..];
        if (!TryTake(ref at, out var content) || !SentOperations.IsWhole(at.Length)) return false;
        (grain, state) = (Encoding.UTF8.GetString(grainBytes.Span), Encoding.UTF8.GetString(stateBytes.Span));
        // The link reuses its buffers, so copy what outlives the call.
        delta = new EncodedDelta(schema, content.ToArray()) { Operations = at.ToArray() };
        return true;
    }

    private static void Put(ref Span<byte> at, ReadOnlySpan<byte> bytes)
    {
        BinaryPrimitives.WriteInt32LittleEndian(at, bytes.Length);
        bytes.CopyTo(at[4..]);
        at = at[(4 + bytes.Length)..];
    }

    private static bool TryTake(ref ReadOnlyMemory<byte> at, out ReadOnlyMemory<byte> bytes)
    {
        bytes = default;
        if (at.Length < 4) return false;
        var length = BinaryPrimitives.ReadInt32LittleEndian(at.Span);
        if (length < 0 || length > at.Length - 4) return false;
        bytes = at.Slice(4, length);
        at = at[(4 + length)..];
        return true;
    }
}

/// <summary>
/// Immediately merges a write that another site wants confirmed (<see cref="Ack.Remote"/>). Replies with one byte, the
/// <see cref="MergeAnswer"/>.
/// </summary>
internal sealed class ApplyHandler(GrainMerger merger) : ISiteLinkHandler
{
    public const string Name = "replication.apply";

    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        if (!ApplyRequest.TryRead(request.Payload, out var grain, out var state, out var delta))
            throw new InvalidRequestException("request", "the request is not a valid delta.");
        var answers = await merger.MergeAsync(grain, state, [delta], isWhole: true);
        response.GetSpan(1)[0] = (byte)answers[0];
        response.Advance(1);
    }
}
