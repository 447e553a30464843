using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;

namespace ActiveActive.Gateway.Requests;

/// <summary>
/// Strictly reads a request body as one flat JSON object: anything but exactly what the endpoint accepts is rejected, naming the field,
/// before any work is done.
/// </summary>
/// <remarks><see cref="JsonSerializerOptions.Strict"/> also refuses duplicate and unknown members, but only with a message for programmers.
/// Callers are promised the field, its legal range, and the name they probably meant.</remarks>
public static class JsonBody
{
    /// <summary>Largest body in bytes, unless an endpoint overrides it.</summary>
    public const int MaxBytes = 64 * 1024;

    /// <summary>Field named when the body as a whole is at fault.</summary>
    internal const string Field = "body";

    private const int MaxDepth = 8;
    private static readonly JsonDocumentOptions Options = new() { MaxDepth = MaxDepth };

    private static ReadOnlySpan<byte> ByteOrderMark => [0xef, 0xbb, 0xbf];

    /// <summary>Reads the body.</summary>
    /// <typeparam name="T">What the endpoint takes.</typeparam>
    /// <param name="request">The request.</param>
    /// <param name="read">Takes the members it knows, checking each; a member it did not take is refused.</param>
    /// <param name="maxBytes">Largest body taken.</param>
    /// <exception cref="InvalidRequestException">The body is invalid.</exception>
    public static async Task<T> ReadAsync<T>(HttpRequest request, Func<JsonFields, T> read, int maxBytes = MaxBytes)
    {
        RequireJson(request);
        using var document = Parse(await ReadBytesAsync(request, maxBytes));
        if (document.RootElement.ValueKind != JsonValueKind.Object)
            throw new InvalidRequestException(
                Field, $"the body is a JSON {Describe(document.RootElement.ValueKind)}; an object is expected.");
        var fields = new JsonFields(document.RootElement);
        var value = read(fields);
        fields.RequireNothingElse();
        return value;
    }

    /// <summary>Name of a kind of JSON value.</summary>
    internal static string Describe(JsonValueKind kind) => kind switch
    {
        JsonValueKind.True or JsonValueKind.False => "boolean",
        _ => kind.ToString().ToLowerInvariant(),
    };

    private static void RequireJson(HttpRequest request)
    {
        var isJson = MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            && string.Equals(type.MediaType, "application/json", StringComparison.OrdinalIgnoreCase)
            && (type.CharSet is null || string.Equals(type.CharSet.Trim('"'), "utf-8", StringComparison.OrdinalIgnoreCase));
        if (!isJson) throw new InvalidRequestException("Content-Type", "the body must be sent as application/json in UTF-8.");
    }

    private static async Task<byte[]> ReadBytesAsync(HttpRequest request, int maxBytes)
    {
        var reader = request.BodyReader;
        while (true)
        {
            var result = await reader.ReadAsync(request.HttpContext.RequestAborted);
            if (result.Buffer.Length > maxBytes) throw new InvalidRequestException(Field, $"the body is larger than {maxBytes} bytes.");
            if (result.IsCompleted)
            {
                var bytes = result.Buffer.ToArray();
                reader.AdvanceTo(result.Buffer.End);
                return bytes;
            }

            reader.AdvanceTo(result.Buffer.Start, result.Buffer.End);
        }
    }

    private static JsonDocument Parse(byte[] bytes)
    {
        try
        {
            StrictUtf8.Encoding.GetCharCount(bytes);
            // RFC 8259 lets a reader ignore a byte order mark.
            return JsonDocument.Parse(bytes.AsMemory(bytes.AsSpan().StartsWith(ByteOrderMark) ? ByteOrderMark.Length : 0), Options);
        }
        catch (DecoderFallbackException)
        {
            throw new InvalidRequestException(Field, "the body is not UTF-8.");
        }
        catch (JsonException error)
        {
            throw new InvalidRequestException(Field,
                $"the body is not JSON: line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1} is invalid.");
        }
    }
}

/// <summary>The members of one flat JSON object, each taken at most once. Names are compared ordinally.</summary>
[SuppressMessage("Naming", "CA1720", Justification = "The methods are named after the types of JSON.")]
public sealed class JsonFields
{
    private readonly Dictionary<string, JsonElement> _members = new(StringComparer.Ordinal);

    /// <summary>Members looked for but absent: a leftover member may be a misspelling of one.</summary>
    private List<string>? _absent;

    /// <exception cref="InvalidRequestException">Two members have the same name, or a name is not valid text.</exception>
    internal JsonFields(JsonElement value)
    {
        foreach (var member in value.EnumerateObject())
        {
            var name = Text(JsonBody.Field, () => member.Name);
            if (!_members.TryAdd(name, member.Value)) throw new InvalidRequestException(Shown(name), "the member appears twice.");
        }
    }

    /// <summary>Whether a member is there and not taken yet.</summary>
    public bool Has(string name) => _members.ContainsKey(name) || Absent(name);

    /// <summary>A hint if an untaken member looks like a misspelling of one of these; empty if none is close.</summary>
    internal string Misspelt(params string[] wanted) => _members.Keys.Where(name => Shown(name) == name && name.Length > 2)
        .Select(name => NearestName.Find(name, wanted) is { } meant ? $" Did you mean {meant} instead of '{name}'?" : null)
        .FirstOrDefault(question => question is not null) ?? "";

