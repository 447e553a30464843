using ActiveActive.Crdts;
using ActiveActive.Replication;
using Note = ActiveActive.Crdts.LastWriterWinsRegister<string, ActiveActive.Crdts.TextCodec>;
using Words = ActiveActive.Crdts.AddWinsSet<string, ActiveActive.Crdts.TextCodec>;

namespace ActiveActive.Tests.Replication;

[Alias("test.IWords")]
public interface IWordsGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task<bool> Add(string word, OperationId operation, Ack ack);

    [Alias("Remove")]
    Task Remove(string word);

    [Alias("Read")]
    Task<string[]> Read();

    [Alias("Merges")]
    Task<int> Merges();
}

[GrainType("test.words")]
internal sealed class WordsGrain : Grain, IWordsGrain
{
    private readonly IReplicatedState<Words> _words;
    private int _merges;

    public WordsGrain([ReplicatedState("words")] IReplicatedState<Words> words)
    {
        _words = words;
        words.Merged += _ => _merges++;
    }

    public Task<bool> Add(string word, OperationId operation, Ack ack) =>
        _words.ApplyAsync((words, m) => words.Add(m, word), new ReplicatedWrite(operation, (ulong)word.Length, ack));

    public Task Remove(string word) => _words.ApplyAsync((words, m) => words.Remove(m, word));

    public Task<string[]> Read() => Task.FromResult(_words.Value.Items.ToArray());

    public Task<int> Merges() => Task.FromResult(_merges);
}

[Alias("test.ITally")]
public interface ITallyGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task Add(long by);

    [Alias("Read")]
    Task<long> Read();
}

[GrainType("test.tally")]
internal sealed class TallyGrain([ReplicatedState("tally")] IReplicatedState<TwoWayCounter> tally) : Grain, ITallyGrain
{
    public Task Add(long by) => tally.ApplyAsync((counter, m) => counter.Add(m, by));

    public Task<long> Read() => Task.FromResult((long)tally.Value.Count);
}

[Alias("test.INote")]
public interface INoteGrain : IGrainWithStringKey
{
    [Alias("Write")]
    Task Write(string text);

    [Alias("Read")]
    Task<string?> Read();
}

[GrainType("test.note")]
internal sealed class NoteGrain([ReplicatedState("note")] IReplicatedState<Note> note) : Grain, INoteGrain
{
    public Task Write(string text) => note.ApplyAsync((value, m) => value.Assign(m, m.Stamp, text));

    public Task<string?> Read() => Task.FromResult(note.Value.TryGet(out var latest) ? latest.Value : null);
}
