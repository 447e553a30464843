using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace ActiveActive.LocalBroker.Protocol;

/// <summary>
/// Encodes one response frame, length prefix included, into a pooled buffer. A field that the protocol has <c>since</c> a later version
/// than the request's is left out. Not thread-safe.
/// </summary>
internal sealed class ResponseWriter : IDisposable
{
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(512);

    public short Version { get; set; }

    /// <summary>See <see cref="RequestReader.Flexible"/>.</summary>
    public bool Flexible { get; set; }

    /// <summary>Set by a request that gets no answer (a produce with acks=0).</summary>
    public bool Suppressed { get; set; }

    /// <summary>Set by a request whose response ends the connection (a rejected login).</summary>
    public bool CloseAfter { get; set; }

    public int Length { get; private set; } = 4;

    public ResponseWriter Int8(byte value) => Integer(value, 1, since: 0);

    public ResponseWriter Int16(short value, int since = 0) => Integer(value, 2, since);

    public ResponseWriter Int32(int value, int since = 0) => Integer(value, 4, since);

    public ResponseWriter Int64(long value, int since = 0) => Integer(value, 8, since);

    public ResponseWriter Error(ErrorCode code, int since = 0) => Int16((short)code, since);

    public ResponseWriter Uuid(Guid value, int since)
    {
        if (Version >= since)
            value.TryWriteBytes(Add(16), bigEndian: true, out _);
        return this;
    }

    public ResponseWriter String(string? value, int since = 0)
    {
        if (Version < since)
            return this;
        var bytes = value is null ? -1 : Encoding.UTF8.GetByteCount(value);
        if (Flexible)
            UVarInt(bytes + 1);
        else
            Int16((short)bytes);
        Encoding.UTF8.GetBytes(value, Add(Math.Max(bytes, 0)));
        return this;
    }

    /// <summary>Starts an array; -1 stands for null.</summary>
    public ResponseWriter Array(int count, int since = 0)
    {
        if (!Flexible)
            return Int32(count, since);
        return Version < since ? this : UVarInt(count + 1);
    }

    /// <summary>No tagged fields: this broker sends none.</summary>
    public ResponseWriter Tags() => Flexible ? UVarInt(0) : this;

    /// <summary>Reserves this many more bytes, which the caller fills.</summary>
    public Span<byte> Add(int count)
    {
        if (_buffer.Length - Length < count)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(_buffer.Length * 2, Length + count));
            _buffer.AsSpan(0, Length).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }

        Length += count;
        return _buffer.AsSpan(Length - count, count);
    }

    public ReadOnlyMemory<byte> Complete()
    {
        BinaryPrimitives.WriteInt32BigEndian(_buffer, Length - 4);
        return _buffer.AsMemory(0, Length);
    }

    public void Dispose()
    {
        var buffer = Interlocked.Exchange(ref _buffer!, null);
        if (buffer is not null)
            ArrayPool<byte>.Shared.Return(buffer);
    }

    private ResponseWriter Integer(long value, int bytes, int since)
    {
        if (Version < since)
            return this;
        Span<byte> all = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(all, value);
        all[^bytes..].CopyTo(Add(bytes));
        return this;
    }

    private ResponseWriter UVarInt(int value)
    {
        var rest = (uint)value;
        for (; rest >= 0x80; rest >>= 7)
            Int8((byte)(rest | 0x80));
        return Int8((byte)rest);
    }
}

/// <summary>The error codes of the Kafka protocol that this broker answers with.</summary>
internal enum ErrorCode : short
{
    None = 0,
    OffsetOutOfRange = 1,
    CorruptMessage = 2,
    UnknownTopicOrPartition = 3,
    MessageTooLarge = 10,
    InvalidTopic = 17,
    UnsupportedSaslMechanism = 33,
    UnsupportedVersion = 35,
    TopicAlreadyExists = 36,
    InvalidPartitions = 37,
    InvalidReplicationFactor = 38,
    InvalidConfig = 40,
    InvalidRequest = 42,
    PolicyViolation = 44,
    OutOfOrderSequence = 45,
    DuplicateSequence = 46,
    InvalidProducerEpoch = 47,
    TransactionalIdAuthorizationFailed = 53,
    StorageError = 56,
    SaslAuthenticationFailed = 58,
    UnknownProducerId = 59,
    InvalidRecord = 87,
    UnknownTopicId = 100,
}
