using System.Text;
using System.Text.Json;
using ActiveActive.Store;

namespace ActiveActive.Tests.Formats;

/// <summary>Format 5: what a backup says of the traffic policy, and of a clustered store that never came to rest.</summary>
public sealed class BackupPolicyFormatTests
{
    [Fact]
    public void Policy_InABackupsHeader()
    {
        var header = new BackupHeader
        {
            Id = "1f",
            ServiceId = "shop",
            Site = "a",
            BeganAt = DateTimeOffset.UnixEpoch,
            Policy = ["first"u8.ToArray(), "second"u8.ToArray()],
            TakeOvers = "rule"u8.ToArray(),
        };

        Capture.Holds(
            "backup-header-policy", 1, JsonSerializer.SerializeToUtf8Bytes(header, BackupJson.Default.BackupHeader),
            bytes => Show(JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupHeader)!), "first second rule");

        static string Show(BackupHeader read) => string.Join(' ', read.Policy!.Append(read.TakeOvers!).Select(Encoding.UTF8.GetString));
    }

    [Fact]
    public void TornCopy_InABackupsSummary()
    {
        var summary = new BackupSummary { EndedAt = DateTimeOffset.UnixEpoch, Records = new Dictionary<BackupPart, long>(), IsTorn = true };

        Capture.Holds(
            "backup-summary-torn", 1, JsonSerializer.SerializeToUtf8Bytes(summary, BackupJson.Default.BackupSummary),
            bytes => JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupSummary)!.IsTorn, true);
    }
}
