using ActiveActive.Arbitration;
using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>
/// Memory streams that are not shared have a queue in each site, and both deliver to an implicit subscriber with one activation. Orleans'
/// consumer tells an agent the last token that it has had. One from the other queue would make it skip events, so each gets its own.
/// </summary>
internal sealed class TokensPerSite(SharedStreams streams, StrongActivations activations, IServiceProvider services)
    : IOccasionalFilter
{
    private const int TokenArgument = 3;

    private OrleansStreams Orleans => field ??= services.GetRequiredService<OrleansStreams>();

    public bool Concerns(IIncomingGrainCallContext context) =>
        context.InterfaceName == StreamInternals.Consumer && activations.Of(context.TargetContext) is { IsRelay: false };

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (context.TargetContext.GetComponent<Tokens>() is not { } tokens) context.TargetContext.SetComponent(tokens = []);
        var agent = new Agent((GuidId)context.Request.GetArgument(0)!, IsOfThisSite: context.SourceId?.IsSystemTarget() == true);
        return context.MethodName switch
        {
            StreamInternals.AskName => AskAsync(context, tokens, agent),
            StreamInternals.DeliverName when streams.HasQueuesPerSite(((QualifiedStreamId)context.Request.GetArgument(1)!).ProviderName) =>
                DeliverAsync(context, tokens, agent),
            _ => context.Invoke(),
        };
    }

    private async Task AskAsync(IIncomingGrainCallContext context, Tokens tokens, Agent agent)
    {
        await context.Invoke();
        if (AnswersWithOthers(context, tokens, agent)) context.Result = tokens.GetValueOrDefault(agent);
    }

    private async Task DeliverAsync(IIncomingGrainCallContext context, Tokens tokens, Agent agent)
    {
        var (batch, brought) = ((IBatchContainer)context.Request.GetArgument(2)!, context.Request.GetArgument(TokenArgument));
        tokens.TryAdd(agent, null);
        await context.Invoke();
        while (AnswersWithOthers(context, tokens, agent) && !Equals(context.Result, context.Request.GetArgument(TokenArgument)))
        {
            if (tokens[agent] is { } own && !own.Equals(brought))
            {
                context.Result = own;
                return;
            }

            context.Request.SetArgument(TokenArgument, context.Result!);
            await context.Invoke();
        }

        if (context.Result is null) tokens[agent] = OrleansStreams.TokenAfter(batch);
    }

    private bool AnswersWithOthers(IIncomingGrainCallContext context, Tokens tokens, Agent agent) =>
        tokens.ContainsKey(agent with { IsOfThisSite = !agent.IsOfThisSite }) && context.Result is { } token
        && Orleans.IsOfDelivery(token) && !token.Equals(tokens.GetValueOrDefault(agent));

    private readonly record struct Agent(GuidId Subscription, bool IsOfThisSite);

    /// <summary>What one activation would tell each agent if the other did not exist.</summary>
    private sealed class Tokens : Dictionary<Agent, object?>;
}
