using System.Security.Cryptography;
using ActiveActive.Protocol.Ownership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;

namespace ActiveActive.Arbitration;

/// <summary>Runs one <see cref="FollowerTerm"/> after another. A second activation would only depose this one, and be deposed.</summary>
[GrainType("aa.far-site"), Reentrant]
internal sealed partial class FarSiteGrain(IServiceProvider services, ILogger<FarSiteGrain> logger) : Grain, IFarSiteGrain, IDisposable
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MirrorEvery = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TidyEvery = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _ending = new();
    private Task _running = Task.CompletedTask;
    private volatile FollowerTerm? _term;

    /// <summary>The last term, even if it has ended. The store refuses its reads once another has begun.</summary>
    private volatile FollowerTerm? _reading;
    private volatile FarCut? _found;
    private volatile string? _trouble = "it is starting";

    /// <summary>Not a constructor parameter: every silo with this library knows the class.</summary>
    private FarSiteRuntime Far { get; } = services.GetService<FarSiteRuntime>() is { IsHere: true } far
        ? far : throw new SiteUnavailableException("this is no far site: see FarSite:Site.");

    private TimeProvider Time => Far.Parts.Time;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var stop = _ending.Token;
        using (ExecutionContext.SuppressFlow())
            _running = Task.WhenAll(Task.Run(() => FollowAsync(stop), stop), new Periodic(MirrorEvery, Time).RunAsync(MirrorAsync, stop));
        _running.Ignore();
        return Task.CompletedTask;
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        await _ending.CancelAsync();
        await _running.WaitAsync(RetryAfter, Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    public Task<FarStanding> GetAsync() => Task.FromResult(_term is { } term
        ? new FarStanding(term.Age, _trouble ?? (term.Copying is > 0 and var left ? $"it is copying {left} groups" : null))
        : new FarStanding(FollowerTerm.AgeOf(_found, Time), _trouble));

    public async Task<byte[][]?> ReadAsync(GroupId group, string[] cells, TimeSpan bound)
    {
        try
        {
            foreach (var cell in cells) services.GetRequiredService<StrongGrains>().RequireIn(group, cell);
            return _reading is { } term && Far.IsFollowing ? await term.ReadAsync(group, cells, bound) : null;
        }
        catch (Exception error) when (error is ActiveActiveException or FormatException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        _ending.Cancel();
        _ending.Dispose();
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var (began, pause) = (Time.GetTimestamp(), Far.Options.Interval);
            try
            {
                await RoundAsync(stop);
            }
            catch (CityUnavailableException error)
            {
                Tell(error.Message);
            }
            catch (Exception error) when (!stop.IsCancellationRequested)
            {
                (_term, pause) = (null, RetryAfter);
                if (error is not ActiveActiveException) LogFailed(logger, error);
                Tell(error.Message);
            }

            if (pause - Time.GetElapsedTime(began) is { Ticks: > 0 } left) await Task.Delay(left, Time, stop);
        }
    }

    private async Task RoundAsync(CancellationToken stop)
    {
        if (!Far.IsFollowing) throw new ConflictException($"site {Far.Parts.Site} was promoted.");
        if (_term is not { } term)
        {
            var state = await new FarRecords(Far.Parts.Arbiters.Far).ReadAsync(stop);
            _found = state.Cut;
            _reading = _term = term = await FollowerTerm.BeginAsync(
                Far.Parts, state, RandomNumberGenerator.GetHexString(16, lowercase: true), stop);
            Tell(null);
        }

        if (await term.FollowAsync(stop)) Tell(null);
        await term.TidyAsync((int)Math.Ceiling(Far.Parts.Groups * (Far.Options.Interval / TidyEvery)), Far.Retention);
    }

    /// <summary>Beside the rounds, which must not wait for the city's arbiter.</summary>
    private async Task MirrorAsync(CancellationToken stop)
    {
        try
        {
            if (_term is { } term) await term.MirrorAsync(stop);
        }
        catch (ActiveActiveException error)
        {
            LogNotMirrored(logger, error.Message);
        }
    }

    private void Tell(string? trouble)
    {
        if (Interlocked.Exchange(ref _trouble, trouble) is var before && before != trouble && (before is null || trouble is null))
            LogStanding(logger, trouble is null ? "follows" : $"does not follow: {trouble}");
    }

    [LoggerMessage(EventId = 52, Level = LogLevel.Information, Message = "the far site {Standing}")]
    private static partial void LogStanding(ILogger logger, string standing);

    [LoggerMessage(EventId = 53, Level = LogLevel.Error, Message = "the far site's follower failed, and begins again")]
    private static partial void LogFailed(ILogger logger, Exception error);

    [LoggerMessage(EventId = 54, Level = LogLevel.Debug, Message = "the far arbiter's copy of the city's records is outdated: {Reason}")]
    private static partial void LogNotMirrored(ILogger logger, string reason);
}
