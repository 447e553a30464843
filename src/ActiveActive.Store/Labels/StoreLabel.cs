using System.Globalization;

namespace ActiveActive.Store;

/// <summary>Whose a store is (O7). The service is not part of it: each service has keys or a schema of its own, with its label.</summary>
/// <param name="Name">Its site and its number there, as in <c>a/0</c>; null if it has not been told.</param>
/// <param name="Installation">The id that its arbiter has; null if it has not been told, or there is no arbiter.</param>
internal sealed record StoreLabel(string? Name, string? Installation)
{
    public const string NameNote = "name";
    public const string InstallationNote = "installation";

    public static StoreLabel None { get; } = new(null, null);

    public static string NameOf(SiteId site, int number) => string.Create(CultureInfo.InvariantCulture, $"{site}/{number}");

    public static StoreLabel In(IReadOnlyDictionary<string, string> notes) =>
        new(notes.GetValueOrDefault(NameNote), notes.GetValueOrDefault(InstallationNote));

    /// <summary>Why a store with another label is not this one; null if it may be.</summary>
    public string? Refuse(StoreLabel found) =>
        found.Installation is not null && Installation is not null && found.Installation != Installation
            ? $"the store that was given as {Name} belongs to installation {found.Installation}, and the arbiter to installation "
                + $"{Installation}: check the addresses of both."
        : found.Name is not null && found.Name != Name
            ? $"the store that was given as {Name} is store {found.Name}: check the connection strings and the name of the site."
        : null;
}
