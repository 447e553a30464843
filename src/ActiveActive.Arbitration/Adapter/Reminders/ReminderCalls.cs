using System.Buffers;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization;

namespace ActiveActive.Arbitration;

/// <summary>
/// Calls grains whose reminders are due. A grain without strong state exists separately in each site: it is called in the site where it set
/// the reminder, and elsewhere only while that site has no silo.
/// </summary>
/// <remarks>Grain call services are resolved on first use: they need the site link, which needs its handlers, including this one.</remarks>
internal sealed partial class ReminderCalls(
    IServiceProvider services, Serializer<SentReminder> serializer, IOptions<SiloMessagingOptions> messaging, TimeProvider time,
    ILogger<ReminderCalls> logger) : ISiteLinkHandler
{
    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.remind";

    private readonly Lazy<IGrainFactory> _grains = new(services.GetRequiredService<IGrainFactory>);
    private readonly Lazy<IGroupOwnership> _ownership = new(services.GetRequiredService<IGroupOwnership>);
    private readonly GrainId _source = CallSource.ServiceId("reminders", services.GetRequiredService<ILocalSiloDetails>().SiloAddress);

    /// <summary>Makes a call.</summary>
    /// <param name="tick">The reminder.</param>
    /// <param name="stopping">Cancelled when the silo stops.</param>
    /// <returns>Whether it was delivered, even if the grain threw. If not, it must be retried.</returns>
    public async Task<bool> CallAsync(ReminderTick tick, CancellationToken stopping)
    {
        var (grain, name) = ReminderTable.Read(tick.Key);
        if (tick.Reminder.Home is not { } home)
            return await CallAsync(
                grain, name, () => _grains.Value.GetGrain<IStrongRemindable>(grain).ReceiveStrongReminderAsync(name, stopping), stopping)
                .ConfigureAwait(false);
        var status = new TickStatus(
            DateTimeOffset.FromUnixTimeMilliseconds(tick.Reminder.First ?? tick.Reminder.DueAt).UtcDateTime,
            TimeSpan.FromMilliseconds(tick.Reminder.Period), time.GetUtcNow().UtcDateTime);
        return IsElsewhere(home)
            ? await SendAsync(SiteId.Parse(home), new(grain, name, status), stopping).ConfigureAwait(false)
            : await CallAsync(grain, name, status, stopping).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var sent = serializer.Read(request, "reminder") ?? throw new InvalidRequestException("payload", "the request is not a reminder.");
        response.Write([(byte)(await CallAsync(sent.Grain, sent.Name, sent.Status, cancellationToken) ? 1 : 0)]);
    }

    /// <summary>The arbiter decides which sites have silos: a site that only the link cannot reach keeps its grains.</summary>
    private bool IsElsewhere(string home) => home.Length > 0 && home != _ownership.Value.Site.Value
        && _ownership.Value.Snapshot().LiveSites?.Contains(SiteId.Parse(home)) == true;

    private async Task<bool> SendAsync(SiteId home, SentReminder reminder, CancellationToken stopping)
    {
        try
        {
            var answer = await services.GetRequiredService<ISiteLink>().GetPeer(home).CallAsync(
                Name, serializer.SerializeToArray(reminder), messaging.Value.ResponseTimeout, stopping).ConfigureAwait(false);
            return answer.Span is [1];
        }
        catch (Exception error) when (error is SiteLinkException or OperationCanceledException)
        {
            LogNotReceived(logger, reminder.Grain, reminder.Name, error.Message);
            // It was called there and has not answered yet.
            return error is SiteLinkException { Error: SiteLinkError.DeadlineExceeded, Outcome: CallOutcome.Unknown };
        }
    }

    private Task<bool> CallAsync(GrainId grain, string name, TickStatus status, CancellationToken stopping) =>
        // The overload that Orleans calls, which a grain may implement. It is not cancelled: a stopping silo waits to record the tick.
        CallAsync(
            grain, name, () => _grains.Value.GetGrain<IRemindable>(grain).ReceiveReminder(name, status, CancellationToken.None), stopping);

    private async Task<bool> CallAsync(GrainId grain, string name, Func<Task> call, CancellationToken stopping)
    {
        CallSource.ActAs(_source);
        try
        {
            await call().ConfigureAwait(false);
            return true;
        }
        catch (Exception error) when (stopping.IsCancellationRequested || StrongRefusals.IsNotItsOwn(error))
        {
            if (!stopping.IsCancellationRequested) LogNotReceived(logger, grain, name, error.Message);
            return false;
        }
        catch (Exception error)
        {
            LogFailed(logger, error, grain, name);
            return true;
        }
    }

    [LoggerMessage(EventId = 1, Level = LogLevel.Warning,
        Message = "reminder '{Name}' of {Grain} was not delivered and will be retried soon: {Reason}")]
    private static partial void LogNotReceived(ILogger logger, GrainId grain, string name, string reason);

    [LoggerMessage(EventId = 2, Level = LogLevel.Warning, Message = "reminder '{Name}' of {Grain} failed; it fires again when next due")]
    private static partial void LogFailed(ILogger logger, Exception error, GrainId grain, string name);
}

/// <summary>A reminder on its way to the site of its grain.</summary>
/// <param name="Grain">The grain.</param>
/// <param name="Name">The reminder's name.</param>
/// <param name="Status">What the grain is told.</param>
[GenerateSerializer, Immutable, Alias("aa.SentReminder")]
internal sealed record SentReminder(
    [property: Id(0)] GrainId Grain, [property: Id(1)] string Name, [property: Id(2)] TickStatus Status);
