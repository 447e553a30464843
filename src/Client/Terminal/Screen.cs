using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Spectre.Console;

namespace ActiveActive.Client.Terminal;

/// <summary>A command's output: human-readable, or with <c>--json</c> one JSON document per command.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Its writers only wrap those of its caller.")]
internal sealed class Screen
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.KebabCaseLower) },
    };

    private readonly VisibleWriter _out;
    private readonly VisibleWriter _error;

    public Screen(TextWriter output, TextWriter error, bool json, string? columns = null)
    {
        (_out, _error, IsJson) = (new VisibleWriter(output), new VisibleWriter(error), json);
        Console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Out = new AnsiConsoleOutput(_out), Ansi = AnsiSupport.No, ColorSystem = ColorSystemSupport.NoColors,
        });
        IsLive = !json && ReferenceEquals(output, System.Console.Out) && !System.Console.IsOutputRedirected;

        // Truncating a table to a pipe's width would lose data the reader asked for.
        if (!IsLive)
            Console.Profile.Width = int.TryParse(columns, CultureInfo.InvariantCulture, out var width) && width >= 20 ? width : 200;
    }

    /// <summary>Whether the user asked for JSON.</summary>
    public bool IsJson { get; }

    /// <summary>Whether output is interactive, so lines may be redrawn.</summary>
    public bool IsLive { get; }

    /// <summary>The terminal, for people.</summary>
    public IAnsiConsole Console { get; }

    /// <summary>Shows a table that is redrawn in place; only if <see cref="IsLive"/>. A table makes its own cells visible.</summary>
    public static LiveDisplay Redrawn() => AnsiConsole.Console.Live(new Text(""));

    /// <summary>Writes the document a command answers with.</summary>
    public void Document(object value) => _out.WriteLine(JsonSerializer.Serialize(value, Json));

    /// <summary>Writes a document, or its human-readable form.</summary>
    public void Show(object value, Action<IAnsiConsole> people)
    {
        if (IsJson) Document(value);
        else people(Console);
    }

    /// <summary>Writes one line about progress; nothing with <c>--json</c>.</summary>
    public void Line(string text)
    {
        if (!IsJson) Console.WriteLine(text);
    }

    /// <summary>Writes the reason of a failure: one line, or one document.</summary>
    public void Fail(string message, string slug, CallOutcome outcome)
    {
        if (IsJson) _error.WriteLine(JsonSerializer.Serialize(new { error = slug, outcome, message }, Json));
        else _error.WriteLine($"{slug}: {message}{(outcome == CallOutcome.Unknown ? " (it may have been applied)" : "")}");
    }
}
