using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Tests.Formats;

/// <summary>What a far site keeps at its arbiter, and what it exchanges with the city.</summary>
public sealed class FarSiteFormatTests
{
    private const string Term = "0123456789ab";

    [Fact]
    public void Authority() => Capture.Holds(
        "arbiter-authority", 1,
        new Authority(2, AuthorityState.Far)
        {
            Site = "c", Epoch = new(1_001_007), Fenced = [SiteId.Parse("a")], Operator = "kim", Reason = "flood", IsCopy = true,
        }.Encode(),
        bytes => Protocol.Ownership.Authority.Decode(bytes) is var read
            ? $"{read.Generation} {read.State} {read.Site} {read.Epoch} {read.Fenced[0]} {read.Operator} {read.Reason} {read.IsCopy}" : "",
        "2 Far c e1001007 a kim flood True");

    [Fact]
    public void Cut()
    {
        CutGroup[] groups = [new(40, Term), new(41, Term, new("1007.1", 2, 38, Term))];
        var cut = new FarCut("life", new(1007), "nonce") { At = DateTimeOffset.UnixEpoch, Groups = groups };

        Capture.Holds("arbiter-cut", 1, cut.Encode(), bytes => Meaning(FarCut.Decode(bytes)), Meaning(cut));

        static string Meaning(FarCut cut) => $"{cut with { Groups = [] }} {string.Join(' ', cut.Groups)}";
    }

    [Fact]
    public void Request()
    {
        GroupWant want = new(new(3), 40, Term, 38) { UpTo = 44, Epoch = new(7) };

        Capture.Holds(
            "feed-request", 1, StoreCodec.EncodeFeed(new(FeedKind.Entries, [want]) { Cut = 9, Age = TimeSpan.FromSeconds(1) }),
            bytes => StoreCodec.DecodeFeed(bytes) is var read ? (read.Kind, read.Cut, read.Age, read.Wants.Single()) : default,
            (FeedKind.Entries, 9, TimeSpan.FromSeconds(1), want));
    }

    [Fact]
    public void Answer()
    {
        var answer = new FeedAnswer(
            [new(new(3), new(7), 44) { Entries = [new(new(7), 41, default, "body"u8.ToArray())] },
                new(new(4), new(7), 2) { HasGap = true }],
            new(new("life", 40, new($"{Term}:1,"), 5), 38, [new("x", 37, "state"u8.ToArray(), [])], []));

        Capture.Holds("feed-answer", 1, StoreCodec.EncodeFed(answer), bytes => Meaning(StoreCodec.DecodeFed(bytes)), Meaning(answer));

        static string Meaning(FeedAnswer answer) => string.Join(' ', answer.Slices.Select(slice =>
                $"{slice.Group} {slice.Epoch} {slice.Place} {slice.HasGap} {slice.Entries.Sum(e => e.Sequence * e.Body.Length)}"))
            + $" {answer.Page!.Source} {answer.Page.UpTo} {answer.Page.Cells.Single().Name}";
    }
}
