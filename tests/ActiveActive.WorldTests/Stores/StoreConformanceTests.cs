namespace ActiveActive.WorldTests.Stores;

public sealed class RedisReplicatedStoreTests() : ScriptedReplicatedConformance(new RedisProcess());

public sealed class GarnetReplicatedStoreTests(SharedGarnet garnet)
    : ScriptedReplicatedConformance(garnet.Server), IClassFixture<SharedGarnet>;

/// <summary>All keys of a call in one slot, as a clustered store demands.</summary>
public sealed class RedisClusterReplicatedStoreTests(SharedRedisCluster cluster)
    : ScriptedReplicatedConformance(cluster.Server), IClassFixture<SharedRedisCluster>;

public sealed class RedisTombstoneStoreTests() : KilledTombstoneStoreConformance(new RedisProcess());

public sealed class GarnetTombstoneStoreTests(SharedGarnet garnet)
    : KilledTombstoneStoreConformance(garnet.Server), IClassFixture<SharedGarnet>;

public sealed class RedisClusterTombstoneStoreTests(SharedRedisCluster cluster)
    : KilledTombstoneStoreConformance(cluster.Server), IClassFixture<SharedRedisCluster>;

public sealed class GarnetGroupLogTests(SharedGarnet garnet) : GroupLogConformance(garnet.Server), IClassFixture<SharedGarnet>;

public sealed class RedisCellStoreTests() : CellStoreConformance(new RedisProcess());

public sealed class GarnetCellStoreTests(SharedGarnet garnet) : CellStoreConformance(garnet.Server), IClassFixture<SharedGarnet>;
