using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;

namespace ActiveActive.Traffic;

/// <summary>
/// Calls made within it read what earlier calls of the same session have written, at whichever site they end up (T3). Flows with the
/// asynchronous call; dispose it where it was begun. Calls may be made concurrently.
/// </summary>
/// <remarks>It is about replicated state. Strong state needs no session.</remarks>
public sealed class SessionScope : IDisposable
{
    /// <summary>How much the clocks of callers and silos may differ.</summary>
    public static readonly TimeSpan ClockMargin = TimeSpan.FromMilliseconds(200);

    private static readonly AsyncLocal<SessionScope?> Ambient = new();

    private readonly SessionScope? _outer;
    private readonly Lock _gate = new();
    private SessionMarks _marks;
    private long _behind = -1;

    private SessionScope(SessionMarks marks, WhenBehind whenBehind, TimeSpan wait, SessionScope? outer) =>
        (_marks, WhenBehind, Wait, _outer) = (marks, whenBehind, wait, outer);

    /// <summary>What a call does whose site may not have everything the session knows.</summary>
    public WhenBehind WhenBehind { get; }

    /// <summary>How long it waits at most, before it goes on.</summary>
    public TimeSpan Wait { get; }

    /// <summary>Where the session has written, with the calls of this scope: begin the next one with it.</summary>
    public SessionMarks Marks
    {
        get
        {
            lock (_gate) return _marks;
        }
    }

    /// <summary>How old an answer of this scope may be against what the session knows; null when none is.</summary>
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
    /// <param name="behind">How old what it saw may be; null when it is not.</param>
    internal void Called(SiteId writtenAt, DateTimeOffset at, TimeSpan? behind)
    {
        lock (_gate)
        {
            if (!writtenAt.IsNone) _marks = _marks.With(writtenAt, at);
            if (behind is { } age) _behind = Math.Max(_behind, (long)age.TotalMilliseconds);
        }
    }
}

/// <summary>What a call does whose site may not have everything that its session knows.</summary>
public enum WhenBehind
{
    /// <summary>It waits for a moment, and then goes to the site that has it.</summary>
    WaitAndForward = 0,

    /// <summary>It goes to the site that has it at once.</summary>
    Forward = 1,

    /// <summary>It is answered anyway, and <see cref="SessionScope.Behind"/> says how old the answer may be.</summary>
    Answer = 2,
}

/// <summary>When a session wrote last at each site: until the others have that, they may not answer it. Immutable.</summary>
/// <remarks>Times are of the caller's clock. Callers and silos whose clocks differ by more than <see cref="SessionScope.ClockMargin"/> may
/// miss what was written less than that long ago.</remarks>
public sealed class SessionMarks
{
    /// <summary>Most sites remembered.</summary>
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

    /// <summary>The encoding: for each site the length of its id, the id, and the time in ms of Unix time.</summary>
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

    /// <summary>Reads the encoding; null when these bytes are none.</summary>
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

/// <summary>When a session wrote last at a site, in ms of Unix time.</summary>
internal readonly record struct SiteMark(SiteId Site, long Time);
