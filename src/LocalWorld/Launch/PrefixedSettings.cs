using System.Reflection;
using ActiveActive.Operations;

namespace ActiveActive.LocalWorld.Launch;

/// <summary>Moves the variables for a user's program under <c>ActiveActive__</c>, where they overwrite none of its own settings.</summary>
internal static class PrefixedSettings
{
    /// <summary>What precedes a variable there.</summary>
    public const string Prefix = SettingsView.Root + "__";

    /// <summary>They also keep their old names: programs and scripts read there who a process is, and where.</summary>
    private static readonly string[] Identity = ["Silo", "SiteLink", "Gateway", "Clusters"];

    private static readonly Version FirstWithPrefix = new(0, 2);

    /// <summary>Whether a program reads the prefix. One that is not built yet is taken to be of this release.</summary>
    public static bool AreReadBy(string? program)
    {
        var library = program is null ? null : Path.Combine(Path.GetDirectoryName(program)!, "ActiveActive.Operations.dll");
        return !File.Exists(library) || AssemblyName.GetAssemblyName(library).Version >= FirstWithPrefix;
    }

    /// <param name="variables">Those of a silo or gateway.</param>
    /// <param name="given">The user's settings among them. They stay as written, since they may be the program's own.</param>
    public static Dictionary<string, string> Of(IReadOnlyDictionary<string, string> variables, IReadOnlyDictionary<string, string> given)
    {
        var written = given.Keys.Select(key => key.Replace(":", "__", StringComparison.Ordinal))
            .ToHashSet(StringComparer.OrdinalIgnoreCase);
        var moved = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in variables)
        {
            var section = key.Split("__")[0];
            // Under the prefix, libraries of 0.2.0 would refuse the section WebKeys.
            if (written.Contains(key) || section == "WebKeys" || !SettingsView.Sections.Contains(section)) moved[key] = value;
            else if (!written.Contains(Prefix + key))
            {
                moved[Prefix + key] = value;
                if (Identity.Contains(section)) moved[key] = value;
            }
        }

        return moved;
    }
}
