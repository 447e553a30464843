using ActiveActive.EventHubs;
using ActiveActive.EventHubs.Events;
using ActiveActive.EventHubs.Transport;

namespace ActiveActive.Conformance;

/// <summary>What every <see cref="IHubTransport"/> must do (G3). Each test needs an empty hub of <see cref="Partitions"/>.</summary>
public abstract class HubConformance
{
    /// <summary>The hub's partition count.</summary>
    protected const int Partitions = 2;

    private const int BatchBytes = 16 << 10;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Hub_ThatIsNew_HasItsPartitionsAndNoEvents()
    {
        using var reader = Open().CreateReader();

        Assert.Equal(Partitions, await Open().AskPartitionCountAsync(isPatient: true, Cancellation));
        var bounds = await reader.LogBoundsAsync(1, Cancellation);
        Assert.Equal(bounds.Start, bounds.End);
    }

    [Fact]
    public async Task Events_OfEachPartition_ArriveUnchangedAndInOrder()
    {
        var (first, second) = (Messages(50, seed: 1), Messages(30, seed: 2));

        await Task.WhenAll(SendAsync(0, first), SendAsync(1, second));

        AssertSame(first, await ReadAsync(0, first.Length));
        AssertSame(second, await ReadAsync(1, second.Length));
    }

    [Fact]
    public async Task Reading_BehindACheckpoint_GoesOnThereAndFollowsNewEvents()
    {
        var sent = Messages(30, seed: 1);
        await SendAsync(0, sent[..20]);
        var read = await ReadAsync(0, 20);
        using var reader = Open().CreateReader();
        Assert.Equal(new(read[0].Event.Offset, read[^1].Event.Offset + 1), await reader.LogBoundsAsync(0, Cancellation));

        AssertSame(sent[7..], await ReadAsync(0, 23, read[6].Event.Offset + 1, _ => SendAsync(0, sent[20..])));
    }

    [Fact]
    public async Task Reading_WhoseBufferRunsFull_SkipsNothing()
    {
        var sent = Messages(200, seed: 1);
        await SendAsync(0, sent);

        AssertSame(sent, await ReadAsync(0, sent.Length, meanwhile: isFull => UntilAsync(isFull, "the buffer to be full")));
    }

    [Fact]
    public async Task Reading_OfAnIdlePartition_SaysThatItWorksAndWakesItsReceiver()
    {
        using var reader = Open().CreateReader();
        var buffer = reader.Start(new(await reader.IdentityAsync(Cancellation), 0), (await reader.LogBoundsAsync(0, Cancellation)).End);
        var woken = buffer.WhenReadable();
        await UntilAsync(() => buffer.IsWorking, $"a call of {nameof(buffer.Reach)}");

        await SendAsync(0, Messages(1, seed: 1));

        await UntilAsync(() => woken.IsCompleted, $"a call of {nameof(buffer.Publish)}");
        Assert.Single(buffer.Take(BatchBytes, out _));
    }

    [Fact]
    public async Task Restart_KeepsTheIdentityAndTheEvents()
    {
        var (sent, before) = (Messages(10, seed: 1), await IdentityAsync());
        await SendAsync(0, sent);

        await RestartAsync();

        Assert.Equal(before, await IdentityAsync());
        AssertSame(sent, await ReadAsync(0, sent.Length));
    }

    /// <summary>Otherwise old checkpoints would skip new events.</summary>
    [Fact]
    public async Task Hub_MadeAnew_HasAnotherIdentity()
    {
        var before = await IdentityAsync();

        await RecreateAsync();

        Assert.NotEqual(before, await IdentityAsync());
    }

    /// <summary>Adds the hub's address to the options, and opens another transport to it.</summary>
    protected abstract IHubTransport Open(EventHubStreamOptions options);

    /// <summary>Stops the hub and starts it again on its data.</summary>
    protected abstract Task RestartAsync();

    /// <summary>Deletes the hub and creates it again under the same name.</summary>
    protected abstract Task RecreateAsync();

    private static HubMessage[] Messages(int count, int seed)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, count).Select(i => new HubMessage(
            StreamId.Create($"space/{i / 5 % 2}", $"kéy {i / 5 % 3}"), i / 5 == 1 ? EventEncoding.Orleans : EventEncoding.Raw,
            random.GetItems<byte>([0, 1, 127, 255], random.Next(1, 2_000))))];
    }

    private static void AssertSame(HubMessage[] sent, List<(StreamId Stream, HubEvent Event)> read) => Assert.Equal(
        sent.Select(message => (message.Stream, message.Encoding, Convert.ToHexString(message.Payload))),
        read.Select(single => (single.Stream, single.Event.Encoding, Convert.ToHexString(single.Event.Payload))));

    private static async Task UntilAsync(Func<bool> holds, string what)
    {
        using var limit = new CancellationTokenSource(LastResort.Limit);
        using var looks = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        while (!holds() && !limit.IsCancellationRequested) await looks.WaitForNextTickAsync(Cancellation);
        Assert.True(holds(), $"waited {LastResort.Limit} for {what}");
    }

    private IHubTransport Open() =>
        Open(new() { MaxBatchBytes = BatchBytes, RequestTimeout = TimeSpan.FromMinutes(1), ProduceTimeout = LastResort.Limit });

    private async Task<HubIdentity> IdentityAsync()
    {
        using var reader = Open().CreateReader();
        return await reader.IdentityAsync(Cancellation);
    }

    /// <summary>In fives, which have one stream and encoding, as Orleans sends them.</summary>
    private async Task SendAsync(int partition, HubMessage[] messages)
    {
        using var sender = Open().CreateSender();
        foreach (var batch in messages.Chunk(5)) await sender.SendAsync(partition, batch);
    }

    /// <param name="meanwhile">Runs once the first events are in the buffer, and can ask whether that is full.</param>
    private async Task<List<(StreamId Stream, HubEvent Event)>> ReadAsync(
        int partition, int count, long? from = null, Func<Func<bool>, Task>? meanwhile = null)
    {
        using var reader = Open().CreateReader();
        var identity = await reader.IdentityAsync(Cancellation);
        var buffer = reader.Start(new(identity, partition), from ?? (await reader.LogBoundsAsync(partition, Cancellation)).Start);
        List<(StreamId, HubEvent)> read = [];
        while (read.Count < count)
        {
            await buffer.WhenReadable().WaitAsync(LastResort.Limit, Cancellation);
            Assert.Null(buffer.Fault);
            if (read.Count == 0 && meanwhile is not null) await meanwhile(() => buffer.IsFull);
            read.AddRange(buffer.Take(BatchBytes, out var hasRoom));
            if (hasRoom) reader.Resume(partition);
        }

        reader.Stop(partition);
        return read;
    }
}
