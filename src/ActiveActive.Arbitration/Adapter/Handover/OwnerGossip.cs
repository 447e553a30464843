using System.Buffers;
using ActiveActive.Protocol.Ownership;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;
using Orleans.Services;

namespace ActiveActive.Arbitration;

/// <summary>
/// While the arbiter is away, asks this site's silos and one of each other site for changes of owner that this silo has missed (S6).
/// </summary>
internal sealed partial class OwnerGossip(IServiceProvider services, Serializer<GossipMessage> serializer, ILogger<OwnerGossip> logger)
    : ISiteLinkHandler
{
    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.owners";

    // Resolved late: the runtime needs the site link, which is built with its handlers.
    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    private TimeSpan Interval => Engine.Options.Timings.RenewEvery;

    public Task RunAsync(CancellationToken stop) =>
        new Periodic(Interval, Engine.Clock).RunAsync(token => Engine.IsArbiterAway ? AskAllAsync(token) : Task.CompletedTask, stop);

    /// <summary>The records that have a later epoch here than in the question.</summary>
    public GossipMessage Answer(GossipMessage question)
    {
        var later = Known().Where(known => known.Record.Epoch.Value > question.Epochs.GetValueOrDefault(known.Group.Value, long.MaxValue));
        var answer = new GossipMessage([], []) { Sessions = [] };
        foreach (var (group, record, session) in later)
        {
            answer.Records[group.Value] = OwnershipRecords.Encode(record);
            if (session is not null) answer.Sessions[group.Value] = new(session.Key, session.Value.ToArray(), session.Revision.Value);
        }

        return answer;
    }

    public ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        if (serializer.Read(request, "question") is not { Epochs: not null } question)
            throw new InvalidRequestException("payload", "the request has no epochs.");
        response.Write(serializer.SerializeToArray(Answer(question)));
        return ValueTask.CompletedTask;
    }

    private OwnerNews[] Known() => Engine.Read(static own => own.Machine.Groups.Select(own.Machine.NewsOf).ToArray());

    private Task AskAllAsync(CancellationToken stop)
    {
        var others = Engine.Read(static own => own.Machine.IsInFailsafe ? own.Machine.OtherSilos(own.Now).ToArray() : []);
        var question = new GossipMessage(Known().ToDictionary(known => known.Group.Value, known => known.Record.Epoch.Value), []);
        return Task.WhenAll(others.DistinctBy(silo => silo.Site == Engine.Site ? silo.Key : silo.Site.Value)
            .Select(silo => LearnAsync(silo, question, stop)));
    }

    private async Task LearnAsync(SeenSession silo, GossipMessage question, CancellationToken stop)
    {
        try
        {
            var answer = await AskAsync(silo, question).WaitAsync(2 * Interval, Engine.Clock, stop).ConfigureAwait(false);
            OwnerNews[] news = [.. answer.Records.Keys.Select(answer.NewsOf)];
            if (news.Length == 0) return;
            Engine.Step(own =>
            {
                own.Machine.OnGossip(news, own.Now);
                Engine.Locator.TellArrivals(own);
            });
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            LogUnanswered(logger, silo.Site, error.Message);
        }
    }

    private async Task<GossipMessage> AskAsync(SeenSession silo, GossipMessage question) => silo.Site == Engine.Site
        ? await services.GetRequiredService<SiloServices<IOwnerGossipService>>().At(silo.Silo).AskAsync(question).ConfigureAwait(false)
        : serializer.Deserialize(await services.GetRequiredService<ISiteLink>().GetPeer(silo.Site)
            .CallAsync(Name, serializer.SerializeToArray(question), 2 * Interval).ConfigureAwait(false))!;

    [LoggerMessage(Level = LogLevel.Debug, Message = "a silo of site {Site} has not said which owners it knows: {Reason}")]
    private static partial void LogUnanswered(ILogger logger, SiteId site, string reason);
}

/// <summary>A question has the epochs that its sender knows. An answer has records, in the arbiter's form.</summary>
[GenerateSerializer, Immutable, Alias("aa.GossipMessage")]
internal sealed record GossipMessage([property: Id(0)] Dictionary<int, long> Epochs, [property: Id(1)] Dictionary<int, byte[]> Records)
{
    /// <summary>The sessions of the records' holders, by group.</summary>
    [Id(2)]
    public Dictionary<int, GossipedSession>? Sessions { get; init; }

    public OwnerNews NewsOf(int group) => new(
        new(group), OwnershipRecords.DecodeGroup(Records[group]),
        Sessions?.GetValueOrDefault(group) is { } session ? new(session.Key, session.Value, new(session.Revision)) : null);
}

[GenerateSerializer, Immutable, Alias("aa.GossipedSession")]
internal sealed record GossipedSession([property: Id(0)] string Key, [property: Id(1)] byte[] Value, [property: Id(2)] long Revision);

[Alias("aa.IOwnerGossipService")]
internal interface IOwnerGossipService : IGrainService
{
    [Alias("Ask")]
    Task<GossipMessage> AskAsync(GossipMessage question);
}

internal sealed class OwnerGossipService(GrainId id, Silo silo, ILoggerFactory loggers, OwnerGossip gossip)
    : GrainService(id, silo, loggers), IOwnerGossipService
{
    public Task<GossipMessage> AskAsync(GossipMessage question) => Task.FromResult(gossip.Answer(question));
}
