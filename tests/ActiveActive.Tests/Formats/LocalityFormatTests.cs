using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;
using static ActiveActive.Tests.Ownership.OwnershipBench;

namespace ActiveActive.Tests.Formats;

/// <summary>Format 3, which only an installation with an affinity rule writes, and the notes of a home site.</summary>
public sealed class LocalityFormatTests
{
    private static readonly GroupRecord Held = new(new(7), Self, [new(A, "a0")], 2, A) { HomeSite = B };

    [Fact]
    public void Rule_AtTheArbiter() => Capture.Holds(
        "arbiter-affinity", 3, RecordedAffinity.Encode(AffinityRule.Parse("prefix:/")),
        bytes => RecordedAffinity.In([new(OwnershipKeys.Affinity, bytes, new(1))]).Rule.Text, "prefix:/");

    [Fact]
    public void Group_WithAHomeSite() =>
        Capture.Holds("arbiter-group-at-home", 1, OwnershipRecords.Encode(Held), bytes => OwnershipRecords.DecodeGroup(bytes).BelongsIn, B);

    [Fact]
    public void Group_WithARule_HasNoneOfWhatEarlierReleasesRequire()
    {
        var written = OwnershipRecords.Encode(Held with { HasAffinity = true });

        Capture.Holds("arbiter-group-three", 3, written, bytes => Describe(OwnershipRecords.DecodeGroup(bytes)), $"{Held} True");
        Assert.Equal(["format3"], JsonElement.Parse(written).EnumerateObject().Select(member => member.Name));

        static string Describe(GroupRecord record) => $"{record} {record.HasAffinity}";
    }

    [Fact]
    public void Event_ThatWasRegroupedTwice_HasItsFirstId() => Capture.Holds(
        "outbox-event-regrouped", 3,
        new OutboxEvent(new EventStamp(7, 9).Leaving(1023).Leaving(4), GrainId.Parse("mail/1"), GrainId.Parse("cart/1"), 0, default)
            .Encode().Span,
        bytes => OutboxEvent.Decode(bytes).Stamp.IdIn(5), "1023.7.9");

    [Fact]
    public async Task Backup_WithARule_HasAVersionThatEarlierReleasesRefuse()
    {
        var header = new BackupHeader { Id = "1f", ServiceId = "shop", Site = "a", BeganAt = DateTimeOffset.UnixEpoch, Affinity = "key" };
        using var file = new MemoryStream();
        using var writer = await BackupWriter.CreateAsync(file, header, compresses: false, default);
        await writer.RequireVersionTwoAsync(default);
        await writer.CompleteAsync(DateTimeOffset.UnixEpoch);

        Assert.Equal(BackupFormat.Start(3), file.ToArray()[..12]);
        await Capture.HoldsAsync("backup-three", 3, Printable.WriteLines(file.ToArray()), ReadAsync, header);

        static async Task<BackupHeader> ReadAsync(string text)
        {
            using var reader = await BackupReader.OpenAsync(new MemoryStream(Printable.Read(text)));
            Assert.Empty(await reader.ReadAsync().ToArrayAsync());
            return reader.Header;
        }
    }
}
