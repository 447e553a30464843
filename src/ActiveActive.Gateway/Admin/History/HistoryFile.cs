using System.Text.Json;

namespace ActiveActive.Gateway.Admin.History;

/// <summary>
/// Persists samples across restarts, because the charts of a gateway that died with its site matter most. At most two files of one day
/// each. Not for concurrent use.
/// </summary>
/// <remarks>Nothing depends on them: they are not flushed, may be deleted, and unreadable lines are skipped.</remarks>
internal sealed class HistoryFile(string path)
{
    /// <summary>Samples of a day.</summary>
    public static readonly int MostLines = (int)(Sample.Kept / Sample.Period);

    private readonly string _older = $"{path}.1";
    private int _lines;

    /// <summary>All that both files have, oldest first.</summary>
    /// <exception cref="IOException">One is there and cannot be read.</exception>
    public List<Sample> Read()
    {
        var (older, newer) = (LinesOf(_older), LinesOf(path));
        _lines = newer.Length;
        return [.. older.Concat(newer).Select(Parse).OfType<Sample>()];
    }

    /// <exception cref="IOException">It is not written.</exception>
    public void Append(Sample sample)
    {
        if (_lines >= MostLines)
        {
            if (File.Exists(path)) File.Move(path, _older, overwrite: true);
            _lines = 0;
        }

        // Newline first, so that a line truncated by a crash does not corrupt the next one.
        File.AppendAllText(path, $"\n{JsonSerializer.Serialize(sample, HistoryJson.Default.Sample)}");
        _lines++;
    }

    private static string[] LinesOf(string file) => File.Exists(file) ? [.. File.ReadLines(file).Where(line => line.Length > 0)] : [];

    private static Sample? Parse(string line)
    {
        try
        {
            var sample = JsonSerializer.Deserialize(line, HistoryJson.Default.Sample);
            return sample is null || sample.Sites.Contains(null) || sample.Marks.Contains(null) ? null : sample;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
