using Orleans.Streams;

namespace ActiveActive.Silo.Streams;

/// <summary>A batch without the events that a subscriber has had. The others keep their tokens.</summary>
[GenerateSerializer, Alias("aa.RestOfBatch")]
internal sealed record RestOfBatch([property: Id(0)] IBatchContainer Whole, [property: Id(1)] int Skipped) : IBatchContainer
{
    public StreamId StreamId => Whole.StreamId;

    public StreamSequenceToken SequenceToken => Whole.SequenceToken;

    public IEnumerable<Tuple<T, StreamSequenceToken>> GetEvents<T>() => Whole.GetEvents<T>().Skip(Skipped);

    public bool ImportRequestContext() => Whole.ImportRequestContext();
}
