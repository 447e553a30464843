using ActiveActive;

namespace Ballots;

[Alias("sample.INotes")]
public interface INotes : IGrainWithStringKey
{
    /// <summary>Replaces the text.</summary>
    /// <returns>How many there have been, the length of the one before, and the process that ran this call.</returns>
    [Alias("Write")]
    Task<string> Write(int letters, OperationId id);
}

// Strong state of any size.
public sealed class Notes([StrongState("notes")] IStrongState<Note> note) : Grain, INotes
{
    public async Task<string> Write(int letters, OperationId id)
    {
        var result = await note.ChangeAsync(
            now => (new Note { Count = now.Count + 1, Text = new('x', letters) }, $"{now.Count + 1} {now.Text.Length}"),
            Operation.Of(id, "write", letters));
        return result;
    }
}

public sealed record Note
{
    public int Count { get; init; }

    public string Text { get; init; } = "";
}
