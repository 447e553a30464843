using System.Collections.Concurrent;
using System.Security.Cryptography;
using ActiveActive.Security;

namespace ActiveActive.Replication;

/// <summary>
/// The keys that authenticate events. One signs; up to two verify, so that sites can rotate keys one at a time: first give every silo the
/// new key as the previous one, then as the current one, then drop the old one.
/// </summary>
public sealed class EnvelopeKeys
{
    /// <summary>Shortest key, in bytes.</summary>
    public const int MinBytes = 32;

    private readonly Func<SigningKey[]> _keys;

    /// <summary>Takes keys.</summary>
    /// <param name="current">Signs and verifies; at least <see cref="MinBytes"/> of random data.</param>
    /// <param name="other">Verifies too; null when there is none.</param>
    /// <exception cref="ArgumentException">A key is too short or has almost no entropy.</exception>
    public EnvelopeKeys(byte[] current, byte[]? other = null)
    {
        ArgumentNullException.ThrowIfNull(current);
        SigningKey[] keys = other is null ? [Named(current)] : [Named(current), Named(other)];
        _keys = () => keys;
    }

    private EnvelopeKeys(WatchedFiles<SigningKey[]> files) => _keys = () => files.Current;

    /// <summary>Identifies the signing key without revealing it.</summary>
    public ulong CurrentId => Signing.Id;

    /// <summary>The current signing key. An event takes its key id and tag from a single read.</summary>
    internal SigningKey Signing => _keys()[0];

    /// <summary>Reads keys from base64 files, and reloads them when the files change.</summary>
    /// <param name="file">The current key's file.</param>
    /// <param name="otherFile">Another key's file; null or empty when there is none.</param>
    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="FormatException">A file holds no key; the message says what is expected.</exception>
    public static EnvelopeKeys Read(string file, string? otherFile)
    {
        try
        {
            string[] files = string.IsNullOrEmpty(otherFile) ? [file] : [file, otherFile];
            return new EnvelopeKeys(new WatchedFiles<SigningKey[]>(
                () => [.. files.Select(File.ReadAllText)],
                texts => [.. texts.SelectMany((text, i) => KeyRing.Parse(text).All.Select(key => Named(Decode(key, files[i]))))]));
        }
        catch (ArgumentException error)
        {
            throw new FormatException(error.Message, error);
        }
    }

    /// <summary>Signs; the tag is 32 bytes.</summary>
    internal void Sign(ReadOnlySpan<byte> context, ReadOnlySpan<byte> content, Span<byte> tag) => Signing.Sign(context, content, tag);

    /// <summary>Whether a key of this id made the tag; null when there is no such key.</summary>
    internal bool? Verify(ulong id, ReadOnlySpan<byte> context, ReadOnlySpan<byte> content, ReadOnlySpan<byte> tag)
    {
        foreach (var key in _keys())
        {
            if (key.Id != id) continue;
            Span<byte> expected = stackalloc byte[HMACSHA256.HashSizeInBytes];
            key.Sign(context, content, expected);
            return CryptographicOperations.FixedTimeEquals(expected, tag);
        }

        return null;
    }

    private static SigningKey Named(byte[] key)
    {
        if (key.Length < MinBytes) throw new ArgumentException($"a key is at least {MinBytes} bytes, this one is {key.Length}.");
        if (key.Distinct().Count() < 8) throw new ArgumentException("this key is not random: make one with 'openssl rand -base64 32'.");
        return new SigningKey(System.Buffers.Binary.BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(key)), key);
    }

    private static byte[] Decode(string text, string file)
    {
        var key = new byte[text.Length];
        return Convert.TryFromBase64String(text, key, out var length)
            ? key[..length]
            : throw new FormatException(
                $"{file} holds no key: expected base64 text of at least {MinBytes} bytes, as 'openssl rand -base64 32' makes it.");
    }

    /// <summary>
    /// A key with a pool of prepared hashes, one per concurrently signing thread: preparing one costs about as much as hashing a short
    /// event.
    /// </summary>
    internal sealed class SigningKey(ulong id, byte[] key)
    {
        private readonly ConcurrentBag<IncrementalHash> _hashes = [];

        public ulong Id => id;

        public void Sign(ReadOnlySpan<byte> context, ReadOnlySpan<byte> content, Span<byte> tag)
        {
            if (!_hashes.TryTake(out var hash)) hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, key);
            Span<byte> length = stackalloc byte[4];
            System.Buffers.Binary.BinaryPrimitives.WriteInt32LittleEndian(length, context.Length);
            hash.AppendData(length);
            hash.AppendData(context);
            hash.AppendData(content);
            hash.GetHashAndReset(tag);
            // A hash that failed halfway is not reused.
            _hashes.Add(hash);
        }
    }
}
