using ActiveActive.Store;

namespace ActiveActive.Arbitration;

/// <summary>Puts the scripts of a group together: a store's scripts cannot call each other.</summary>
internal static class GroupScripts
{
    /// <summary>Stands before the incarnation in the hash of a group in format 2; see <c>group-format.lua</c>.</summary>
    public const string Mark = "format 2 ";

    /// <summary>The script of some files, behind what all share. It has the name of the last.</summary>
    public static StoreScript Of(params string[] files) => new(
        files[^1],
        string.Concat(files.Prepend("group-format").Select(file => StoreScript.FromResource(typeof(GroupScripts).Assembly, file).Text)));
}
