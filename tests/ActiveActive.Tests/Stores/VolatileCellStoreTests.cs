namespace ActiveActive.Tests.Stores;

/// <summary>The in-memory store, with its admission.</summary>
public sealed class VolatileCellStoreTests() : CellStoreConformance(new InProcessStore());

/// <summary>The model that the simulation runs.</summary>
public sealed class StoredGroupTests() : CellStoreConformance(null);
