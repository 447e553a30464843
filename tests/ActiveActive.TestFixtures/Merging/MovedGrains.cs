using ActiveActive.Replication;
using ActiveActive.Tests.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Merging;

[GenerateSerializer, Alias("test.FormerSeats")]
public sealed class Seats
{
    [Id(0), LatestWins]
    public int Free { get; set; } = 100;
}

[Alias("test.IMoved")]
public interface IMovedGrain : IGrainWithStringKey
{
    [Alias("Visit")]
    Task<string> Visit(int times);

    [Alias("Clear")]
    Task Clear();
}

[Alias("test.IMovedSeats")]
public interface IMovedSeatsGrain : IGrainWithStringKey
{
    [Alias("Take")]
    Task<int> Take();
}

[GrainType("moved")]
internal sealed class MovedGrain([ReplicatedState("cart", ImportFrom = "former", ImportState = "Cart")] IReplicatedState<Basket> cart)
    : Grain, IMovedGrain
{
    public async Task<string> Visit(int times)
    {
        await cart.ChangeAsync(now => now.Visits += times);
        return $"{cart.Value.Visits}: "
            + $"{string.Join(", ", cart.Value.Lines.OrderBy(line => line.Key, StringComparer.Ordinal)
                .Select(line => $"{line.Key} {line.Value.Quantity}"))}";
    }

    public Task Clear() => cart.ChangeAsync(_ => new Basket());
}

[GrainType("moved-seats")]
internal sealed class MovedSeatsGrain([StrongState("seats", ImportFrom = "former", ImportState = "Seats")] IStrongState<Seats> seats)
    : Grain, IMovedSeatsGrain
{
    public Task<int> Take() => seats.UpdateAsync(now => --now.Free);
}

[Alias("test.IMovedAccount")]
public interface IMovedAccount : IAccount;

[GrainType("moved-account")]
public sealed class MovedAccount([StrongState("balance", ImportFrom = "former")] ITransactionalState<Balance> balance)
    : Account(balance), IMovedAccount;
