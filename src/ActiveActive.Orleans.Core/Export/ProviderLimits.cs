using Orleans.Storage;

namespace ActiveActive.Silo.Export;

/// <summary>What Orleans' providers refuse although strong state takes it, so that a plan can name it. Pure.</summary>
/// <remarks>They are known by the names of their classes, since their packages are the application's.</remarks>
internal static class ProviderLimits
{
    private const int SqlKeyLength = 512;
    private const int SqlReminderLength = 150;

    /// <summary>The most bytes of a serialized state; null for more than a state can have.</summary>
    public static int? BytesOf(IGrainStorage storage) => storage.GetType().Name switch
    {
        "AzureTableGrainStorage" => 960 << 10,
        "DynamoDBGrainStorage" => 400 << 10,
        "CosmosGrainStorage" => 2 << 20,
        _ => null,
    };

    /// <returns>Why a provider has no row for a grain; null if it has.</returns>
    public static string? RefuseKey(IGrainStorage storage, GrainId grain) =>
        storage.GetType().Name == "AdoNetGrainStorage" && $"{grain.Key}".Length > SqlKeyLength
            ? $"its key has more than the {SqlKeyLength} characters that Orleans' table takes: use another provider" : null;

    /// <returns>Why a table has no row for a reminder; null if it has.</returns>
    public static string? RefuseReminder(string tableClass, GrainId grain, string name) =>
        tableClass == "AdoNetReminderTable" && Math.Max(name.Length, $"{grain}".Length) > SqlReminderLength
            ? $"Orleans' table takes {SqlReminderLength} characters for its name, and for its grain's type and key: shorten the name, "
                + "or use another reminder service"
            : null;
}
