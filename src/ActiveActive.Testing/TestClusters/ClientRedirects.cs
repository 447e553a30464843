using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.CodeGeneration;
using Orleans.Configuration;
using Orleans.Serialization.Invocation;
using Orleans.TestingHost;

namespace ActiveActive.Testing;

/// <summary>
/// Sends a test client's call again that a handover has turned away before it began, as <c>AddActiveActiveClient</c> does in production.
/// It is the last filter, so the application's see each call once.
/// </summary>
internal sealed class ClientRedirects(IOptions<ClientMessagingOptions> messaging) : IOutgoingGrainCallFilter
{
    public static void AddTo(IServiceCollection services)
    {
        services.AddSingleton<IOutgoingGrainCallFilter, ClientRedirects>();
        OrleansRegistrations.CallThrough(services, client =>
        {
            var orleans = client.GetRequiredService<IGrainReferenceRuntime>();
            return client.GetServices<IOutgoingGrainCallFilter>().Count() == 1 ? new CancellationCheck(orleans) : orleans;
        });
    }

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        var (time, began) = (TimeProvider.System, TimeProvider.System.GetTimestamp());
        for (var followed = 0; ; followed++)
        {
            try
            {
                await context.Invoke().ConfigureAwait(false);
                return;
            }
            catch (NotOwnerException redirect)
                when ((redirect.IsBeforeCall || redirect.IsRejection) && time.GetElapsedTime(began) < messaging.Value.ResponseTimeout)
            {
                await Task.Delay(TestHostAccess.RedirectBackoff.After(followed), time).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The same for a <see cref="TestCluster"/>.</summary>
    internal sealed class Configurator : IClientBuilderConfigurator
    {
        public void Configure(IConfiguration configuration, IClientBuilder clientBuilder) => AddTo(clientBuilder.Services);
    }

    /// <summary>Orleans throws at once for a cancelled call only if the client has no filter, and ours must not count as one.</summary>
    private sealed class CancellationCheck(IGrainReferenceRuntime orleans) : IGrainReferenceRuntime
    {
        public ValueTask<T?> InvokeMethodAsync<T>(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            orleans.InvokeMethodAsync<T>(reference, Checked(request), options);

        public ValueTask InvokeMethodAsync(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            orleans.InvokeMethodAsync(reference, Checked(request), options);

        public void InvokeMethod(GrainReference reference, IInvokable request, InvokeMethodOptions options) =>
            orleans.InvokeMethod(reference, Checked(request), options);

        public object Cast(IAddressable grain, Type interfaceType) => orleans.Cast(grain, interfaceType);

        /// <summary>A transaction's request is a filter itself.</summary>
        private static IInvokable Checked(IInvokable request)
        {
            if (request is not IOutgoingGrainCallFilter) request.GetCancellationToken().ThrowIfCancellationRequested();
            return request;
        }
    }
}
