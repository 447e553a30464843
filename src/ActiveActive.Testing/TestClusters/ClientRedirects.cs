using ActiveActive.Silo.InMemory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.TestingHost;

namespace ActiveActive.Testing;

/// <summary>
/// Sends a test client's call again that a handover has turned away before it began, as <c>AddActiveActiveClient</c> does in production.
/// It is the last filter, so the application's see each call once.
/// </summary>
internal sealed class ClientRedirects(IOptions<ClientMessagingOptions> messaging) : IOutgoingGrainCallFilter
{
    public static void AddTo(IServiceCollection services) => services.AddSingleton<IOutgoingGrainCallFilter, ClientRedirects>();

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
}
