using System.Net;
using System.Net.Sockets;
using ActiveActive.WorldTests.Harness;

namespace ActiveActive.WorldTests.Versions;

/// <summary>Callers of a few notes, which are strong state. Each write has an id, and is repeated at one silo after the other.</summary>
internal sealed class Writers(WorldAccess access)
{
    /// <summary>Enough for both sites to own some.</summary>
    private const int Notes = 8;

    private readonly List<(string Id, int Letters)> _written = [];

    /// <summary>Writes every note. Each must show all earlier writes, once.</summary>
    public Task WriteAsync(string id, int letters)
    {
        _written.Add((id, letters));
        return RepeatAsync(_written.Count - 1);
    }

    /// <summary>Repeats every write so far, and requires its first result.</summary>
    public async Task RepeatAllAsync()
    {
        for (var write = 0; write < _written.Count; write++) await RepeatAsync(write);
    }

    private Task RepeatAsync(int write) => Task.WhenAll(Enumerable.Range(0, Notes).Select(async note =>
    {
        var (id, letters) = _written[write];
        var (_, text) = await Until.AnswerAsync(
            $"note {note} to take '{id}'", () => SendAsync(note, id, letters), answer => answer.Status == HttpStatusCode.OK);
        Assert.Equal($"{write + 1} {(write == 0 ? 0 : _written[write - 1].Letters)}", text);
    }));

    /// <returns>No status if no silo serves the note now.</returns>
    private async Task<(HttpStatusCode Status, string Text)> SendAsync(int note, string id, int letters)
    {
        var said = new List<string>();
        foreach (var silo in access.World.Silos)
        {
            try
            {
                using var answer = await access.SendAsync(
                    HttpMethod.Post, $"{silo.OperationsUrl!.TrimEnd('/')}/notes/note-{note}/{id}?letters={letters}");
                var text = await answer.Content.ReadAsStringAsync();
                if (answer.StatusCode == HttpStatusCode.OK) return (answer.StatusCode, text);
                said.Add($"{silo.Name}: {answer.StatusCode} {text}");
            }
            catch (Exception error) when (error is HttpRequestException or SocketException or TaskCanceledException)
            {
                said.Add($"{silo.Name}: {error.Message}");
            }
        }

        return (0, string.Join("; ", said));
    }
}
