namespace ActiveActive;

/// <summary>Tells the health checks of a silo from those that its application adds.</summary>
internal static class OwnHealthChecks
{
    public const string Tag = "activeactive";
}
