using System.Collections;
using System.ComponentModel;
using System.Globalization;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Operations;

/// <summary>
/// Binds a configuration section to an options class, and reports what the stock binder ignores, misreads or throws on: unknown keys at
/// any depth, and values of the wrong type.
/// </summary>
/// <remarks>Options classes have a public parameterless constructor and settable properties: scalars, nested options classes, and
/// dictionaries or lists of those. An empty string leaves the default in place, as an unset variable would. <c>[Description]</c> on a
/// property is its line in the host's <c>--help</c>.</remarks>
public static class OptionsSection
{
    /// <summary>Binds <paramref name="section"/>; the defaults of <typeparamref name="T"/> stay for omitted keys.</summary>
    /// <param name="configuration">The root.</param>
    /// <param name="section">Key of the section, e.g. <c>Silo</c>.</param>
    /// <param name="problems">Collects the problems; if any, the result is only good for further validation.</param>
    public static T Bind<T>(IConfiguration configuration, string section, ConfigurationProblems problems) where T : new()
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var options = new T();
        Bind(configuration is SettingsView view ? view.Ours<T>(section, problems) : configuration.GetSection(section), options, problems);
        return options;
    }

    /// <summary>Binds a section to existing options.</summary>
    /// <param name="section">The section; a root has no keys above its own.</param>
    /// <param name="options">Keeps its values for omitted keys.</param>
    /// <param name="problems">Collects the problems.</param>
    public static void Bind(IConfiguration section, object options, ConfigurationProblems problems)
    {
        ArgumentNullException.ThrowIfNull(section);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(problems);
        SectionBinder.Fill(section, options, problems);
    }

    /// <summary>Lines of help for the keys of <typeparamref name="T"/>: key, default and meaning of each described property.</summary>
    /// <param name="section">Key of the section, e.g. <c>Silo</c>.</param>
    public static IReadOnlyList<OptionHelp> Describe<T>(string section) where T : new() => [.. Describe(section, new T())];

    /// <summary>The properties that keys can name.</summary>
    internal static Dictionary<string, PropertyInfo> Properties(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance).Where(p => p.CanWrite || !ScalarValue.IsScalar(p.PropertyType))
            .ToDictionary(p => p.Name, StringComparer.OrdinalIgnoreCase);

    private static IEnumerable<OptionHelp> Describe(string prefix, object options)
    {
        foreach (var (name, property) in Properties(options.GetType()))
        {
            var value = property.GetValue(options);
            if (!ScalarValue.IsScalar(property.PropertyType) && value is not IEnumerable)
                foreach (var nested in Describe($"{prefix}:{name}", value!)) yield return nested;
            else if (property.GetCustomAttribute<DescriptionAttribute>() is { } description)
                yield return new OptionHelp($"{prefix}:{name}", DefaultText(value), description.Description);
        }
    }

    private static string DefaultText(object? value) => value switch
    {
        null or "" or IEnumerable and not string => "",
        bool flag => flag ? "true" : "false",
        TimeSpan span => span.ToString("c"),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };
}
