using System.Text.Json;
using ActiveActive.Gateway.Requests;

namespace ActiveActive.Gateway.Admin.Drills;

/// <summary>The drills available by name: the gateway's built-in ones and the installation's own.</summary>
internal sealed class DrillLibrary(DrillSettings settings)
{
    private const string Prefix = "Drills.";
    private const long LargestFile = JsonBody.MaxBytes;

    /// <summary>Drills are hand-written, so parse leniently.</summary>
    private static readonly JsonDocumentOptions Written = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
    private static readonly IReadOnlyDictionary<string, JsonElement> Supplied = ReadSupplied();

    /// <summary>All of them by name, and unreadable files. The installation's own drills override built-in ones.</summary>
    public (IReadOnlyDictionary<string, JsonElement> Drills, IReadOnlyList<string> Problems) Read()
    {
        var (all, problems) = (new SortedDictionary<string, JsonElement>(StringComparer.Ordinal), new List<string>());
        foreach (var (name, drill) in Supplied) all[name] = drill;
        foreach (var file in settings.Folder is { } folder ? Directory.EnumerateFiles(folder, "*.json") : [])
        {
            try
            {
                if (new FileInfo(file).Length > LargestFile) throw new JsonException($"it has more than {LargestFile} bytes");
                var drill = Parse(WrittenText.Read(File.ReadAllBytes(file)));
                if (drill.ValueKind != JsonValueKind.Object) throw new JsonException("a drill is an object, between { and }");
                all[DrillReader.NameOf(new JsonFields(drill))] = drill;
            }
            catch (NotUnicodeException error)
            {
                problems.Add($"{file}:{error.Line}: {error.Message}");
            }
            catch (JsonException error) when (error.LineNumber is { } line)
            {
                problems.Add($"{file}:{line + 1}: this is no JSON; 'activeactive drill check' says why.");
            }
            catch (Exception error) when (error is JsonException or IOException or UnauthorizedAccessException or InvalidRequestException
                or InvalidOperationException)
            {
                problems.Add($"{file}: {error.Message}");
            }
        }

        return (all, problems);
    }

    /// <summary>One of them.</summary>
    /// <exception cref="InvalidRequestException">There is none of that name.</exception>
    public JsonElement Find(string name)
    {
        var (all, problems) = Read();
        return all.TryGetValue(name, out var drill) ? drill : throw new InvalidRequestException(
            "drill", $"there is no drill '{name}'.{NearestName.Ask(name, all.Keys)} There are {string.Join(", ", all.Keys)}."
                + string.Concat(problems.Select(problem => $" {problem}")));
    }

    /// <summary>A drill supplied with the request. Under a built-in name, its figures would pass for that drill's.</summary>
    /// <exception cref="InvalidRequestException">It has such a name, but differs from the drill listed under it.</exception>
    public JsonElement Admit(JsonElement own) =>
        own.TryGetProperty("name", out var name) && Supplied.Keys.Contains(name.ToString(), StringComparer.OrdinalIgnoreCase)
        && !Read().Drills.Values.Any(listed => JsonElement.DeepEquals(listed, own))
            ? throw new InvalidRequestException("name", $"'{name}' is the name of a supplied drill; give yours another.") : own.Clone();

    internal static JsonElement Parse(string text)
    {
        using var document = JsonDocument.Parse(text, Written);
        return JsonFields.WellFormed("drill", document.RootElement).Clone();
    }

    private static Dictionary<string, JsonElement> ReadSupplied()
    {
        var drills = new Dictionary<string, JsonElement>(StringComparer.Ordinal);
        var assembly = typeof(DrillLibrary).Assembly;
        foreach (var resource in assembly.GetManifestResourceNames().Where(r => r.StartsWith(Prefix, StringComparison.Ordinal)))
        {
            using var reader = new StreamReader(assembly.GetManifestResourceStream(resource)!);
            drills[Path.GetFileNameWithoutExtension(resource[Prefix.Length..])] = Parse(reader.ReadToEnd());
        }

        return drills;
    }
}
