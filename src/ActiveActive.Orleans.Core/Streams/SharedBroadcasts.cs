using ActiveActive.Arbitration;
using Orleans.BroadcastChannel;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Makes Orleans' broadcast channels span the sites. An event is a call of each subscriber, so a relay forwards it like any other. This
/// copies the events of a site-local subscriber to its twins.
/// </summary>
internal sealed class SharedBroadcasts(SharedGrains grains, SiloSettings settings, IServiceProvider services) : IOccasionalFilter
{
    private const string CopyKey = "aa.broadcast.copy";

    private readonly CallLines<(GrainId, SiteId)> _copies = new();

    /// <summary>Only a silo that has a channel pays for the filter. Safe to call again.</summary>
    public static void Install(IServiceCollection services)
    {
        if (services.Any(s => s.ServiceType == typeof(IBroadcastChannelProvider))
            && services.All(s => s.RegisteredClass() != typeof(SharedBroadcasts)))
            services.AddSingleton<IIncomingGrainCallFilter, SharedBroadcasts>().AddSingleton<ICallsToHolder, OrderedBroadcasts>();
    }

    public static string ProviderOf(IInvokable call) => StreamInternals.ProviderOfChannel(call.GetArgument(0)!);

    public bool Concerns(IIncomingGrainCallContext context) => context.InterfaceName == StreamInternals.BroadcastConsumer;

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (RequestContext.Remove(CopyKey)) return context.Invoke();
        var provider = ProviderOf(context.Request);
        // Not awaited: the twin may be in the same place, waiting for this grain's turn.
        if (grains.Of(context.TargetId.Type)?.Activations is GrainActivations.SiteLocal or GrainActivations.Split
            && SharedStreams.IsWanted(grains.Options, $"broadcast:{provider}"))
            foreach (var site in services.GetService<ISiteList>().Members(settings.Peers)) _ = CopyAsync(context, provider, site);
        return context.Invoke();
    }

    private async Task CopyAsync(IIncomingGrainCallContext context, string provider, SiteId site)
    {
        var (grain, type) = (context.TargetId, context.InterfaceType);
        var source = CallSource.Of(context);
        try
        {
            // Orleans clears the request once it is answered.
            var request = services.GetRequiredService<DeepCopier>().Copy<IInvokable>(context.Request)!;
            RequestContext.Set(CopyKey, true);
            await _copies.JoinAsync((grain, site), async () =>
            {
                var answer = await services.GetRequiredService<SiteLinkCalls>()
                    .SendAsync(site, source, new(grain, type), request, CallTarget.Observer);
                if (answer.Exception is { } error) throw error;
            });
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            services.GetRequiredService<StreamReports>().OnSkipped(
                new(provider, StreamId.Create("broadcast", $"{grain}")), 1, $"site {site} did not take it: {error.Message}");
        }
    }
}
