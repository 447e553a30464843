using System.ComponentModel;

namespace ActiveActive.Operations.Web;

/// <summary>Section <c>WebKeys</c>: the key ring that all web servers share.</summary>
internal sealed class WebKeysOptions
{
    public const string Section = "WebKeys";

    private const int MostNameLength = 64;

    [Description("file with the secret that seals ASP.NET's shared key ring, the same everywhere; empty: each server keeps its own keys")]
    public string SecretFile { get; set; } = "";

    [Description("folder with the application's earlier key files, which are added to the ring; by default ASP.NET's own")]
    public string ImportFolder { get; set; } = "";

    [Description("name of the ring; another one begins anew, and signs everybody out")]
    public string Name { get; set; } = "default";

    /// <summary>Reads and validates the section.</summary>
    public static WebKeysOptions Read(SettingsView configuration, ConfigurationProblems problems)
    {
        var options = OptionsSection.Bind<WebKeysOptions>(configuration, Section, problems);
        problems.Require(
            options.Name.Length is > 0 and <= MostNameLength && options.Name.All(c => char.IsAsciiLetterOrDigit(c) || c == '-'),
            "WebKeys:Name", options.Name, $"1 to {MostNameLength} letters, digits and hyphens.");
        if (options.ImportFolder.Length == 0) return options;
        problems.Require(Directory.Exists(options.ImportFolder), "WebKeys:ImportFolder", options.ImportFolder, "there is no such folder.");
        problems.Require(options.SecretFile.Length > 0, "WebKeys:ImportFolder", options.ImportFolder, "it needs WebKeys:SecretFile too.");
        return options;
    }
}
