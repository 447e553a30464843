namespace ActiveActive.Tests.Stores;

public sealed class VolatileReplicatedStoreTests() : ScriptedReplicatedConformance(new VolatileStore());

public sealed class VolatileTombstoneStoreTests() : TombstoneStoreConformance(new VolatileStore());

public sealed class VolatileGroupLogTests() : GroupLogConformance(new VolatileStore());
