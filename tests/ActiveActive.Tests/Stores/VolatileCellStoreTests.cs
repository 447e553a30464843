namespace ActiveActive.Tests.Stores;

/// <summary>The scripts, in the in-memory store.</summary>
public sealed class VolatileCellStoreTests() : CellStoreConformance(new VolatileStore());

/// <summary>The model that the simulation runs.</summary>
public sealed class StoredGroupTests() : CellStoreConformance(null);
