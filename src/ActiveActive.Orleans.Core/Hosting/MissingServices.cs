using System.Reflection;
using ActiveActive.Arbitration;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Logs at start which grains need a service that is not registered. Their callers only learn that activation failed.</summary>
internal sealed partial class MissingServices(
    IOptions<GrainTypeOptions> grains, IServiceProviderIsKeyedService services, ILogger<MissingServices> logger)
{
    /// <summary>Logs each of them.</summary>
    public void Tell()
    {
        foreach (var grain in grains.Value.Classes.Where(c => !c.IsAbstract).OrderBy(c => c.FullName, StringComparer.Ordinal))
            if (Find(grain) is { } missing) LogMissing(logger, grain.FullName, missing.ToString());
    }

    /// <summary>The first service a grain class lacks; null if it can be constructed.</summary>
    public Type? Find(Type grainClass)
    {
        // The runtime's grains are present even when their feature is off. Of several constructors, Orleans picks one that fits.
        if (GrainSharing.IsOfRuntime(grainClass) || grainClass.GetConstructors() is not [var constructor]) return null;
        return constructor.GetParameters()
            .Where(p => !p.HasDefaultValue && !p.ParameterType.ContainsGenericParameters
                && !p.GetCustomAttributes().Any(a => a is IFacetMetadata))
            .FirstOrDefault(p => p.GetCustomAttribute<FromKeyedServicesAttribute>() is { } keyed
                ? !services.IsKeyedService(p.ParameterType, keyed.Key) : !services.IsService(p.ParameterType))?.ParameterType;
    }

    [LoggerMessage(1, LogLevel.Error,
        "{Grain} needs a {Service}, which is not registered: every call to it will fail. Register it where the silo is "
        + "built: builder.Services.Add…")]
    private static partial void LogMissing(ILogger logger, string? grain, string service);
}
