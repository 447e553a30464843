namespace ActiveActive;

/// <summary>
/// The packages that a silo may have besides its core (<c>docs/reference/packages.md</c>). Each has an assembly of its name.
/// </summary>
internal static class Packages
{
    public const string AzureEventHubs = "ActiveActive.AzureEventHubs";
    public const string Dashboard = "ActiveActive.Dashboard";
    public const string Drills = "ActiveActive.Drills.Silo";
    public const string Import = "ActiveActive.Import";
    public const string Kafka = "ActiveActive.Kafka";
    public const string PostgreSql = "ActiveActive.PostgreSql";
    public const string Redis = "ActiveActive.Redis";

    public static IReadOnlyList<string> All { get; } = [AzureEventHubs, Dashboard, Drills, Import, Kafka, PostgreSql, Redis];

    /// <summary>The property of <see cref="ICheckupGrain"/> by which a silo tells gateways that it lacks one.</summary>
    public static string LackOf(string package) => $"aa.lacks.{package}";

    public static string Remedy(string package) => $"add the package {package} to the silo's project";
}
