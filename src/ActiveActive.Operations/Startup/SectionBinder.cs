using System.Collections;
using Microsoft.Extensions.Configuration;

namespace ActiveActive.Operations;

/// <summary>Walks a section and an options object side by side.</summary>
internal static class SectionBinder
{
    public static void Fill(IConfiguration section, object options, ConfigurationProblems problems)
    {
        var properties = OptionsSection.Properties(options.GetType());
        foreach (var child in section.GetChildren())
        {
            if (!properties.TryGetValue(child.Key, out var property))
            {
                problems.AddWrongKey(child.Path, NoSuchKey(child, problems.Spelling(child.Path), properties.Keys));
                continue;
            }

            var bound = Read(child, property.PropertyType, property.GetValue(options), problems);
            if (bound is not null && property.CanWrite) property.SetValue(options, bound);
        }
    }

    private static string NoSuchKey(IConfigurationSection child, string path, IReadOnlyCollection<string> known)
    {
        var prefix = path[..^child.Key.Length];
        return NearestName.Find(child.Key, known) is { } near
            ? $"there is no such key; did you mean {prefix}{near}?"
            : $"there is no such key; valid keys: {string.Join(", ", known)}.";
    }

    /// <returns>The value; null to leave the one that is there.</returns>
    private static object? Read(IConfigurationSection section, Type type, object? current, ConfigurationProblems problems)
    {
        if (ScalarValue.IsScalar(type)) return ReadScalar(section, type, problems);
        if (ElementOf(type, typeof(IDictionary<,>), 1) is { } entry) return ReadDictionary(section, entry, (IDictionary?)current, problems);
        if (ElementOf(type, typeof(IEnumerable<>), 0) is { } item) return ReadList(section, item, (IList?)current, problems);
        RefuseText(section,
            $"is a section, not a value; write {section.Path}:KEY with one of {string.Join(", ", OptionsSection.Properties(type).Keys)}.",
            problems);
        current ??= Activator.CreateInstance(type)!;
        Fill(section, current, problems);
        return current;
    }

    private static object? ReadScalar(IConfigurationSection section, Type type, ConfigurationProblems problems)
    {
        foreach (var child in section.GetChildren())
            problems.AddWrongKey(child.Path, $"there is no such key; {section.Path} takes one value.");
        if (string.IsNullOrWhiteSpace(section.Value)) return null;
        if (ScalarValue.Read(section.Value, type) is not { } value)
        {
            problems.Add(section.Path, section.Value, $"invalid value; expected {ScalarValue.Expected(type)}.");
            return null;
        }

        if (value is TimeSpan span && DurationText.IsEasilyMistaken(section.Value))
            problems.Warn(section.Path, section.Value,
                $"read as hours and minutes, {span.TotalMinutes:0} minutes; write {span.TotalMinutes:0}m to avoid ambiguity.");
        return value;
    }

    /// <summary>
    /// Environment variables may be upper case, and site ids never are: a name that is a site id except for case is read as one.
    /// </summary>
    private static IDictionary ReadDictionary(
        IConfigurationSection section, Type entry, IDictionary? current, ConfigurationProblems problems)
    {
        RefuseText(section, $"takes a value for each name; write {section.Path}:NAME.", problems);
        current ??= (IDictionary)Activator.CreateInstance(typeof(Dictionary<,>).MakeGenericType(typeof(string), entry))!;
        foreach (var child in section.GetChildren())
        {
            var lower = child.Key.ToLowerInvariant();
            var name = SiteId.TryParse(lower, out _) ? lower : child.Key;
            if (Read(child, entry, current[name], problems) is { } value) current[name] = value;
        }

        return current;
    }

    private static IList ReadList(IConfigurationSection section, Type item, IList? current, ConfigurationProblems problems)
    {
        RefuseText(section, $"takes a list; write {section.Path}:0, {section.Path}:1 and so on.", problems);
        if (current is null || current.IsFixedSize) current = (IList)Activator.CreateInstance(typeof(List<>).MakeGenericType(item))!;
        foreach (var child in section.GetChildren())
            if (Read(child, item, null, problems) is { } value) current.Add(value);
        return current;
    }

    /// <summary>An empty list or section in a JSON file arrives as an empty string.</summary>
    private static void RefuseText(IConfigurationSection section, string remedy, ConfigurationProblems problems)
    {
        if (!string.IsNullOrWhiteSpace(section.Value)) problems.AddWrongKey(section.Path, remedy);
    }

    private static Type? ElementOf(Type type, Type collection, int argument) =>
        type.GetInterfaces().Append(type).FirstOrDefault(
            i => i.IsGenericType && i.GetGenericTypeDefinition() == collection)?.GetGenericArguments()[argument];
}
