using ActiveActive.PostgreSql;
using ActiveActive.WorldTests.Stores;

namespace ActiveActive.WorldTests.Postgres;

public sealed class PostgresReplicatedStoreTests(SharedPostgres postgres)
    : ReplicatedStoreConformance(postgres.Server), IClassFixture<SharedPostgres>;

public sealed class PostgresTombstoneStoreTests(SharedPostgres postgres)
    : KilledTombstoneStoreConformance(postgres.Server), IClassFixture<SharedPostgres>;

public sealed class PostgresSiteStoreTests(SharedPostgres postgres) : SiteStateConformance(postgres.Server), IClassFixture<SharedPostgres>;

public sealed class PostgresCommitKillTests() : ReplicatedCommitKillTests(new PostgresProcess());

public sealed class PostgresCellStoreTests(SharedPostgres postgres) : CellStoreConformance(postgres.Server), IClassFixture<SharedPostgres>;

public sealed class PostgresStrongBackupTests(SharedPostgres postgres) : StrongBackupConformance, IClassFixture<SharedPostgres>
{
    protected override string ConnectionString => postgres.Server.ConnectionString;

    protected override void SetMerging(string service, bool isMerging) => postgres.Server.ExecuteAsync(new PostgresSchema(service).Qualify(
        isMerging ? "UPDATE aa.cell_head SET merging = '1.1'; UPDATE aa.cell SET generation = '1.1'"
        : "UPDATE aa.cell_head SET merging = ''; UPDATE aa.cell SET generation = (SELECT generation FROM aa.cell_head)"))
        .GetAwaiter().GetResult();
}
