using ActiveActive.Tests.Habits;
using Microsoft.Extensions.DependencyInjection;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14: all callers of a grain that fails to activate hear why, also from the other site.</summary>
public sealed class FailingActivationTests(SharedSites shared) : IClassFixture<SharedSites>
{
    /// <summary>A trace that grew with each caller would take the later ones past their timeout.</summary>
    [Theory, InlineData(false), InlineData(true)]
    public async Task Burst_FromTheOtherSite_GetsTheExceptionWithATraceThatDoesNotGrow(bool isInTransactions)
    {
        var grain = shared.Sites.B.Grains.GetGrain<IUnstartable>(ScriptedSites.NewKey());
        var client = shared.Sites.B.Services.GetRequiredService<ITransactionClient>();
        Func<Task> call = isInTransactions ? () => client.RunTransaction(TransactionOption.Create, grain.JoinAsync) : grain.CallAsync;

        var failures = await Task.WhenAll(Enumerable.Range(0, 500).Select(_ => Assert.ThrowsAnyAsync<Exception>(call)));

        int[] lengths = [.. failures.Select(failure => Assert.IsType<KeyNotFoundException>(failure.GetBaseException()).StackTrace!.Length)];
        Assert.InRange(lengths.Max(), 1, 20 * lengths.Min());
    }
}

[Alias("test.sharing.IUnstartable")]
public interface IUnstartable : IGrainWithStringKey
{
    [Alias("Call")]
    Task CallAsync();

    [Transaction(TransactionOption.Join), Alias("Join")]
    Task JoinAsync();
}

public sealed class Unstartable : Grain, IUnstartable
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) => throw new KeyNotFoundException();

    public Task CallAsync() => Task.CompletedTask;

    public Task JoinAsync() => Task.CompletedTask;
}
