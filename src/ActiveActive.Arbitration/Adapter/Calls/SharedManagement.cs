using System.Buffers;
using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace ActiveActive.Arbitration;

/// <summary>
/// Makes <see cref="IManagementGrain"/> collect and list shared grains in whichever site they run. Each site answers for the groups that
/// it owns, which also leaves its relays out. Thread-safe.
/// </summary>
/// <remarks>The services of grain calls are resolved late: they need the link, which needs its handlers.</remarks>
internal sealed class SharedManagement(
    IServiceProvider services, Serializer<ManagementRequest> requests, Serializer<ManagementAnswer> answers)
    : ISiteLinkHandler, IIncomingGrainCallFilter
{
    /// <summary>Name on the site link.</summary>
    public const string Name = "strong.management";

    private const string OwnCallKey = "aa.strong.management";

    /// <summary>So many fit into a message of the link.</summary>
    private const int MostListed = 50_000;

    /// <summary>Marks this silo's own calls, which pass the application's filters by. No client can know it.</summary>
    private readonly Guid _ownCall = Guid.NewGuid();

    private bool? _hasSharedGrains;

    /// <summary>Whether the current call answers another site, whose filters have passed it.</summary>
    public bool IsOwnCall => HiddenContext.Get(OwnCallKey) is Guid mark && mark == _ownCall;

    private IOwnership Engine => field ??= services.GetRequiredService<IOwnership>();

    private StrongGrains Strong => field ??= services.GetRequiredService<StrongGrains>();

    private SharedGrains Grains => field ??= services.GetRequiredService<SharedGrains>();

    private bool HasSharedGrains =>
        _hasSharedGrains ??= Grains.Classes.Any(grain => Grains.Of(grain).Activations == GrainActivations.Single);

    /// <summary>A site that is lost owns nothing, and so has no shared grains.</summary>
    private IEnumerable<SiteId> OtherOwners =>
        Enumerable.Range(0, Engine.Groups).Select(group => OtherOwnerOf(new(group))).OfType<SiteId>().Distinct();

    /// <summary>The last filter of the management grain, so that the application's may refuse a call, and see its whole result.</summary>
    public Task Invoke(IIncomingGrainCallContext context) =>
        RequestOf(context) is { } request && HiddenContext.Get(HiddenContext.OwnSiteOnly) is null && HasSharedGrains
            ? RunInAllSitesAsync(context, request) : context.Invoke();

    /// <inheritdoc/>
    public async ValueTask HandleAsync(SiteLinkRequest request, IBufferWriter<byte> response, CancellationToken cancellationToken)
    {
        var asked = requests.Read(request, "request") ?? throw new InvalidRequestException("payload", "it is no request.");
        response.Write(answers.SerializeToArray(await AnswerAsync(asked, cancellationToken)));
    }

    /// <returns>Null for a call about silos, or about the grains of some.</returns>
    private static ManagementRequest? RequestOf(IIncomingGrainCallContext call) =>
        (call.MethodName, call.Request.GetArgumentCount() > 0 ? call.Request.GetArgument(0) : null) switch
        {
            (nameof(IManagementGrain.ForceActivationCollection), TimeSpan age) => new(ManagementVerb.Collect) { Age = age },
            (nameof(IManagementGrain.GetActiveGrains), GrainType type) => new(ManagementVerb.List) { Type = type },
            (nameof(IManagementGrain.GetDetailedGrainStatistics), var types) when call.Request.GetArgument(1) is null =>
                new(ManagementVerb.Describe) { Classes = (string[]?)types },
            (nameof(IManagementGrain.DeactivateGrain), GrainId grain) => new(ManagementVerb.Deactivate) { Grain = grain },
            (nameof(IManagementGrain.GetGrainActivationCount), GrainReference grain) => new(ManagementVerb.Count) { Grain = grain.GrainId },
            (nameof(IManagementGrain.GetActivationAddress), GrainReference grain) => new(ManagementVerb.Locate) { Grain = grain.GrainId },
            _ => null,
        };

    /// <summary>At the same time, as Orleans asks its silos: a grain that another calls as it is collected must stay.</summary>
    private async Task RunInAllSitesAsync(IIncomingGrainCallContext call, ManagementRequest request)
    {
        var sites = request.Verb switch
        {
            ManagementVerb.Collect or ManagementVerb.Describe => OtherOwners,
            ManagementVerb.List => Strong.IsStrong(new(request.Type, default)) ? OtherOwners : [],
            _ => Strong.IsStrong(request.Grain) && OtherOwnerOf(Engine.GroupOf(request.Grain)) is { } owner ? [owner] : [],
        };
        var asking = Task.WhenAll(sites.Select(site => AskAllAsync(site, request)));
        await Task.WhenAll(call.Invoke(), asking);
        var others = (await asking).SelectMany(parts => parts).ToArray();
        if (others is [] && request.Verb == ManagementVerb.Locate && Strong.IsStrong(request.Grain))
            call.Result = (await AnswerAsync(request, CancellationToken.None)).Address;
        if (others is [] || request.Verb is ManagementVerb.Collect or ManagementVerb.Deactivate) return;
        call.Result = call.Result switch
        {
            List<GrainId> own => own.Where(RunsHere).Concat(others.SelectMany(answer => answer.Grains)).Distinct().ToList(),
            DetailedGrainStatistic[] own =>
                own.Where(one => RunsHere(one.GrainId)).Concat(others.SelectMany(answer => answer.Statistics)).ToArray(),
            int => others[0].Count,
            _ => others[0].Address,
        };
    }

    private async Task<ManagementAnswer[]> AskAllAsync(SiteId site, ManagementRequest request)
    {
        var whole = await AskAsync(site, request);
        if (whole.Count <= MostListed) return [whole];
        var parts = new ManagementAnswer[(2 * whole.Count / MostListed) + 1];
        for (var part = 0; part < parts.Length; part++)
            parts[part] = await AskAsync(site, request with { Part = part, Parts = parts.Length });
        return parts;
    }

    private async Task<ManagementAnswer> AskAsync(SiteId site, ManagementRequest request)
    {
        try
        {
            var peer = services.GetRequiredService<ISiteLink>().GetPeer(site);
            // The caller has to hear which site it was before its own timeout.
            var limit = Engine.Waiting.Patience * 0.8;
            var answer = await services.GetRequiredService<LinkQueue>().CallAsync(peer, Name, requests.SerializeToArray(request), limit);
            return answers.Deserialize(answer)!;
        }
        catch (ActiveActiveException error)
        {
            var why = error is SiteLinkException { Error: SiteLinkError.UnknownHandler } ? "it runs an earlier release." : error.Message;
            throw new SiteUnavailableException(
                $"site {site} runs shared grains, and could not be asked about them: {why} Try again, or name this site's silos.");
        }
    }

    private async Task<ManagementAnswer> AnswerAsync(ManagementRequest request, CancellationToken stop)
    {
        var management = services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);
        RequestContext.Set(OwnCallKey, _ownCall);
        switch (request.Verb)
        {
            case ManagementVerb.Collect:
                await management.ForceActivationCollection(request.Age, stop);
                return new();
            case ManagementVerb.List:
                GrainId[] grains = [.. (await management.GetActiveGrains(request.Type, stop)).Where(IsListed)];
                return new() { Count = grains.Length, Grains = Fits(grains.Length) ? grains : [] };
            case ManagementVerb.Describe:
                var all = await management.GetDetailedGrainStatistics(request.Classes, null, stop);
                DetailedGrainStatistic[] found = [.. all.Where(one => IsListed(one.GrainId))];
                return new() { Count = found.Length, Statistics = Fits(found.Length) ? found : [] };
            case ManagementVerb.Deactivate:
                await management.DeactivateGrain(request.Grain, stop);
                return new();
            case ManagementVerb.Count:
                return new() { Count = await management.GetGrainActivationCount(ReferenceTo(request.Grain), stop) };
            case ManagementVerb.Locate:
                // Orleans answers from its directory's cache, which outlasts the activation.
                if (await management.GetGrainActivationCount(ReferenceTo(request.Grain), stop) == 0) return new();
                return new() { Address = await management.GetActivationAddress(ReferenceTo(request.Grain), stop) };
            default:
                throw new InvalidRequestException("request", $"this release does not know the request {request.Verb}.");
        }

        bool Fits(int count) => count <= MostListed || request.Parts > 1;

        bool IsListed(GrainId grain) => Strong.IsStrong(grain) && RunsHere(grain)
            && (request.Parts <= 1 || grain.GetUniformHashCode() % request.Parts == request.Part);
    }

    private GrainReference ReferenceTo(GrainId grain) => (GrainReference)services.GetRequiredService<IGrainFactory>().GetGrain(grain);

    /// <summary>Whether an activation in this site is the grain itself.</summary>
    private bool RunsHere(GrainId grain) => !Strong.IsStrong(grain) || OtherOwnerOf(Engine.GroupOf(grain)) is null;

    private SiteId? OtherOwnerOf(GroupId group) =>
        Engine.Locator.Locate(group).Holder?.Site is { } site && site != Engine.Site ? site : null;
}

