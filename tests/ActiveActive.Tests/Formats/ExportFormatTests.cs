using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Export;
using ActiveActive.Store;

namespace ActiveActive.Tests.Formats;

/// <summary>What an export stores. Every later version reads it, also after the export was cancelled.</summary>
public sealed class ExportFormatTests
{
    [Fact]
    public void Pause_AtTheArbiter() =>
        Capture.Holds("arbiter-export", 1, ExportPause.Encode(ExportStage.Over), bytes => $"{ExportPause.Decode(bytes)}", "Over");

    [Fact]
    public void Pause_InASitesStore()
    {
        var codec = new StateCodec();

        Capture.Holds(
            "state-export-pause", 1, codec.Write(new StoredPause { Stage = ExportStage.Closed, Revision = 7 }),
            bytes => codec.Read<StoredPause>(bytes) is { } pause ? $"{pause.Stage} {pause.Revision}" : "", "Closed 7");
    }

    [Fact]
    public void Export_InABackupsHeader()
    {
        var header = new BackupHeader { Id = "1f", ServiceId = "shop", Site = "a", BeganAt = DateTimeOffset.UnixEpoch, WasExported = true };

        Capture.Holds(
            "backup-header-exported", 1, JsonSerializer.SerializeToUtf8Bytes(header, BackupJson.Default.BackupHeader),
            bytes => JsonSerializer.Deserialize(bytes, BackupJson.Default.BackupHeader), header);
    }
}
