using System.Reflection;
using ActiveActive.Arbitration;
using ActiveActive.Replication;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace ActiveActive.Silo;

/// <summary>Logs at start which grains need a service that is not registered. Their callers only learn that activation failed.</summary>
internal sealed partial class MissingServices(
    IOptions<GrainTypeOptions> grains, IServiceProviderIsKeyedService services, ILogger<MissingServices> logger)
{
    /// <summary>Their grains are present even when the feature they belong to is disabled.</summary>
    private static readonly Assembly[] Ours =
        [typeof(ReplicationOptions).Assembly, typeof(EtcdArbiter).Assembly, typeof(MissingServices).Assembly];

    /// <summary>Logs each of them.</summary>
    public void Tell()
    {
        foreach (var grain in grains.Value.Classes.Where(c => !c.IsAbstract).OrderBy(c => c.FullName, StringComparer.Ordinal))
            if (Find(grain) is { } missing) LogMissing(logger, grain.FullName, missing.ToString());
    }

    /// <summary>The first service a grain class lacks; null if it can be constructed.</summary>
    public Type? Find(Type grainClass)
    {
        // Orleans handles its own grains, and picks a matching constructor if there are several.
        if (Ours.Contains(grainClass.Assembly) || GrainSharing.IsOrleans(grainClass.Assembly)
            || grainClass.GetConstructors() is not [var constructor]) return null;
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
