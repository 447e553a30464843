namespace ActiveActive.Tests.Stores;

public sealed class VolatileReplicatedStoreTests() : ReplicatedStoreConformance(new InProcessStore());

public sealed class VolatileTombstoneStoreTests() : TombstoneStoreConformance(new InProcessStore());

public sealed class VolatileSiteStateTests() : SiteStateConformance(new InProcessStore());