/// <summary>A call of <see cref="IManagementGrain"/> that another site passes on.</summary>
[GenerateSerializer, Immutable, Alias("aa.ManagementRequest")]
internal sealed record ManagementRequest([property: Id(0)] ManagementVerb Verb)
{
    [Id(1)]
    public TimeSpan Age { get; init; }

    [Id(2)]
    public GrainType Type { get; init; }

    [Id(3)]
    public string[]? Classes { get; init; }

    [Id(4)]
    public GrainId Grain { get; init; }

    /// <summary>Which of <see cref="Parts"/> of a long list, by the grains' hashes.</summary>
    [Id(5)]
    public int Part { get; init; }

    [Id(6)]
    public int Parts { get; init; }
}

[GenerateSerializer, Alias("aa.ManagementVerb")]
internal enum ManagementVerb
{
    Collect,
    List,
    Describe,
    Deactivate,
    Count,
    Locate,
}

/// <summary>The answer to a <see cref="ManagementRequest"/>. A list that is too long for it has only its <see cref="Count"/>.</summary>
[GenerateSerializer, Immutable, Alias("aa.ManagementAnswer")]
internal sealed record ManagementAnswer
{
    [Id(0)]
    public int Count { get; init; }

    [Id(1)]
    public GrainId[] Grains { get; init; } = [];

    [Id(2)]
    public DetailedGrainStatistic[] Statistics { get; init; } = [];

    [Id(3)]
    public SiloAddress? Address { get; init; }
}
