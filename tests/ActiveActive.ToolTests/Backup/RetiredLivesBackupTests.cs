using ActiveActive.Crdts;
using ActiveActive.Operator.Ownership;
using ActiveActive.Replication;
using ActiveActive.Store;
using ActiveActive.Tests.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.Backup;

/// <summary>G3: without its retired lives, a restored site would let late events bring removed data back.</summary>
public sealed class RetiredLivesBackupTests() : ReplicatedStoreTests(new ThrowawayRedis())
{
    [Fact]
    public async Task Restore_OfLivesThatWereInALog_HasThemAll()
    {
        var lives = LifeSet.Of(Enumerable.Range(1, 50_000).Select(n => new GrainLife(SiteId.Parse("a"), "a0", 2 * (ulong)n)));
        await using var store = await ConnectAsync();
        await store.Tombstones.AddLivesAsync(
            5, store.Incarnation.Value, await store.Tombstones.ReadLivesAsync(5, null, default), lives, areUntold: false, default);
        using var file = new MemoryStream();
        using var writer = await BackupWriter.CreateAsync(
            file, new() { Id = "1f", ServiceId = "test", Site = "a", BeganAt = DateTimeOffset.UnixEpoch, Groups = 64, Epoch = 7 });
        await using var redis = await ScriptedStore.ConnectAsync(
            new() { ConnectionString = Server.ConnectionString, CallTimeout = TestStore.Patience }, [],
            new AdmitAny(), NullLogger.Instance);
        await ReplicatedBackup.SaveAsync(redis, "test", writer);
        await writer.CompleteAsync(DateTimeOffset.UnixEpoch);

        var options = new ReplicatedStoreOptions
        {
            ServiceId = "restored",
            Connection = { ConnectionString = Server.ConnectionString, CallTimeout = TestStore.Patience },
        };
        await using var restore =
            await ReplicatedRestore.BeginAsync(options, "backup", () => "i2", TimeProvider.System, NullLogger.Instance);
        using var reader = await BackupReader.OpenAsync(new MemoryStream(file.ToArray()));
        await foreach (var record in reader.ReadAsync()) await restore.WriteAsync(record);
        await restore.FinishAsync();

        await using var restored = await ConnectAsync(other => other.ServiceId = "restored");
        Assert.Equal(lives.Encode(), (await restored.ReadRetiredAsync(5)).Lives.Encode());
    }
}
