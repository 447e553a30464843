using System.Buffers;
using ActiveActive.Protocol.Replication;
using ActiveActive.SiteLink;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Metadata;

namespace ActiveActive.Replication;

/// <summary>Tells which format state classes may be written in.</summary>
internal interface IClassFormats
{
    ClassFormat Format { get; }
}

/// <summary>Finds out when every silo of every site reads format 2, and notes that in the site's store for good. Thread-safe.</summary>
internal sealed partial class ClassFormats(
    SiteVotes votes, StoreConnection connection, ReplicationPeers peers, SiteRegistry registry,
    IOptions<SiteLinkOptions> linkOptions, IOptions<ReplicationOptions> options, TimeProvider time, ILogger<ClassFormats> logger)
    : IClassFormats
{
    /// <summary>Grain property by which a silo tells the others in its cluster which format it allows.</summary>
    public const string GrainProperty = "aa.class-format";

    /// <summary>The largest state that releases with format 1 decode.</summary>
    public const int EarlierReadableBytes = 1 << 20;

    /// <summary>More than a message of the site link needs besides its state, with a ring of operations.</summary>
    private const int LinkOverhead = 48 << 10;

    private const int EarlierDefaultBytes = 512 << 10;
    private const string FormatNote = "format";

    /// <summary>Says that no earlier release has used this store.</summary>
    private const string NewNote = "new";

    private readonly TaskCompletionSource _asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile ClassFormat _format = ClassFormat.One;
    private bool _isNew;
    private bool _isSettled;
    private StateSizes? _sizesInOne;
    private StateSizes? _sizesInTwo;

    /// <inheritdoc/>
    public ClassFormat Format => _format;

    /// <summary>
    /// What format 2 allows every kind of state: patches, and sizes that no earlier release could be set to. In format 1 such a setting
    /// gives way to the default of those releases.
    /// </summary>
    public (bool WritesPatches, StateSizes Sizes) LargeStates =>
        _format == ClassFormat.Two ? (true, _sizesInTwo ??= SizesInTwo()) : (false, _sizesInOne ??= SizesInOne());

    public bool HasAsked => _asked.Task.IsCompleted;

    /// <summary>Waits a little for the first answers, so that a grain's first write does not use format 1 for nothing.</summary>
    public async Task WhenAskedAsync(CancellationToken cancellationToken) =>
        await _asked.Task.WaitAsync(10 * SiteVotes.Patience, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>For a state that was too large in a silo's first moments: whether the first answers have lifted that limit.</summary>
    public async Task<bool> AllowsLargeStatesAsync(CancellationToken cancellationToken)
    {
        await WhenAskedAsync(cancellationToken);
        return HasAsked && _format == ClassFormat.Two;
    }

    /// <summary>Reads what is noted, before this silo registers its site.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task ReadAsync(IReadOnlyDictionary<string, string> notes, CancellationToken cancellationToken)
    {
        _isNew = notes.ContainsKey(NewNote) || (await registry.ListAsync(cancellationToken) is []
            && await connection.Store.NoteClassAsync(NewNote, "yes", cancellationToken) is not null);
        var isAllowed = options.Value.StateClassFormat >= (int)ClassFormat.Two;
        if (isAllowed && notes.ContainsKey(FormatNote)) _format = ClassFormat.Two;
        _isSettled = !isAllowed || _format == ClassFormat.Two;
        if (_isSettled) _asked.SetResult();
    }

    /// <summary>For a store that may have lost its notes.</summary>
    /// <exception cref="ActiveActiveException">The store did not answer.</exception>
    public async Task NoteAgainAsync(CancellationToken cancellationToken)
    {
        if (_isNew) await connection.Store.NoteClassAsync(NewNote, "yes", cancellationToken);
        if (_isSettled && _format == ClassFormat.Two)
            await connection.Store.NoteClassAsync(FormatNote, $"{(int)ClassFormat.Two}", cancellationToken);
    }

    /// <summary>Asks until all agree.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            for (var isLogged = false; !_isSettled; await Task.Delay(_isSettled ? TimeSpan.Zero : SiteVotes.Patience, time, stopping))
            {
                FormatVote[] answers = [.. await votes.AskAsync(ClassFormatHandler.Name, stopping), votes.Read(GrainProperty)];
                _format = FormatVotes.Decide(answers, _isNew);
                _asked.TrySetResult();
                if (FormatVotes.AreUnanimous(answers)) _isSettled = await TryNoteAsync(stopping);
                if (isLogged == (_format == ClassFormat.One)) continue;
                isLogged = !isLogged;
                if (isLogged) LogHeldBack(logger);
                else LogReleased(logger);
            }
        }
        finally
        {
            _asked.TrySetResult();
        }
    }

    /// <summary>A state must fit the hub or the site link, or its writes would be acknowledged and never replicate.</summary>
    private StateSizes SizesInTwo()
    {
        if (!peers.All.Any()) return StateSizes.Any;
        var room = linkOptions.Value.MaxPayloadBytes - LinkOverhead;
        SizeLimit carried = peers.Link.IsEnabled
            ? new(Math.Max(HubRoom.MostDelta, room), "raise SiteLink:MaxPayloadBytes in every site to the state's size plus 48 KiB")
            : new(HubRoom.MostDelta, "turn on the site link (SiteLink:ListenUrl), which carries what is too large for the hub");
        return new StateSizes { Grown = carried, Carried = carried, HubBytes = HubRoom.MostDelta };
    }

    private StateSizes SizesInOne()
    {
        const string Remedy = "run this release with Replication:StateClassFormat=2 in every silo of every site: until all have said so, "
            + "a Replication:MaxStateBytes above 900,000 does not apply";
        if (options.Value.MaxStateBytes <= HubRoom.MostDelta) return SizesInTwo() with { Merged = new(EarlierReadableBytes, Remedy) };
        return SizesInTwo() with
        {
            Grown = new(EarlierDefaultBytes, Remedy),
            // Only where the way back is asked for. A vote may be open for a moment, and a refused merge is parked.
            Merged = options.Value.StateClassFormat < (int)ClassFormat.Two ? new(EarlierReadableBytes, Remedy) : SizeLimit.None,
        };
    }

    private async Task<bool> TryNoteAsync(CancellationToken stopping)
    {
        try
        {
            await connection.Store.NoteClassAsync(FormatNote, $"{(int)ClassFormat.Two}", stopping);
            return true;
        }
        catch (ActiveActiveException)
        {
            return false;
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "state classes are written in format 1 and merge by its rules, because a silo runs an earlier release, has "
        + "Replication:StateClassFormat 1, or has not answered yet. Finish the update in every site")]
    private static partial void LogHeldBack(ILogger logger);

    [LoggerMessage(2, LogLevel.Information, "state classes are written in format 2 from now on")]
    private static partial void LogReleased(ILogger logger);
}

/// <summary>Tells another site whether all silos here allow format 2: one byte, a <see cref="FormatVote"/>.</summary>
internal sealed class ClassFormatHandler(SiteVotes votes) : ISiteLinkHandler
{
    public const string Name = "replication.class-format-2";

    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        response.Write([(byte)votes.Read(ClassFormats.GrainProperty)]);
        return ValueTask.CompletedTask;
    }
}

/// <summary>Puts <see cref="ClassFormats.GrainProperty"/> into the silo's manifest.</summary>
internal sealed class ClassFormatProperty(IOptions<ReplicationOptions> options) : IGrainPropertiesProvider
{
    public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        if (options.Value.StateClassFormat >= (int)ClassFormat.Two) properties[ClassFormats.GrainProperty] = $"{(int)ClassFormat.Two}";
    }
}
