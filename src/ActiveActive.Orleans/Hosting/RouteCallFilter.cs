using ActiveActive.Hosting;
using Orleans.CodeGeneration;

namespace ActiveActive.Silo;

/// <summary>Counts the writes that a silo's own HTTP routes make. Other calls pass with one lookup.</summary>
internal sealed class RouteCallFilter : IOutgoingGrainCallFilter
{
    private static readonly AsyncLocal<RequestWrites?> Ambient = new();

    /// <summary>Counts until the calling async method ends.</summary>
    public static RequestWrites Begin() => Ambient.Value = new RequestWrites();

    /// <inheritdoc/>
    public Task Invoke(IOutgoingGrainCallContext context) =>
        // A grain reports the outcome of its own calls.
        Ambient.Value is { } writes && context.SourceContext?.GrainId.IsClient() != false
        && !(context.Request is IRequest request && request.Options.HasFlag(InvokeMethodOptions.ReadOnly))
        && RequestWrites.TakesEffect(context.Request)
            ? CountAsync(writes, context) : context.Invoke();

    private static async Task CountAsync(RequestWrites writes, IOutgoingGrainCallContext context)
    {
        writes.Begun();
        try
        {
            await context.Invoke();
        }
        catch (Exception error) when (RequestWrites.IsRefusal(error))
        {
            writes.Refused();
            throw;
        }
    }
}
