using ActiveActive;
using ActiveActive.Operations;
using ActiveActive.Silo;
using ActiveActive.Silo.InMemory;
using ActiveActive.Transactions;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Makes a web application a silo of its site.</summary>
public static class ActiveActiveSilo
{
    /// <summary>
    /// Adds a silo to the application: Orleans with membership and stores of its site, replicated and strong state, and the link to the other site. The settings are those
    /// of the application (<c>docs/configuration.md</c>). Without any it is a site of its own, in memory.
    /// </summary>
    /// <param name="builder">The application.</param>
    /// <param name="configure">Adds to the silo what the application needs, as with <c>UseOrleans</c>: start-up tasks, filters, storage, streams.</param>
    /// <returns>The application.</returns>
    /// <exception cref="ConfigurationException">The settings cannot work; every reason is given, with its key and what to do.</exception>
    /// <remarks>Health, metrics and dashboard are served on a listener of their own (<c>Silo:OperationsUrl</c>), where what the application maps is served, too. An
    /// application that is to listen elsewhere says so as always, with <c>urls</c>, <c>ASPNETCORE_HTTP_PORTS</c> or <c>Kestrel:Endpoints</c>.</remarks>
    public static WebApplicationBuilder AddActiveActiveSilo(this WebApplicationBuilder builder, Action<ISiloBuilder>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        SiloSettings? settings = null;
        StartMistakes.Tell(error => settings is null ? null : StartFailure.Explain(error, settings));
        var memory = LoneSite.IsMeant(builder.Configuration) ? LoneSite.Add(builder.Services) : null;
        var mayHaveMembers = configure is not null || builder.Configuration.GetSection("Orleans:Clustering").Exists();
        settings = SiloSettings.Read(builder.Configuration, memory, mayHaveMembers);
        builder.AddSilo(settings, TimeProvider.System);
        // Silos of a site are many on one machine, and have no address of their own that nobody gave them.
        OwnAddresses.Keep(builder, otherwise: memory is null ? null : "http://localhost:5000");
        builder.Extend(configure);
        // A site in this process alone has no use for a list of silos that others read, and must not join them.
        if (memory is not null) builder.Services.AddSingleton<IMembershipTable>(memory.Members);
        builder.Services.RequireMembership();
        return builder;
    }

    /// <summary>
    /// Answers what fails in a call of a grain with a problem document (RFC 9457). Its <c>type</c> says what it was, and its <c>outcome</c> whether the call took effect:
    /// <c>not-applied</c>, <c>unknown</c> or <c>applied</c>.
    /// </summary>
    /// <param name="app">The application.</param>
    public static WebApplication MapActiveActive(this WebApplication app)
    {
        ArgumentNullException.ThrowIfNull(app);
        app.Use(next => async context =>
        {
            try
            {
                await next(context);
            }
            catch (Exception thrown) when (!context.Response.HasStarted
                && TransactionFailures.Translate(thrown) is ActiveActiveException error)
            {
                var isRead = HttpMethods.IsGet(context.Request.Method) || HttpMethods.IsHead(context.Request.Method);
                await ProblemMap.From(error, isRead).WriteAsync(context);
            }
        });
        return app;
    }
}
