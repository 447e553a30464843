using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Npgsql;

namespace ActiveActive.PostgreSql;

/// <summary>Somewhere to send statements. Each may throw <see cref="Store.StoreException"/>; a token only ends the wait for it.</summary>
internal abstract class PostgresCalls
{
    public abstract Task<List<T>> SendAsync<T>(Statement<T> statement, CancellationToken cancellationToken);

    public Task<List<T>> ReadAsync<T>(
        string text, object[] arguments, Func<NpgsqlDataReader, T> read, CancellationToken cancellationToken = default) =>
        SendAsync(new Statement<T>(text, arguments, read, Writes: false), cancellationToken);

    /// <summary>Reads one value; the default for null, or if there is no row.</summary>
    public async Task<T?> ReadAsync<T>(string text, object[] arguments, CancellationToken cancellationToken = default) =>
        (await ReadAsync(text, arguments, Columns.First<T>, cancellationToken).ConfigureAwait(false)).FirstOrDefault();

    /// <summary>Writes, and reads one value in the same way.</summary>
    public async Task<T?> WriteAsync<T>(string text, object[] arguments, CancellationToken cancellationToken = default) =>
        (await SendAsync(new Statement<T?>(text, arguments, Columns.First<T>, Writes: true), cancellationToken).ConfigureAwait(false))
        .FirstOrDefault();

    /// <returns>Whether it was answered with any row.</returns>
    public async Task<bool> WriteAsync(string text, object[] arguments, CancellationToken cancellationToken = default) =>
        (await SendAsync(new Statement<bool>(text, arguments, _ => true, Writes: true), cancellationToken).ConfigureAwait(false)).Count > 0;
}

/// <summary>Values as columns have them.</summary>
internal static class Columns
{
    public static T? First<T>(NpgsqlDataReader row) => row.IsDBNull(0) ? default : row.GetFieldValue<T>(0);

    /// <summary>Users' text is stored as bytes: <c>text</c> takes no U+0000.</summary>
    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    public static string GetUtf8(this NpgsqlDataReader row, int column) => Encoding.UTF8.GetString(row.GetFieldValue<byte[]>(column));

    /// <summary>A name and a time.</summary>
    public static (string, long) Timed(NpgsqlDataReader row) => (row.GetUtf8(0), row.GetInt64(1));

    /// <summary>Stands for a name in an index, which takes only short ones: the first half of its SHA-256.</summary>
    public static Guid IdOf(string name) => new(SHA256.HashData(Utf8(name)).AsSpan(0, 16), bigEndian: true);

    public static Guid ToUuid(UInt128 number)
    {
        Span<byte> bytes = stackalloc byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, number);
        return new(bytes, bigEndian: true);
    }

    public static UInt128 FromUuid(Guid id) => BinaryPrimitives.ReadUInt128BigEndian(id.ToByteArray(bigEndian: true));
}