    /// <summary>Takes a string.</summary>
    /// <exception cref="InvalidRequestException">It is missing, not a string, or not well-formed Unicode.</exception>
    public string String(string name)
    {
        var value = Take(name, JsonValueKind.String, "a string");
        return Text(name, () => value.GetString()!);
    }

    /// <summary>Takes a key.</summary>
    /// <exception cref="InvalidRequestException">It is missing or not a legal key.</exception>
    /// <remarks>A key is 1 to 200 bytes of UTF-8, not all of them spaces, without control characters.</remarks>
    public string Key(string name) => KeyRules.Check(name, String(name));

    /// <summary>Takes an integer.</summary>
    /// <exception cref="InvalidRequestException">It is missing, has a fraction or an exponent, or is out of range.</exception>
    public long Integer(string name, long least, long most)
    {
        var value = Take(name, JsonValueKind.Number, "an integer");
        if (!value.TryGetInt64(out var number) || number < least || number > most)
            throw new InvalidRequestException(
                name, $"{name} must be an integer from {least} to {most}, written without fraction or exponent.");
        return number;
    }

    /// <summary>Takes an integer or an explicit null.</summary>
    /// <exception cref="InvalidRequestException">It is missing, something else, or out of range.</exception>
    internal long? IntegerOrNull(string name, long least, long most)
    {
        if (!_members.TryGetValue(name, out var member) || member.ValueKind != JsonValueKind.Null) return Integer(name, least, most);
        _members.Remove(name);
        return null;
    }

    /// <summary>Takes a finite number; null when it is missing or null.</summary>
    /// <exception cref="InvalidRequestException">It is something else, or out of range.</exception>
    internal double? OptionalNumber(string name, double least, double most)
    {
        if (!Has(name)) return null;
        if (_members[name].ValueKind == JsonValueKind.Null)
        {
            _members.Remove(name);
            return null;
        }

        var value = Take(name, JsonValueKind.Number, "a number");
        return value.TryGetDouble(out var number) && number >= least && number <= most
            ? number
            : throw new InvalidRequestException(name, $"{name} must be a number from {least} to {most}.");
    }

    /// <summary>Takes a member of any kind; null when it is missing.</summary>
    /// <exception cref="InvalidRequestException">A string or name within it is not well-formed Unicode.</exception>
    internal JsonElement? Any(string name) => Has(name) && _members.Remove(name, out var value) ? WellFormed(name, value) : null;

    /// <summary>Returns the value if every string and name in it can be read.</summary>
    /// <exception cref="InvalidRequestException">One is not well-formed Unicode.</exception>
    internal static JsonElement WellFormed(string field, JsonElement value)
    {
        switch (value.ValueKind)
        {
            case JsonValueKind.String:
                Text(field, () => value.GetString()!);
                break;
            case JsonValueKind.Array:
                foreach (var item in value.EnumerateArray()) WellFormed(field, item);
                break;
            case JsonValueKind.Object:
                foreach (var member in value.EnumerateObject())
                {
                    Text(field, () => member.Name);
                    WellFormed(field, member.Value);
                }

                break;
        }

        return value;
    }

    /// <exception cref="InvalidRequestException">A member was not taken.</exception>
    internal void RequireNothingElse()
    {
        foreach (var name in _members.Keys)
            throw new InvalidRequestException(Shown(name), $"unknown member.{NearestName.Ask(name, _absent ?? [])}");
    }

    private bool Absent(string name)
    {
        if (_members.Count > 0) (_absent ??= []).Add(name);
        return false;
    }

    private JsonElement Take(string name, JsonValueKind kind, string expected)
    {
        if (!_members.Remove(name, out var value)) throw new InvalidRequestException(name, $"{name} is missing.{Misspelt(name)}");
        if (value.ValueKind != kind)
            throw new InvalidRequestException(name, $"{name} is a JSON {JsonBody.Describe(value.ValueKind)}; {expected} is expected.");
        return value;
    }

    /// <summary>A JSON string can escape half a surrogate pair, which is not valid text.</summary>
    private static string Text(string field, Func<string> read)
    {
        try
        {
            var text = read();
            StrictUtf8.Encoding.GetByteCount(text);
            return text;
        }
        catch (Exception error) when (error is InvalidOperationException or System.Text.EncoderFallbackException)
        {
            throw new InvalidRequestException(field, $"{field} is not well-formed Unicode.");
        }
    }

    /// <summary>A caller-supplied name is echoed only in bounded form.</summary>
    internal static string Shown(string name) => name.Length is > 0 and <= 64 && !name.Any(char.IsControl) ? name : JsonBody.Field;
}

/// <summary>What a key (SKU, cart, order, reservation) may be: 1 to <see cref="KeyText.MaxBytes"/> bytes of UTF-8, not all of them
/// spaces, without control characters.</summary>
internal static class KeyRules
{
    /// <summary>Returns the key when it is legal.</summary>
    /// <exception cref="InvalidRequestException">It is not.</exception>
    public static string Check(string field, string key)
    {
        if (string.IsNullOrWhiteSpace(key)) throw new InvalidRequestException(field, $"{field} is empty.");
        KeyText.Check(field, key);
        return key;
    }
}
