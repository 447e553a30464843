using ActiveActive.Arbitration;
using Orleans.Serialization;
using Orleans.Serialization.Invocation;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Makes Orleans' broadcast channels span the sites. An event is a call of each subscriber, so a relay forwards it like any other; this
/// keeps those calls in order, and copies the events of a site-local subscriber to its twins.
/// </summary>
/// <remarks>We do not reference that package, and only a silo that has a channel gets this filter.</remarks>
internal sealed class SharedBroadcasts(SharedGrains grains, SiloSettings settings, IServiceProvider services) : IIncomingGrainCallFilter
{
    public const string Provider = "Orleans.BroadcastChannel.IBroadcastChannelProvider";

    private const string Consumer = "Orleans.BroadcastChannel.IBroadcastChannelConsumerExtension";
    private const string CopyKey = "aa.broadcast.copy";
    private const int MostWaiting = 16_384;

    /// <summary>Comes before the filter that forwards. Safe to call again.</summary>
    public static void Install(IServiceCollection services)
    {
        if (services.Any(s => s.ServiceType.FullName == Provider) && services.All(s => s.ImplementationType != typeof(SharedBroadcasts)))
            services.Insert(0, ServiceDescriptor.Singleton<IIncomingGrainCallFilter, SharedBroadcasts>());
    }

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.InterfaceName != Consumer || RequestContext.Remove(CopyKey)) return context.Invoke();
        if (context.TargetContext.GrainInstance is StrongRelay) return LineOf(context.TargetContext).JoinAsync(context.Invoke);
        var channel = context.Request.GetArgument(0)!;
        var provider = (string)channel.GetType().GetField("ProviderName")!.GetValue(channel)!;
        // Not awaited: the twin may be in the same place, waiting for this grain's turn.
        if (grains.Of(context.TargetId.Type)?.Activations is GrainActivations.SiteLocal or GrainActivations.Split
            && SharedStreams.IsWanted(grains.Options, $"broadcast:{provider}"))
            foreach (var site in settings.Peers) _ = CopyAsync(context, provider, site);
        return context.Invoke();
    }

    private static Line LineOf(IGrainContext grain)
    {
        if (grain.GetComponent<Line>() is not { } line) grain.SetComponent(line = new());
        return line;
    }

    private async Task CopyAsync(IIncomingGrainCallContext context, string provider, SiteId site)
    {
        var (grain, type) = (context.TargetId, context.InterfaceType);
        try
        {
            // Orleans clears the request once it is answered.
            var request = services.GetRequiredService<DeepCopier>().Copy<IInvokable>(context.Request)!;
            RequestContext.Set(CopyKey, true);
            await LineOf(context.TargetContext).JoinAsync(async () =>
            {
                var answer = await services.GetRequiredService<SiteLinkCalls>().SendAsync(site, grain, type, request, CallTarget.Observer);
                if (answer.Exception is { } error) throw error;
            });
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            services.GetRequiredService<StreamReports>().OnSkipped(
                new(provider, StreamId.Create("broadcast", $"{grain}")), 1, $"site {site} did not take it: {error.Message}");
        }
    }

    /// <summary>The calls that one activation sends to another site, one after the other. Used in its turns.</summary>
    private sealed class Line
    {
        private Task _last = Task.CompletedTask;
        private int _waiting;

        public Task JoinAsync(Func<Task> call) => _waiting < MostWaiting
            ? _last = AfterAsync(_last, call)
            : throw new OverloadedException($"{MostWaiting} broadcast events are waiting for another site.", TimeSpan.FromSeconds(1));

        private async Task AfterAsync(Task before, Func<Task> call)
        {
            _waiting++;
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            _waiting--;
            await call();
        }
    }
}
