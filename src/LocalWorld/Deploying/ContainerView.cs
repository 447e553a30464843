using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>What a container of site a would see, for a program that is checked on this machine.</summary>
/// <param name="folder">The deployment's.</param>
/// <param name="kind"><c>silo</c> or <c>front</c>.</param>
internal sealed partial class ContainerView(DeploymentFolder folder, string kind)
{
    private string Secrets => folder.PathOf($"secrets/a/{kind}");

    /// <summary>What a program that cannot be checked may lack.</summary>
    public string Advice => $"It gets the variables of this command, and those of settings/{kind}.env and {kind}-a.env. There and in "
        + $"appsettings.json, /secrets stands for secrets/a/{kind}. You can make both folders before the first run.";

    /// <summary>Its variables, as KEY=VALUE.</summary>
    /// <exception cref="Launch.WorldException">Compose would refuse a file.</exception>
    public string[] Settings()
    {
        var project = Read(".env", Environment.GetEnvironmentVariable);
        var settings = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var file in (string[])[$"settings/{kind}.env", $"settings/{kind}-a.env"])
            foreach (var (key, value) in Read(file, Find))
                settings[key] = value;
        return [.. settings.Select(setting => $"{setting.Key}={SecretsPath().Replace(setting.Value, _ => Secrets)}")];

        string? Find(string key) =>
            Environment.GetEnvironmentVariable(key) ?? project.GetValueOrDefault(key) ?? settings.GetValueOrDefault(key);
    }

    /// <summary>Leads the settings files in a copy of the program to its secrets.</summary>
    public void Adapt(string copy)
    {
        foreach (var file in Directory.GetFiles(copy, "appsettings*.json"))
            File.WriteAllText(file, SecretsPath().Replace(File.ReadAllText(file), _ => JsonEncodedText.Encode(Secrets).Value));
    }

    /// <summary>At the beginning of a path, also within a connection string.</summary>
    [GeneratedRegex(@"(?<![\w/.:-])/secrets(?![\w.-])")]
    private static partial Regex SecretsPath();

    private Dictionary<string, string> Read(string file, Func<string, string?> outside) =>
        File.Exists(folder.PathOf(file)) ? EnvFile.Parse(file, File.ReadAllText(folder.PathOf(file)), outside) : [];
}
