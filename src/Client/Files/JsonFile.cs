using System.Text;
using System.Text.Json;
using ActiveActive.Client.Admin;
using ActiveActive.Client.World;

namespace ActiveActive.Client.Files;

/// <summary>An object in a hand-written file: JSON, with optional comments and trailing commas.</summary>
/// <param name="Name">Name of the file, for messages.</param>
/// <param name="Bytes">What it holds.</param>
internal sealed record JsonFile(string Name, byte[] Bytes)
{
    /// <exception cref="UsageException">The file cannot be read, or is not JSON.</exception>
    public static JsonFile Read(string path) =>
        TryRead(path, out var mistake) ?? throw new UsageException(mistake.In(path));

    /// <summary>Null if it is not JSON, along with the error's location.</summary>
    /// <exception cref="UsageException">The file cannot be read.</exception>
    public static JsonFile? TryRead(string path, out Remark mistake)
    {
        mistake = default;
        try
        {
            var text = new JsonFile(path, Encoding.UTF8.GetBytes(WrittenText.Read(File.ReadAllBytes(path))));
            text.ToJson();
            return text;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"{path} cannot be read: {error.Message}");
        }
        catch (NotUnicodeException error)
        {
            mistake = new(error.Line, error.Message);
        }
        catch (Exception error) when ((error.InnerException ?? error) is InvalidOperationException)
        {
            mistake = new(1, "invalid JSON: a \\u escape is an unpaired surrogate.");
        }
        catch (JsonException error)
        {
            var what = error.Message.Contains("isFinalBlock", StringComparison.Ordinal)
                ? "it is empty." : error.Message.Split(" LineNumber:")[0];
            mistake = new((int)(error.LineNumber ?? 0) + 1, $"invalid JSON: {what}");
        }

        return null;
    }

    /// <summary>The same as plain JSON.</summary>
    public string ToJson()
    {
        using var document = JsonDocument.Parse(
            Bytes, new JsonDocumentOptions { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        return document.RootElement.GetRawText() is var raw && document.RootElement.ValueKind == JsonValueKind.Object
            ? JsonSerializer.Serialize(document.RootElement, AdminJson.Default.JsonElement)
            : throw new JsonException($"an object is expected, between {{ and }}, not {raw[..Math.Min(raw.Length, 20)]}");
    }

    /// <summary>A gateway's rejection, with the offending line.</summary>
    public AdminException Locate(AdminException refused) => refused.Field is not { } field ? refused
        : new AdminException(refused.Slug, refused.Outcome, At(field, refused.Message).In(Name), refused);

    /// <summary>A gateway's remark on a field, with its line.</summary>
    public Remark At(string field, string text) =>
        new(JsonLines.LineOf(Bytes, field), field is "" or "body" or "policy" or "drill" ? text : $"{field}: {text}");
}

/// <summary>A remark on a line of a file.</summary>
/// <param name="Line">The line, from 1.</param>
/// <param name="Text">The remark.</param>
internal readonly record struct Remark(int Line, string Text)
{
    /// <summary>In compiler format, so editors can jump to the line.</summary>
    public string In(string file) => $"{file}:{Line}: {Text}";
}
