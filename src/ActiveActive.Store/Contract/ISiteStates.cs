using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.Store;

/// <summary>The states that belong to one site, named <c>type/key/state</c>. On Redis, Orleans' own provider keeps them.</summary>
/// <remarks>Thread-safe. Every method may throw <see cref="StoreException"/>.</remarks>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface ISiteStates : ISiteKeys, ISiteNotes, IAsyncDisposable
{
    /// <returns>Null if there is no record.</returns>
    Task<SiteState?> ReadAsync(string name);

    /// <summary>Replaces a record, or deletes it for null.</summary>
    /// <returns>False if its ETag is not the expected one, which is empty for no record.</returns>
    Task<bool> ReplaceAsync(string name, string expectedETag, SiteState? state);
}

/// <summary>The names of those states.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface ISiteKeys
{
    /// <summary>The names that begin and end so, in any order.</summary>
    IAsyncEnumerable<string> ListAsync(string beginning, string end);
}

/// <param name="ETag">Changes with every write.</param>
/// <param name="Data">Empty for a state that was cleared.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SiteState(string ETag, ReadOnlyMemory<byte> Data);

/// <summary>Those states as a backup has them, with the fields <c>etag</c> and <c>data</c>.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface ISiteRecords : IAsyncDisposable
{
    /// <summary>Copies every state that exists throughout, possibly twice; the later copy wins.</summary>
    Task SaveAsync(IRecordWriter backup, CancellationToken cancellationToken);

    Task RestoreAsync(BackupRecord record);

    /// <summary>The notes that have parts: how far the site has read its streams. A backup leaves them out, a move does not.</summary>
    Task<List<(string Key, string Part, byte[] Value)>> ReadCheckpointsAsync();

    Task WriteCheckpointAsync(string key, string part, byte[] value);
}

/// <summary>Small values that the silos of a site share, and can find out again.</summary>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public interface ISiteNotes
{
    /// <summary>For messages; it has no secret.</summary>
    string Address { get; }

    Task PingAsync();

    /// <param name="key">The note.</param>
    /// <param name="part">Which of its parts; empty for a note that has none.</param>
    /// <returns>Null if there is none.</returns>
    Task<byte[]?> ReadNoteAsync(string key, string part);

    Task WriteNoteAsync(string key, string part, ReadOnlyMemory<byte> value);

    /// <summary>Deletes a note with all its parts.</summary>
    Task DeleteNoteAsync(string key);
}
