using System.Collections.Concurrent;
using Orleans.Configuration;
using Orleans.Transactions;
using Orleans.Transactions.Abstractions;

namespace ActiveActive.Tests.Transactions;

/// <summary>
/// Why the commit protocol is our own: Orleans' fails S10 in one healthy silo, whatever stores it. When this test is red, Orleans has
/// changed, and the decision in docs/reference/transactions.md is worth another look.
/// </summary>
public sealed class OrleansProtocolTests
{
    [Fact]
    public async Task Manager_AskedForATransactionThatCommitted_SaysThatItAborted()
    {
        var cancelled = new ConcurrentDictionary<Guid, TransactionalStatus>();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.UseOrleans(silo => silo.UseLocalhostClustering(FreePorts.Take(), FreePorts.Take())
            .Configure<SiloMessagingOptions>(o => o.ResponseTimeout = LastResort.Limit)
            .Configure<TransactionalStateOptions>(o => o.LockTimeout = o.LockAcquireTimeout = o.PrepareTimeout = LastResort.Limit)
            .UseTransactions().AddMemoryGrainStorage("accounts").AddIncomingGrainCallFilter(call =>
            {
                if (call.MethodName == nameof(ITransactionalResourceExtension.Cancel))
                    cancelled[(Guid)call.Request.GetArgument(1)!] = (TransactionalStatus)call.Request.GetArgument(3)!;
                return call.Invoke();
            }));
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        var (ann, bob) = (grains.GetGrain<ILocalAccount>("ann"), grains.GetGrain<ILocalAccount>("bob"));
        await ann.Add(10);
        var committed = Guid.Parse(await ann.Pay(bob, 7));

        // The protocol's only way to query an outcome. The first state written is the manager.
        await Until.HoldsAsync("the manager to answer", async () =>
        {
            await bob.AsReference<ITransactionManagerExtension>().Ping(
                "balance", committed, DateTime.UnixEpoch, new ParticipantId("balance", (GrainReference)ann, ParticipantId.Role.Resource));
            return cancelled.ContainsKey(committed) ? null : "it is silent while it still knows the transaction";
        });

        Assert.Equal((3, 7, TransactionalStatus.PresumedAbort), (await ann.Get(), await bob.Get(), cancelled[committed]));
        await host.StopAsync(TestContext.Current.CancellationToken);
    }
}
