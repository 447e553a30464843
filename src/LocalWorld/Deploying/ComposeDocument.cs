using System.Collections;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>A Compose file, as far as deployments use the format. Compose expands the variables in its values. Pure.</summary>
/// <param name="header">The comment at its top.</param>
internal sealed class ComposeDocument(string header)
{
    public string? Name { get; init; }

    public List<string> Include { get; init; } = [];

    public OrderedDictionary<string, ComposeService> Services { get; } = [];

    public List<string> Volumes { get; } = [];

    /// <summary>A user's text as a value in which Compose finds no variable.</summary>
    public static string Literal(string text) => text.Replace("$", "$$", StringComparison.Ordinal);

    public string Write()
    {
        var services = new YamlMap();
        foreach (var (name, service) in Services)
            services[name] = service.Comment is null ? service.ToYaml() : new Commented(service.Comment, service.ToYaml());

        var document = new YamlMap();
        if (Name is not null) document["name"] = Name;
        if (Include.Count > 0) document["include"] = Include;
        document["services"] = services;
        if (Volumes.Count > 0) document["volumes"] = Volumes.ToDictionary(volume => volume, _ => (object?)null);
        return Yaml.Write(header, document);
    }
}

/// <summary>A service of a Compose file. What is null or empty is not written, unless it has a tag.</summary>
internal sealed class ComposeService
{
    public const string Healthy = "service_healthy";
    public const string Completed = "service_completed_successfully";

    /// <summary>The tag that removes the template's value.</summary>
    public const string Reset = "!reset";

    /// <summary>The tag that replaces the template's value, with which Compose would otherwise merge ours.</summary>
    public const string Override = "!override";

    public string? Comment { get; set; }

    public ComposeTemplate? Extends { get; set; }

    public string? Image { get; set; }

    public ComposeBuild? Build { get; set; }

    public List<string> Profiles { get; set; } = [];

    public string? Restart { get; set; }

    public string? User { get; set; }

    public string? WorkingDir { get; set; }

    public List<string> Entrypoint { get; set; } = [];

    public List<string> Command { get; set; } = [];

    public string? StopGracePeriod { get; set; }

    public List<ComposeEnvFile> EnvFiles { get; set; } = [];

    public OrderedDictionary<string, string> Environment { get; } = [];

    public List<string> Volumes { get; set; } = [];

    /// <summary>The condition to wait for, by service.</summary>
    public OrderedDictionary<string, string> DependsOn { get; } = [];

    public List<string> Ports { get; set; } = [];

    /// <summary>Null for a network without options.</summary>
    public OrderedDictionary<string, ComposeAttachment?> Networks { get; } = [];

    public List<string> ExtraHosts { get; set; } = [];

    /// <summary><see cref="Reset"/> or <see cref="Override"/>, by Compose's key.</summary>
    public Dictionary<string, string> Tags { get; } = [];

    /// <summary>By Compose's key.</summary>
    public Dictionary<string, string> Comments { get; } = [];

    public YamlMap ToYaml()
    {
        var map = new YamlMap();
        Add("extends", Extends?.ToYaml());
        Add("image", Image);
        Add("build", Build?.ToYaml());
        Add("profiles", Profiles);
        Add("restart", Restart);
        Add("user", User);
        Add("working_dir", WorkingDir);
        Add("entrypoint", Entrypoint);
        Add("command", Command);
        Add("stop_grace_period", StopGracePeriod);
        Add("env_file", EnvFiles.ConvertAll(file => file.ToYaml()));
        Add("environment", Environment);
        Add("volumes", Volumes);
        Add("depends_on", DependsOn.ToDictionary(one => one.Key, one => new YamlMap { ["condition"] = one.Value }));
        Add("ports", Ports);
        Add("networks", Networks.Values.All(options => options is null)
            ? Networks.Keys.ToArray()
            : Networks.ToDictionary(network => network.Key, network => network.Value?.ToYaml()));
        Add("extra_hosts", ExtraHosts);
        return map;

        void Add(string key, object? value)
        {
            if (value is not null && Tags.TryGetValue(key, out var tag)) value = new Tagged(tag, value);
            if (value is null or ICollection { Count: 0 }) return;
            map[key] = Comments.TryGetValue(key, out var comment) ? new Commented(comment, value) : value;
        }
    }
}

/// <summary>The service that another one extends.</summary>
internal sealed record ComposeTemplate(string File, string Service)
{
    public YamlMap ToYaml() => new() { ["file"] = File, ["service"] = Service };
}

/// <summary>How a service's image is built from a stage of a Dockerfile.</summary>
internal sealed record ComposeBuild(string Context, string Target, params string[] Labels)
{
    public YamlMap ToYaml()
    {
        var map = new YamlMap { ["context"] = Context, ["target"] = Target };
        if (Labels.Length > 0) map["labels"] = Labels;
        return map;
    }
}

/// <summary>A file with a service's variables.</summary>
internal sealed record ComposeEnvFile(string Path, bool IsRequired)
{
    public object ToYaml() => IsRequired ? Path : new YamlMap { ["path"] = Path, ["required"] = false };
}

/// <summary>A service's options on one network.</summary>
internal sealed record ComposeAttachment(string? Address = null)
{
    public YamlMap ToYaml() => Address is null ? [] : new() { ["ipv4_address"] = Address };
}
