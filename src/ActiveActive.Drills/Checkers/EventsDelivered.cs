using ActiveActive.Drills.Histories;

namespace ActiveActive.Drills.Checkers;

/// <summary>Finds lost, doubled, reordered and invented events (S17 to S19). A publisher's state says what was committed.</summary>
internal static class EventsDelivered
{
    public const string Promise = "S18, S19: each committed event, and no other, was applied once and in its publisher's order";

    public static IEnumerable<string> Check(RecordedPublisher publisher) =>
        Anomalies(publisher).Select(anomaly => $"{publisher.Key}: {anomaly}.");

    private static IEnumerable<string> Anomalies(RecordedPublisher publisher)
    {
        if (publisher.Found is not var (published, applied, streamed)) return ["no answer"];
        var told = publisher.Calls.ToLookup(call => call.Outcome, call => call.Number);
        long[] must = [.. told[RecordedOutcome.Applied]];
        return
        [
            .. Differences("its state", must, may: [.. must, .. told[RecordedOutcome.Unknown]], published),
            .. Differences("its subscriber", published, published, applied), .. Disorder("its subscriber", published, applied),
            // After a failure, a stream may repeat events.
            .. streamed is null ? []
                : Differences("its stream", published, published, [.. streamed.Distinct()])
                    .Concat(Disorder("its stream", published, streamed)),
        ];
    }

    private static IEnumerable<string> Differences(string where, long[] must, long[] may, long[] found) =>
    [
        .. must.Except(found).Select(number => $"{number} is lost in {where}"),
        .. found.Except(may).Select(number => $"{number} is invented in {where}"),
        .. found.CountBy(number => number).Where(count => count.Value > 1).Select(count => $"{count.Key} is doubled in {where}"),
    ];

    private static IEnumerable<string> Disorder(string where, long[] published, long[] found) =>
        published.Intersect(found).Zip(found.Intersect(published)).Where(pair => pair.First != pair.Second).Take(1)
            .Select(pair => $"{pair.Second} has overtaken {pair.First} in {where}");
}
