using OpenTelemetry.Resources;

namespace ActiveActive.Operations;

/// <summary>Names the service and its instance, where neither the application nor OpenTelemetry's variables do.</summary>
/// <remarks>Later detectors override earlier ones, and the application's may be on either side. So this one asks all the others.</remarks>
internal sealed class DefaultResource(ResourceBuilder all, string role, string instance) : IResourceDetector
{
    [ThreadStatic]
    private static bool _isAsking;

    /// <inheritdoc/>
    public Resource Detect()
    {
        if (_isAsking) return Resource.Empty;
        var given = AskOthers();
        var missing = new Dictionary<string, object>();
        if (given.GetValueOrDefault("service.name") is not string name || name.StartsWith("unknown_service", StringComparison.Ordinal))
        {
            missing["service.name"] = role;
            missing["service.namespace"] = given.GetValueOrDefault("service.namespace", "activeactive");
        }

        if (!given.ContainsKey("service.instance.id")) missing["service.instance.id"] = instance;
        return new Resource(missing);
    }

    private Dictionary<string, object> AskOthers()
    {
        _isAsking = true;
        try
        {
            return all.Build().Attributes.ToDictionary();
        }
        finally
        {
            _isAsking = false;
        }
    }
}
