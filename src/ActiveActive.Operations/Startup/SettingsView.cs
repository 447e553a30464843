using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace ActiveActive.Operations;

/// <summary>
/// An application's configuration as our readers see it: a copy in which <c>ActiveActive:Store:X</c> stands at <c>Store:X</c>. The
/// application's own configuration is never changed.
/// </summary>
/// <remarks>
/// Everything under the prefix is ours. A section without it may be shared with the application, so there only our keys and their near
/// misses are. Whatever is passed over gets a warning, since it may have been meant for us.
/// </remarks>
internal sealed class SettingsView : IConfiguration
{
    /// <summary>The section that all of ours can stand under.</summary>
    public const string Root = "ActiveActive";

    /// <summary>What precedes a key there.</summary>
    public const string Prefix = Root + ":";

    private static readonly StringComparer Keys = StringComparer.OrdinalIgnoreCase;

    private readonly Dictionary<string, string?> _values;
    private readonly IConfigurationSection _prefixed;
    private readonly IConfiguration _plain;
    private readonly IConfiguration _merged;
    private readonly HashSet<string> _sections = new(Sections, Keys);

    /// <param name="application">The application's configuration.</param>
    /// <param name="problems">From now on names each key as it was written.</param>
    public SettingsView(IConfiguration application, ConfigurationProblems? problems = null)
    {
        _values = new(application.AsEnumerable(makePathsRelative: true), Keys);
        _plain = Build(_values);
        _prefixed = _plain.GetSection(Root);
        foreach (var (key, value) in _prefixed.AsEnumerable(makePathsRelative: true))
        {
            // An empty value counts as unset, so it hides nothing: deployments pass on every variable, filled in or not.
            if (!IsSet(value))
            {
                _values[key] = _values.GetValueOrDefault(key) ?? value;
                continue;
            }

            _values[key] = value;
            foreach (var (below, _) in _plain.GetSection(key).AsEnumerable().Where(setting => !IsPrefixed(setting.Key)))
                _values.Remove(below);
        }

        _merged = Build(_values);
        problems?.Spelling = key => IsPrefixed(key) && (IsSet(_prefixed[key]) || !IsSet(_plain[key])) ? Prefix + key : key;
    }

    /// <summary>The sections of all hosts, which may share one file of settings. Those that a host reads need not be listed.</summary>
    public static IReadOnlyList<string> Sections { get; } =
    [
        "Silo", "Sharing", "Membership", "Store", "Arbiter", "Strong", "FarSite", "Replication", "Streams", "SiteLink", "Faults", "Tls",
        "Gateway", "Clusters", "Callers", "Operators", "Dns", "Drills", "World", "Testing", "WebKeys",
    ];

    /// <inheritdoc/>
    public string? this[string key]
    {
        get => _merged[key];
        set => throw new NotSupportedException("The view is read-only.");
    }

    /// <summary>Whether a section has anything of ours.</summary>
    /// <typeparam name="T">Its options.</typeparam>
    public bool Has<T>(string section) => Ours<T>(section, new()).GetChildren().Any();

    /// <summary>A section without the application's own keys.</summary>
    /// <typeparam name="T">Its options.</typeparam>
    /// <param name="section">Its key, without the prefix.</param>
    /// <param name="problems">Receives the near misses, and a warning for what is passed over.</param>
    public IConfigurationSection Ours<T>(string section, ConfigurationProblems problems)
    {
        _sections.Add(section.Split(':')[0]);
        var known = OptionsSection.Properties(typeof(T));
        var (ours, foreign) = (new List<KeyValuePair<string, string?>>(), new List<string>());
        foreach (var child in GetSection(section).GetChildren())
        {
            if (known.ContainsKey(child.Key) || IsPrefixed(child.Path)) ours.AddRange(child.AsEnumerable());
            // A key that is set under the prefix needs no second spelling, so what only resembles it is the application's.
            else if (NearestName.Find(child.Key, known.Keys) is { } near && !HasValues(_prefixed.GetSection($"{section}:{near}")))
            {
                ours.AddRange(child.AsEnumerable());
                problems.AddWrongKey(child.Path,
                    $"there is no such key; did you mean {section}:{near}? If it is the application's own, set {Prefix}{section}:{near}.");
            }
            else foreign.Add(child.Key);
        }

        foreach (var key in foreign) problems.PassOver(section, key);
        if (foreign.Count > 0)
            problems.WarnOfKey(section, $"has keys unknown to ActiveActive, left to the application: {string.Join(", ", foreign)}.");
        WarnOfOverridden(section, problems);
        return Build(ours).GetSection(section);
    }

    /// <summary>Refuses what stands directly under the prefix and is no section. Call it after reading the host's own.</summary>
    public void RefuseUnknownSections(ConfigurationProblems problems)
    {
        foreach (var child in _prefixed.GetChildren())
            if (!_sections.Contains(child.Key))
                problems.AddWrongKey(child.Path, NearestName.Find(child.Key, _sections) is { } near
                    ? $"there is no such section; did you mean {Prefix}{near}?"
                    : $"there is no such section; valid sections: {string.Join(", ", _sections)}.");
            else if (IsSet(child.Value)) problems.AddWrongKey(child.Path, $"is a section, not a value; write {child.Path}:KEY.");
    }

    /// <summary>Whether a key is written under the prefix, with a value or without.</summary>
    public bool IsPrefixed(string key) => _values.ContainsKey(Prefix + key);

    /// <inheritdoc/>
    public IConfigurationSection GetSection(string key) => _merged.GetSection(key);

    /// <inheritdoc/>
    public IEnumerable<IConfigurationSection> GetChildren() => _merged.GetChildren();

    /// <inheritdoc/>
    public IChangeToken GetReloadToken() => _merged.GetReloadToken();

    private static bool IsSet(string? value) => !string.IsNullOrWhiteSpace(value);

    private static bool HasValues(IConfigurationSection section) => section.AsEnumerable().Any(setting => IsSet(setting.Value));

    private static IConfigurationRoot Build(IEnumerable<KeyValuePair<string, string?>> values) =>
        new ConfigurationBuilder().AddInMemoryCollection(values).Build();

    private void WarnOfOverridden(string section, ConfigurationProblems problems)
    {
        foreach (var (key, value) in _plain.GetSection(section).AsEnumerable())
            if (IsSet(value) && this[key] != value)
                problems.WarnOfKey(key, $"is left to the application: ActiveActive uses what is set under {Prefix}{section} instead.");
    }
}
