using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace ActiveActive.Store;

/// <summary>
/// Finds out which member of a value could not be written. It serializes each one again, so it runs only after a failure.
/// </summary>
internal static class FaultyMember
{
    /// <returns>The member's path as in code, and what is wrong with it.</returns>
    public static (string Path, string Reason) Find(object? value, Type declared, JsonSerializerOptions json, Exception error)
    {
        var path = "";
        for (var depth = 0; depth <= StateCodec.MaxDepth && value is not null; depth++)
        {
            if (PartsOf(value, declared, json).Select(part => (Part: part, Error: Try(part, json)))
                .FirstOrDefault(tried => tried.Error is not null) is not { Error: { } cause } found) break;
            (path, value, declared, error) = (path + found.Part.Name, found.Part.Value, found.Part.Type, cause);
        }

        return (path, Reason(value, error));
    }

    private static IEnumerable<Part> PartsOf(object value, Type declared, JsonSerializerOptions json)
    {
        var info = TryInfo(declared, json)?.PolymorphismOptions is null ? TryInfo(declared, json) : TryInfo(value.GetType(), json);
        if (info is { Kind: JsonTypeInfoKind.Object })
        {
            foreach (var member in info.Properties)
                if (member is { Get: { } get, IsExtensionData: false, CustomConverter: null })
                    yield return new Part(
                        $".{StateTypeCheck.NameOf(member)}", member.PropertyType, () => get(value),
                        v => member.ShouldSerialize?.Invoke(value, v));
        }
        else if (info is { Kind: JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary, ElementType: { } element })
        {
            var at = 0;
            foreach (var item in (IEnumerable)value)
            {
                // A dictionary yields pairs.
                var isPair = info.Kind == JsonTypeInfoKind.Dictionary;
                var part = isPair ? item.GetType().GetProperty("Value")?.GetValue(item) : item;
                yield return new Part(
                    $"[{(isPair ? item.GetType().GetProperty("Key")?.GetValue(item) : at++)}]", element, () => part, null);
            }
        }
    }

    private static JsonTypeInfo? TryInfo(Type type, JsonSerializerOptions json)
    {
        try
        {
            return json.GetTypeInfo(type);
        }
        catch (Exception error) when (error is NotSupportedException or InvalidOperationException)
        {
            return null;
        }
    }

    private static Exception? Try(Part part, JsonSerializerOptions json)
    {
        try
        {
            part.Value = part.Get();
            part.Look?.Invoke(part.Value);
            JsonSerializer.Serialize(Stream.Null, part.Value, part.Type, json);
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return error;
        }
    }

    private static string Reason(object? value, Exception error) => value switch
    {
        double or float or Half => "it is not a finite number. Keep null or a finite number instead.",
        _ when error is JsonException && error.Message.Contains("cycle", StringComparison.Ordinal) =>
            $"it refers to itself, or is nested deeper than {StateCodec.MaxDepth}. Keep a key instead of the reference back, "
            + $"or put [JsonIgnore] on it.",
        _ => error.Message,
    };

    private sealed class Part(string name, Type type, Func<object?> get, Action<object?>? look)
    {
        public string Name => name;

        public Type Type => type;

        public Func<object?> Get => get;

        public Action<object?>? Look => look;

        public object? Value { get; set; }
    }
}
