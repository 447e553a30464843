using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;

namespace ActiveActive.Traffic;

/// <summary>
/// Gives the calls within it read-your-writes: they see the session's earlier writes, whichever site serves them (T3). Flows with the async
/// context; dispose it where it was begun. Calls may be made concurrently.
/// </summary>
/// <remarks>Applies to replicated state. Strong state needs no session.</remarks>
public sealed class SessionScope : IDisposable
{
    /// <summary>Allowed clock skew between callers and silos.</summary>
    public static readonly TimeSpan ClockMargin = TimeSpan.FromMilliseconds(200);

    private static readonly AsyncLocal<SessionScope?> Ambient = new();

    private readonly SessionScope? _outer;
    private readonly Lock _gate = new();
    private SessionMarks _marks;
    private long _behind = -1;

    private SessionScope(SessionMarks marks, WhenBehind whenBehind, TimeSpan wait, SessionScope? outer) =>
        (_marks, WhenBehind, Wait, _outer) = (marks, whenBehind, wait, outer);

    /// <summary>What a call does when its site may be behind the session.</summary>
    public WhenBehind WhenBehind { get; }

    /// <summary>The longest it waits before moving on.</summary>
    public TimeSpan Wait { get; }

    /// <summary>Where the session has written, including this scope's calls. Pass it to the next scope.</summary>
    public SessionMarks Marks
    {
        get
        {
            lock (_gate) return _marks;
        }
    }

    /// <summary>How stale a response in this scope may be relative to the session; null if none is stale.</summary>
    public TimeSpan? Behind => Interlocked.Read(ref _behind) is >= 0 and var behind ? TimeSpan.FromMilliseconds(behind) : null;

    internal static SessionScope? Current => Ambient.Value;

    /// <summary>Begins a scope.</summary>
    /// <param name="marks">Where the session has written; null for a new one.</param>
    /// <param name="whenBehind">What to do at a site that is behind.</param>
    /// <param name="wait">How long to wait at most; null for 100 ms.</param>
    public static SessionScope Begin(
        SessionMarks? marks = null, WhenBehind whenBehind = WhenBehind.WaitAndForward, TimeSpan? wait = null) =>
        Ambient.Value = new SessionScope(marks ?? SessionMarks.None, whenBehind, wait ?? TimeSpan.FromMilliseconds(100), Ambient.Value);

    /// <inheritdoc/>
    public void Dispose() => Ambient.Value = _outer;

    /// <summary>A call was answered, or may have been applied.</summary>
    /// <param name="writtenAt">The site it wrote at; the default value for a read.</param>
    /// <param name="at">When.</param>
    /// <param name="behind">How stale its result may be; null if it is not.</param>
    internal void Called(SiteId writtenAt, DateTimeOffset at, TimeSpan? behind)
    {
        lock (_gate)
        {
            if (!writtenAt.IsNone) _marks = _marks.With(writtenAt, at);
            if (behind is { } age) _behind = Math.Max(_behind, (long)age.TotalMilliseconds);
        }
    }
}

/// <summary>What a call does when its site may be behind its session.</summary>
public enum WhenBehind
{
    /// <summary>It waits briefly, then goes to the site that has the writes.</summary>
    WaitAndForward = 0,

    /// <summary>It goes straight to the site with the writes.</summary>
    Forward = 1,

    /// <summary>It is answered anyway, and <see cref="SessionScope.Behind"/> says how old the answer may be.</summary>
    Answer = 2,
}

/// <summary>When a session last wrote at each site. Other sites may not serve it until they have those writes. Immutable.</summary>
/// <remarks>Times come from the caller's clock. If caller and silo clocks differ by more than <see cref="SessionScope.ClockMargin"/>, a
/// read may miss writes more recent than that.</remarks>
public sealed class SessionMarks
{
    /// <summary>Maximum sites tracked.</summary>
    public const int MaxSites = 8;

    private readonly ImmutableArray<SiteMark> _writes;

    private SessionMarks(ImmutableArray<SiteMark> writes) => _writes = writes;

    /// <summary>The marks of a session that has written nothing.</summary>
    public static SessionMarks None { get; } = new([]);

    /// <summary>Whether it has written nothing.</summary>
    public bool IsEmpty => _writes.IsEmpty;

    /// <summary>The last write at each site, the newest first.</summary>
    internal ImmutableArray<SiteMark> Writes => _writes;

    /// <summary>The marks after a write at a site.</summary>
    public SessionMarks With(SiteId site, DateTimeOffset at) => new(
    [
        new(site, Math.Max(at.ToUnixTimeMilliseconds(), _writes.FirstOrDefault(w => w.Site == site).Time)),
        .. _writes.Where(w => w.Site != site).Take(MaxSites - 1),
    ]);

    /// <summary>The encoding: for each site the length of its id, the id, and the time in Unix ms.</summary>
    public byte[] ToBytes()
    {
        using var written = new MemoryStream();
        using var writer = new BinaryWriter(written);
        foreach (var (site, time) in _writes)
        {
            writer.Write((byte)site.Value.Length);
            writer.Write(Encoding.ASCII.GetBytes(site.Value));
            writer.Write(time);
        }

        return written.ToArray();
    }

    /// <summary>Decodes it; null if the bytes are invalid.</summary>
    public static SessionMarks? TryRead(ReadOnlySpan<byte> bytes)
    {
        var writes = ImmutableArray.CreateBuilder<SiteMark>();
        while (!bytes.IsEmpty)
        {
            var length = bytes[0];
            if (writes.Count == MaxSites || bytes.Length < 1 + length + sizeof(long)
                || !SiteId.TryParse(Encoding.ASCII.GetString(bytes.Slice(1, length)), out var site)) return null;
            writes.Add(new SiteMark(site, BinaryPrimitives.ReadInt64LittleEndian(bytes[(1 + length)..])));
            bytes = bytes[(1 + length + sizeof(long))..];
        }

        return new SessionMarks(writes.ToImmutable());
    }
}

/// <summary>When a session last wrote at a site, in Unix ms.</summary>
internal readonly record struct SiteMark(SiteId Site, long Time);
