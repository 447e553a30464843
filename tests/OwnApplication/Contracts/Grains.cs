namespace Orders;

/// <summary>Keeps entries by name. Each kind of grain keeps them in another of Orleans' ways.</summary>
public interface IEntries : IGrainWithStringKey
{
    Task Add(string entry);

    Task Remove(string entry);

    Task<string[]> Read();
}

public interface IBasket : IEntries;

public interface IHistory : IEntries;

public interface IDeadlines : IEntries;

public interface IAbout : IGrainWithIntegerKey
{
    Task<string> Read();
}
