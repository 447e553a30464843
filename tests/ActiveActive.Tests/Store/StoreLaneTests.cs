using ActiveActive.Store;

namespace ActiveActive.Tests.Store;

/// <summary>Group commit: requests that queue during one script form the next, within limits, and each gets its own reply.</summary>
public sealed class StoreLaneTests
{
    private static readonly TimeSpan LastResort = TimeSpan.FromSeconds(60);
    private readonly Queue<TaskCompletionSource> _inFlight = new();
    private readonly System.Threading.Channels.Channel<int> _sent = System.Threading.Channels.Channel.CreateUnbounded<int>();
    private readonly List<IReadOnlyList<Request>> _batches = [];

    [Fact]
    public async Task Run_WhileOneIsInFlight_TheRestIsTheNextBatchSortedByPartition()
    {
        var lane = Lane(new StoreLaneBounds(64, 1000, 64, 10));
        var first = lane.RunAsync(new Request(0, "a"));
        await SentAsync();
        var rest = new[] { lane.RunAsync(new Request(9, "b")), lane.RunAsync(new Request(3, "c")), lane.RunAsync(new Request(9, "d")) };

        Answer();
        await SentAsync();
        Answer();

        Assert.Equal("a", await first.WaitAsync(LastResort, TestContext.Current.CancellationToken));
        Assert.Equal(["b", "c", "d"], await Task.WhenAll(rest).WaitAsync(LastResort, TestContext.Current.CancellationToken));
        Assert.Equal(2, _batches.Count);
        Assert.Equal([3, 9, 9], _batches[1].Select(r => r.Partition));
    }

    [Fact]
    public async Task Run_BoundsNameAndIncarnation_EndABatch()
    {
        var lane = Lane(new StoreLaneBounds(3, 1000, 64, 10));
        var all = new List<Task<string>> { lane.RunAsync(new Request(0, "first")) };
        await SentAsync();
        Request[] queued =
        [
            new(1, "a"), new(1, "b"), new(1, "c"), // as many as may be
            new(1, "d") { Bytes = 900 }, new(1, "e") { Bytes = 200 }, // too many bytes
            new(1, "e"), // a second write of one grain
            new(1, "f") { Incarnation = "later" },
        ];
        all.AddRange(queued.Select(lane.RunAsync));

        for (var batch = 0; batch < 5; batch++)
        {
            Answer();
            await SentAsync();
        }

        Answer();
        await Task.WhenAll(all).WaitAsync(LastResort, TestContext.Current.CancellationToken);
        Assert.Equal(["first", "a b c", "d", "e", "e", "f"], _batches.Select(b => string.Join(' ', b.Select(r => r.Name).Order())));
    }

    [Fact]
    public async Task Run_TooManyWaitForOnePartition_IsShedAndOthersAreNot()
    {
        var lane = Lane(new StoreLaneBounds(64, 1000, 2, 10));
        _ = lane.RunAsync(new Request(0, "first"));
        await SentAsync();
        _ = lane.RunAsync(new Request(1, "a"));
        _ = lane.RunAsync(new Request(1, "b"));

        await Assert.ThrowsAsync<OverloadedException>(() => lane.RunAsync(new Request(1, "c")));
        Assert.False(lane.RunAsync(new Request(2, "d")).IsCompleted);
    }

    [Fact]
    public async Task Run_ScriptFails_EachOfTheBatchIsToldAndTheLaneGoesOn()
    {
        var lane = Lane(new StoreLaneBounds(64, 1000, 64, 10));
        var first = lane.RunAsync(new Request(0, "a"));
        await SentAsync();
        var second = lane.RunAsync(new Request(1, "b"));

        _inFlight.Dequeue().SetException(new TimeoutException("away"));

        await Assert.ThrowsAsync<TimeoutException>(() => first.WaitAsync(LastResort, TestContext.Current.CancellationToken));
        await SentAsync();
        Answer();
        Assert.Equal("b", await second.WaitAsync(LastResort, TestContext.Current.CancellationToken));
    }

    private StoreLane<Request, string> Lane(StoreLaneBounds bounds) => new(
        async batch =>
        {
            var sending = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _batches.Add(batch);
            _inFlight.Enqueue(sending);
            _sent.Writer.TryWrite(batch.Count);
            await sending.Task;
            return [.. batch.Select(r => r.Name!)];
        },
        bounds, atOnce: 1);

    private async Task SentAsync() =>
        await _sent.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask()
        .WaitAsync(LastResort, TestContext.Current.CancellationToken);

    private void Answer() => _inFlight.Dequeue().SetResult();

    private readonly record struct Request(int Partition, string? Name) : IStoreRequest
    {
        public string Incarnation { get; init; } = "now";
        public int Grains => 1;
        public int Bytes { get; init; } = 1;
    }
}
