using ActiveActive;

namespace Ballots;

[Alias("sample.INotes")]
public interface INotes : IGrainWithStringKey
{
    /// <summary>Replaces the text.</summary>
    /// <returns>How many there have been, and the length of the one before.</returns>
    [Alias("Write")]
    Task<string> Write(int letters, OperationId id);
}

// Strong state of any size.
public sealed class Notes([StrongState("notes")] IStrongState<Note> note) : Grain, INotes
{
    public Task<string> Write(int letters, OperationId id) => note.ChangeAsync(
        now => (new Note { Count = now.Count + 1, Text = new('x', letters) }, $"{now.Count + 1} {now.Text.Length}"),
        Operation.Of(id, "write", letters));
}

public sealed record Note
{
    public int Count { get; init; }

    public string Text { get; init; } = "";
}
