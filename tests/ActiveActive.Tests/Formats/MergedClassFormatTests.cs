using System.Text.Json;
using ActiveActive.Crdts;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Merging;

namespace ActiveActive.Tests.Formats;

/// <summary>The stored form of replicated state classes. The sample of format 1 was written by the release <c>d78e04c</c>.</summary>
public sealed class MergedClassFormatTests
{
    private static readonly MergedClass Classes = new(new StateCodec());

    [Fact]
    public void StateClass()
    {
        var copies = Written(ClassFormat.Two);

        Capture.Holds(
            "merged-class", (int)ClassFormat.Two, copies[0].Encode(),
            bytes => Meaning(Causal<MergedValue>.Decode(bytes)), Meaning(copies[0]));
    }

    /// <summary>A silo of an earlier release must be able to read it.</summary>
    [Fact]
    public void StateClass_DuringAnUpdate_IsWhatTheEarlierReleaseWrote()
    {
        var (written, captured) = (Written(ClassFormat.One)[0], Causal<MergedValue>.Decode(Capture.SamplesOf("merged-class")[0]));

        Assert.Equal((1, Meaning(captured)), (written.Encode()[0], Meaning(written)));
    }

    [Fact]
    public void StateClass_OfFormat1_TakesWritesOfFormat2AndLateOnesOfFormat1()
    {
        var copies = new Copies<Basket>();
        copies.Deliver(0, Causal<MergedValue>.Decode(Capture.SamplesOf("merged-class")[0]));
        copies.Meet();

        copies.Change(0, basket => (basket.Visits, basket.Route) = (basket.Visits + 1, [new("Oslo", 1), .. basket.Route]));
        copies.Change(0, basket => basket.Tags.Remove("x"));
        copies.Format = ClassFormat.One;
        copies.Change(1, basket => (basket.Visits, basket.Lines["tea"]) = (basket.Visits + 2, basket.Lines["tea"] with { Wish = "hot" }));
        Assert.Equal((2, 1), (copies[0].Encode()[0], copies[1].Encode()[0]));
        var basket = copies.Meet();

        Assert.Equal((6, "hot", "y"), (basket.Visits, basket.Lines["tea"].Wish, Assert.Single(basket.Tags)));
        Assert.Equal(["Oslo", "Bern", "Rome"], basket.Route.Select(stop => stop.City));
    }

    private static string Meaning(Causal<MergedValue> state) => JsonSerializer.Serialize(Classes.Read<Basket>(state.Value));

    private static Copies<Basket> Written(ClassFormat format)
    {
        var copies = new Copies<Basket> { Format = format };
        copies.Import(0, new() { Note = "imported", Tags = { "w", "x" }, Route = [new("Rome", 2)] });
        copies.Change(0, basket => (basket.Visits, basket.Lines["tea"]) = (12, new("Tea", 4.50m) { Quantity = 2 }));
        copies.Change(0, basket => basket.Visits++);
        copies.Meet();
        copies.Reset(1, basket => (basket.Visits, basket.Home, basket.Log) = (0, new("Main 1", "Basel"), ["one"]));
        copies.Change(1, basket => basket.Route.Insert(0, new("Bern", 1)));
        copies.Change(1, basket => basket.Tags.SymmetricExceptWith(["w", "y"]));
        copies.Change(0, basket => basket.Visits += 3);
        copies.Meet();
        return copies;
    }
}
