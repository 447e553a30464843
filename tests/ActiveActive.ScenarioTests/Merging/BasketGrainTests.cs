using ActiveActive.Replication;
using ActiveActive.Testing;

namespace ActiveActive.Tests.Merging;

/// <summary>Grains whose state is an ordinary class, in two sites.</summary>
public sealed class BasketGrainTests
{
    [Fact]
    public async Task Basket_ChangedInBothSitesWhileTheyAreApart_HasBothChanges()
    {
        await using var sites = await TwoSites.StartAsync();
        var (a, b) = (sites.A.Grains.GetGrain<IBasketGrain>("ann"), sites.B.Grains.GetGrain<IBasketGrain>("ann"));
        await a.Add("tea", 2, OperationId.Parse("one"));
        await sites.SettledAsync();

        sites.Cut();
        await a.Add("tea", 1, OperationId.Parse("two"));
        await a.Add("tea", 1, OperationId.Parse("two"));
        await b.Add("tea", 3, OperationId.Parse("three"));
        await b.Add("milk", 1, OperationId.Parse("four"));
        sites.Heal();
        await sites.SettledAsync();

        Assert.Equal("milk 1, tea 6", await a.Read());
        Assert.Equal("milk 1, tea 6", await b.Read());
    }

    [Fact]
    public async Task Basket_EmptiedAgain_IsNotThereAfterARestart()
    {
        await using var sites = await TwoSites.StartAsync();
        await sites.A.Grains.GetGrain<IBasketGrain>("bob").Add("tea", 2, OperationId.Parse("one"));
        await sites.SettledAsync();
        await sites.B.Grains.GetGrain<IBasketGrain>("bob").Clear();
        await sites.SettledAsync();

        await sites.A.StopAsync();
        await sites.A.StartAsync();

        Assert.Equal("", await sites.A.Grains.GetGrain<IBasketGrain>("bob").Read());
    }
}

[Alias("test.IBasket")]
public interface IBasketGrain : IGrainWithStringKey
{
    [Alias("Add")]
    Task Add(string product, int quantity, OperationId id);

    [Alias("Clear")]
    Task Clear();

    [Alias("Read")]
    Task<string> Read();
}

internal sealed class BasketGrain([ReplicatedState("basket")] IReplicatedState<Basket> basket) : Grain, IBasketGrain
{
    public Task Add(string product, int quantity, OperationId id) => basket.ChangeAsync(
        now => now.Lines[product] = now.Lines.TryGetValue(product, out var line)
            ? line with { Quantity = line.Quantity + quantity } : new Line(product, 4.50m) { Quantity = quantity },
        Operation.Of(id, product, quantity));

    public Task Clear() => basket.ChangeAsync(_ => new Basket());

    public Task<string> Read() =>
        Task.FromResult(string.Join(", ", basket.Value.Lines.OrderBy(line => line.Key, StringComparer.Ordinal)
            .Select(line => $"{line.Key} {line.Value.Quantity}")));
}
