using ActiveActive.Operations;
using ActiveActive.Silo;

namespace Microsoft.Extensions.Hosting;

/// <summary>Makes an application on the generic host, such as a worker, a silo of its site.</summary>
/// <remarks>Health, metrics and dashboard get a web server of their own (<c>Silo:OperationsUrl</c>).</remarks>
public static class ActiveActiveSiloHost
{
    /// <inheritdoc cref="ActiveActiveSilo.AddActiveActiveSilo" path="/*[not(self::remarks)]"/>
    public static IHostApplicationBuilder AddActiveActiveSilo(this IHostApplicationBuilder builder, Action<ISiloBuilder>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        if (builder is WebApplicationBuilder web) web.AddActiveActiveSilo(configure);
        else ActiveActiveSilo.AddTo(SiloHostBuilder.Of(builder), configure);
        return builder;
    }

    /// <summary>The same for <c>Host.CreateDefaultBuilder</c>. Bad settings throw <see cref="ConfigurationException"/> at Build.</summary>
    /// <param name="builder">The application.</param>
    /// <param name="configure">Configures the silo, as with <c>UseOrleans</c>.</param>
    /// <returns>The application.</returns>
    public static IHostBuilder AddActiveActiveSilo(this IHostBuilder builder, Action<ISiloBuilder>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        SiloHostBuilder.Defer(builder, (_, host) => ActiveActiveSilo.AddTo(host, configure));
        return builder;
    }

    /// <inheritdoc cref="AddActiveActiveSilo(IHostBuilder, Action{ISiloBuilder})"/>
    public static IHostBuilder AddActiveActiveSilo(this IHostBuilder builder, Action<HostBuilderContext, ISiloBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(configure);
        SiloHostBuilder.Defer(builder, (context, host) => ActiveActiveSilo.AddTo(host, silo => configure(context, silo)));
        return builder;
    }
}
