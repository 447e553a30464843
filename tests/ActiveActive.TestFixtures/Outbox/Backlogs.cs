using ActiveActive.Arbitration;

namespace ActiveActive.Tests.Outbox;

internal static class Backlogs
{
    public static async Task<OutboxBacklog> ParkedAsync(IGrainFactory grains, ILedger subscriber) => (await Until.AnswerAsync(
        "its events to be parked", () => grains.GetGrain<IOutboxGrain>(0).ListAsync($"{subscriber.GetGrainId()}"),
        report => report.Backlogs is [{ IsParked: true }])).Backlogs[0];
}
