using ActiveActive;
using ActiveActive.Operations;
using ActiveActive.Operations.Web;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using ActiveActive.Transactions;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Makes a web application a silo of its site.</summary>
public static class ActiveActiveSilo
{
    /// <summary>
    /// Adds a silo: Orleans with its site's membership and stores, replicated and strong state, and the link to the other site. It uses the
    /// application's settings (<c>docs/reference/configuration.md</c>). Without those of a site, it starts only in the environment
    /// <c>Development</c>, as a single site on the application's own providers.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="configure">Configures the silo, as with <c>UseOrleans</c>: start-up tasks, filters, storage, streams.</param>
    /// <returns>The application.</returns>
    /// <exception cref="ConfigurationException">The settings are invalid; each problem is listed with its key and remedy.</exception>
    /// <remarks>Health, metrics and dashboard have their own listener (<c>Silo:OperationsUrl</c>). For the application's endpoints, set
    /// <c>urls</c>, <c>ASPNETCORE_HTTP_PORTS</c> or <c>Kestrel:Endpoints</c> as usual.</remarks>
    public static WebApplicationBuilder AddActiveActiveSilo(this WebApplicationBuilder builder, Action<ISiloBuilder>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var settings = AddTo(SiloHostBuilder.Of(builder), configure);
        // Several silos of a site may share a machine, so they get no default address.
        OwnAddresses.Keep(builder, otherwise: settings.Memory is null ? null : "http://localhost:5000");
        BuiltWebAssets.UseIfNamed(builder);
        return builder;
    }

    /// <summary>What is the same for every kind of host.</summary>
    internal static SiloSettings AddTo(SiloHostBuilder builder, Action<ISiloBuilder>? configure)
    {
        StartMistakes.Tell(static _ => null);
        var memory = LoneSite.IsMeant(builder.Configuration) ? LoneSite.Add(builder.Services) : null;
        var mayHaveMembers = configure is not null || builder.Configuration.GetSection("Orleans:Clustering").Exists();
        var read = SiloSettings.Read(builder.Configuration, memory, mayHaveMembers);
        var settings = read with { IsSiteless = memory is not null };
        ExplainFailures(settings.Silo.OperationsUrl);
        builder.AddSilo(settings, TimeProvider.System);
        builder.Extend(configure);
        StartupTasks.ExpectCalls(builder.Services);
        WebKeysHosting.AddTo(builder.Services, () => settings.WebKeys);
        // An in-process site needs no shared membership table, and must not join other silos.
        if (memory is not null) builder.Services.AddSingleton<IMembershipTable>(memory.Members);
        builder.Services.RequireMembership();
        return settings;
    }

    /// <summary>The explanation lasts as long as the process, so its closure must not be one that also holds the application.</summary>
    private static void ExplainFailures(string operationsUrl) => StartMistakes.Tell(error => StartFailure.Explain(error, operationsUrl));

    /// <summary>
    /// Turns failed grain calls into problem documents (RFC 9457). <c>type</c> identifies the failure, and <c>outcome</c> says whether the
    /// request took effect: <c>not-applied</c>, <c>unknown</c> or <c>applied</c>. After a call that is not <c>[ReadOnly]</c> has succeeded,
    /// it is never <c>not-applied</c>.
    /// </summary>
    /// <param name="app">The application.</param>
    public static WebApplication MapActiveActive(this WebApplication app)
    {
        ArgumentNullException.ThrowIfNull(app);
        app.Use(next => async context =>
        {
            var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
            var effects = CallEffects.Current = isRead ? null : new();
            try
            {
                await next(context);
            }
            catch (Exception thrown) when (!context.Response.HasStarted
                && TransactionFailures.Translate(thrown) is var error
                && (error is ActiveActiveException || ProblemMap.StorageFailureIn(error) is not null))
            {
                var problem = ProblemMap.From(error, isRead);
                await (effects is { MayBeApplied: true } ? ProblemMap.AfterWrites(problem) : problem).WriteAsync(context);
            }
        });
        return app;
    }
}
