using System.Buffers;
using System.Text.Json;
using ActiveActive.SiteLink;
using ActiveActive.Store;

namespace ActiveActive.Silo.Import;

/// <summary>This site's <see cref="SiteImport"/>, as its store has it. Thread-safe.</summary>
/// <remarks>Silos that change it at the same moment can undo each other's change. That work is then done again.</remarks>
internal sealed class OwnImport(IServiceProvider services, SiloSettings settings) : ISiteLinkHandler, IDisposable
{
    /// <summary>Name on the site link. The request is empty.</summary>
    public const string Name = "import.progress";

    private readonly SemaphoreSlim _turn = new(1);
    private volatile SiteImport _known = new();
    private volatile bool _hasLooked;

    public SiteImport Known => _known;

    /// <summary>Completes once the store has been asked for the first time.</summary>
    public Task Recalled => field ??= RecallAsync();

    /// <inheritdoc cref="SiteImport.HasLooked"/>
    public bool HasLooked { get => _hasLooked; set => _hasLooked = value; }

    private string Key => $"{settings.Silo.ServiceId}/import/progress/{settings.Site}";

    /// <summary>Takes over what the site's other silos have recorded.</summary>
    /// <exception cref="StoreException">The store does not answer.</exception>
    public Task RefreshAsync() => ChangeAsync(static stored => stored);

    /// <inheritdoc cref="RefreshAsync"/>
    public async Task ChangeAsync(Func<SiteImport, SiteImport> change)
    {
        var notes = services.GetRequiredService<ISiteNotes>();
        await _turn.WaitAsync();
        try
        {
            var stored = Read(await notes.ReadNoteAsync(Key, ""));
            var next = change(stored);
            if (!ReferenceEquals(next, stored)) await notes.WriteNoteAsync(Key, "", next.Encode());
            _known = next;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        // The flag first: what it vouches for was recorded before it was set.
        var hasLooked = HasLooked;
        response.Write((Known with { HasLooked = hasLooked }).Encode());
        return ValueTask.CompletedTask;
    }

    public void Dispose() => _turn.Dispose();

    /// <summary>All of it can be found out again.</summary>
    private static SiteImport Read(byte[]? note)
    {
        try
        {
            return note is null ? new() : SiteImport.Decode(note);
        }
        catch (JsonException)
        {
            return new();
        }
    }

    private async Task RecallAsync() => await RefreshAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
