using System.Collections;
using System.Globalization;
using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace ActiveActive.LocalWorld.Deploying;

/// <summary>Writes dictionaries, lists and scalars as YAML. Pure.</summary>
/// <remarks>It drives YamlDotNet's emitter, since the serializer can attach neither a comment nor a tag to one entry.</remarks>
internal static partial class Yaml
{
    /// <summary>Scalars with up to this many characters in all share a line.</summary>
    private const int LongestFlow = 90;

    /// <param name="header">The comment at the top; null for none.</param>
    /// <param name="document">The content.</param>
    public static string Write(string? header, IDictionary document)
    {
        using var text = new StringWriter(CultureInfo.InvariantCulture);
        var emitter = new Emitter(text, EmitterSettings.Default.WithBestWidth(int.MaxValue).WithNewLine("\n").WithIndentedSequences());
        emitter.Emit(new StreamStart());
        emitter.Emit(new DocumentStart());
        if (header is not null) emitter.Emit(new Comment(header, isInline: false));
        Emit(emitter, document, TagName.Empty);
        emitter.Emit(new DocumentEnd(isImplicit: true));
        emitter.Emit(new StreamEnd());
        return text.ToString();
    }

    private static void Emit(Emitter emitter, object? node, TagName tag = default)
    {
        switch (node)
        {
            case Commented commented:
                Emit(emitter, commented.Value);
                break;
            case Tagged tagged:
                Emit(emitter, tagged.Value, tagged.Tag);
                break;
            case IDictionary map:
                EmitMap(emitter, map, tag);
                break;
            case ICollection list:
                emitter.Emit(new SequenceStart(default, tag, tag.IsEmpty, FitsOneLine(list) ? SequenceStyle.Flow : SequenceStyle.Block));
                foreach (var item in list) Emit(emitter, item);
                emitter.Emit(new SequenceEnd());
                break;
            default:
                emitter.Emit(ScalarOf(node));
                break;
        }
    }

    private static void EmitMap(Emitter emitter, IDictionary map, TagName tag)
    {
        var style = FitsOneLine(map.Keys, map.Values) ? MappingStyle.Flow : MappingStyle.Block;
        emitter.Emit(new MappingStart(default, tag, tag.IsEmpty, style));
        foreach (DictionaryEntry entry in map)
        {
            if (entry.Value is Commented commented) emitter.Emit(new Comment(commented.Comment, isInline: false));
            Emit(emitter, entry.Key);
            Emit(emitter, entry.Value);
        }

        emitter.Emit(new MappingEnd());
    }

    private static Scalar ScalarOf(object? value) => value switch
    {
        null => new("null"),
        bool flag => new(flag ? "true" : "false"),
        string text => new(default, default, text, PlainText().IsMatch(text) ? ScalarStyle.Plain : ScalarStyle.DoubleQuoted, true, true),
        IFormattable number => new(number.ToString(null, CultureInfo.InvariantCulture)),
        _ => throw new ArgumentException($"{value.GetType()} is no dictionary, list or scalar.", nameof(value)),
    };

    private static bool FitsOneLine(params ICollection[] parts)
    {
        var items = parts.SelectMany(part => part.Cast<object?>()).ToArray();
        return items.All(item => item is string or ValueType) && items.Sum(item => ScalarOf(item).Value.Length) <= LongestFlow;
    }

    /// <summary>What every reader takes for a string without quotes. In YAML 1.1, <c>no</c> and <c>1:30</c> are no strings.</summary>
    [GeneratedRegex(@"^(?!(?i:y|n|yes|no|on|off|true|false|null)\z)[A-Za-z/][A-Za-z0-9_./@:-]*(?<!:)\z")]
    private static partial Regex PlainText();
}

/// <summary>A dictionary that is written in the order in which it was filled.</summary>
internal sealed class YamlMap : OrderedDictionary<string, object?>;

/// <summary>A dictionary's value, with a comment above its key.</summary>
internal sealed record Commented(string Comment, object? Value);

/// <summary>A dictionary or list with a tag, such as <c>!reset</c>.</summary>
internal sealed record Tagged(string Tag, object Value);
