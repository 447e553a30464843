using System.Security.Cryptography;
using System.Xml.Linq;
using ActiveActive.Operations.Web.Core;
using ActiveActive.Security;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Logging;

namespace ActiveActive.Operations.Web;

/// <summary>
/// Gives ASP.NET the key ring of all servers (T7). It answers from memory, which <see cref="FollowAsync"/> keeps up to date, so that
/// requests do not depend on the grains. Thread-safe.
/// </summary>
/// <param name="options">The settings.</param>
/// <param name="grain">Called late: the silo may depend on data protection.</param>
/// <param name="imported">The application's earlier keys.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed partial class SharedKeyRing(
    WebKeysOptions options, Func<IWebKeysGrain> grain, IReadOnlyCollection<XElement> imported, TimeProvider time, ILogger logger)
    : IXmlRepository, IDisposable
{
    private const int LeastSecretLength = 32;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FirstPollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a call of the grain may take, and how long the first users wait for the ring.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly SemaphoreSlim _turn = new(1);
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private Task? _firstWait;
    private volatile XElement[] _known = [];
    private volatile string? _failure;

    /// <summary>Raised after each successful look, with whether the ring has grown.</summary>
    public event Action<bool>? Refreshed;

    /// <exception cref="ConfigurationException">The file cannot be read, or has no secret.</exception>
    public static KeyRing ReadSecret(string file)
    {
        try
        {
            var secret = KeyRing.Parse(File.ReadAllText(file));
            return secret.All.All(one => one.Length >= LeastSecretLength)
                ? secret : throw new FormatException($"it has fewer than {LeastSecretLength} characters.");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new ConfigurationException(
                "WebKeys:SecretFile", file,
                $"{error.Message} Give it the file that the other servers have. For a new ring, make one with: openssl rand -hex 32");
        }
    }

    /// <summary>Begins to follow the ring, once.</summary>
    /// <returns>Ends when it is known, or the first users have waited long enough.</returns>
    public Task StartAsync()
    {
        lock (_gate)
        {
            if (_firstWait is not null) return _firstWait;
            using (ExecutionContext.SuppressFlow())
                _ = Task.Run(FollowAsync);
            return _firstWait = Task.WhenAny(_loaded.Task, Task.Delay(Patience, time, _stopping.Token));
        }
    }

    /// <exception cref="CryptographicException">It has never been read. A key of this server's own would split the ring.</exception>
    public IReadOnlyCollection<XElement> GetAllElements()
    {
        StartAsync().Wait();
        return _loaded.Task.IsCompleted ? [.. _known.Select(element => new XElement(element))]
            : throw new CryptographicException($"the shared key ring cannot be read: {_failure ?? "the grains do not answer."}");
    }

    /// <inheritdoc/>
    public void StoreElement(XElement element, string friendlyName) => Task.Run(() => MergeAsync(new(element))).GetAwaiter().GetResult();

    /// <inheritdoc/>
    public void Dispose() => _stopping.Cancel();

    private async Task FollowAsync()
    {
        var (count, isLogged) = (0, false);
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await MergeAsync(added: null);
                if (isLogged) LogBack(logger);
                isLogged = false;
                _loaded.TrySetResult();
                var before = count;
                count = _known.Length;
                Refreshed?.Invoke(count != before);
            }
            catch (Exception error)
            {
                _failure = error.Message;
                // A silo that is starting is no news.
                var isNews = !isLogged && !_stopping.IsCancellationRequested && StartAsync().IsCompleted;
                if (isNews) LogFailed(logger, error.Message);
                isLogged |= isNews;
            }

            await Task.Delay(_loaded.Task.IsCompleted ? PollInterval : FirstPollInterval, time, _stopping.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Makes the stored ring and this one the same. So keys also return that a restore from an older backup has lost.</summary>
    private async Task MergeAsync(XElement? added)
    {
        await _turn.WaitAsync(_stopping.Token);
        try
        {
            while (!await TryMergeAsync(added))
            {
                // Another server has written first.
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<bool> TryMergeAsync(XElement? added)
    {
        var secret = ReadSecret(options.SecretFile);
        var stored = await grain().ReadAsync().WaitAsync(Patience, time, _stopping.Token);
        var (elements, needsNewSeal) = Open(stored.Bytes, secret);
        var all = RingElements.Union(elements, [.. _known, .. imported]);
        if (added is not null) all = RingElements.Union(all, [RingElements.Admit(added, all, time.GetUtcNow())]);
        if (all.Length > elements.Length || needsNewSeal)
        {
            var text = new XElement("ring", all.Select(element => new XElement(element))).ToString(SaveOptions.DisableFormatting);
            var bytes = RingSeal.Seal(text, secret.Current, RandomNumberGenerator.GetBytes(RingSeal.NonceBytes));
            if (!await grain().TryReplaceAsync(stored with { Bytes = bytes }).WaitAsync(Patience, time, _stopping.Token)) return false;
        }

        _known = all;
        return true;
    }

    private (XElement[] Elements, bool NeedsNewSeal) Open(byte[] bytes, KeyRing secret)
    {
        if (bytes is []) return ([], false);
        foreach (var one in secret.All)
            if (RingSeal.TryOpen(bytes, one) is { } text)
                return ([.. XElement.Parse(text).Elements()], one != secret.Current && !secret.IsOtherNext);
        throw new CryptographicException(
            $"the ring '{options.Name}' was sealed with another secret than that in WebKeys:SecretFile. Give all servers the same file. "
            + "If it is lost, set another WebKeys:Name, which signs everybody out.");
    }

    [LoggerMessage(1, LogLevel.Warning, "the shared key ring cannot be refreshed; keys that are known go on working: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);

    [LoggerMessage(2, LogLevel.Information, "the shared key ring is refreshed again")]
    private static partial void LogBack(ILogger logger);
}
