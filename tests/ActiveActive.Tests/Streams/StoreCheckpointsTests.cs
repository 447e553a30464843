using System.Text;
using ActiveActive.Silo;
using ActiveActive.Store;

namespace ActiveActive.Tests.Streams;

public sealed class StoreCheckpointsTests
{
    [Fact]
    public async Task Checkpoint_WhoseEarlierWriteIsSlow_EndsAtTheLatestOffset()
    {
        var notes = new SlowNotes();
        var checkpoint = await new StoreCheckpoints(notes, "key", () => Task.FromResult(DateTimeOffset.UnixEpoch)).Create("0");

        checkpoint.Update("1", default, default);
        checkpoint.Update("2", default, default);
        notes.First.SetResult();
        await checkpoint.FlushAsync(default);

        Assert.Equal(["1", "2"], notes.Written);
    }

    private sealed class SlowNotes : ISiteNotes
    {
        public TaskCompletionSource First { get; } = new();

        public List<string> Written { get; } = [];

        public string Address => "";

        public async Task WriteNoteAsync(string key, string part, ReadOnlyMemory<byte> value)
        {
            if (value.Span is [(byte)'1']) await First.Task;
            Written.Add(Encoding.UTF8.GetString(value.Span));
        }

        public Task PingAsync() => throw new NotSupportedException();

        public Task<byte[]?> ReadNoteAsync(string key, string part) => throw new NotSupportedException();

        public Task DeleteNoteAsync(string key) => throw new NotSupportedException();
    }
}
