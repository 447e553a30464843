using ActiveActive.Tests.Silo;

namespace ActiveActive.Tests.Backup;

/// <summary>On redis-server.</summary>
public sealed class StrongBackupTests(PrivateRedis redis) : StrongBackupConformance, IClassFixture<PrivateRedis>
{
    protected override string ConnectionString => redis.ConnectionString();
}
