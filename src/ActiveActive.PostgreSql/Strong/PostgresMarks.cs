using ActiveActive.Arbitration;
using ActiveActive.Protocol.Ownership;
using ActiveActive.Store;

namespace ActiveActive.PostgreSql;

/// <inheritdoc cref="IStoreMarks"/>
internal sealed class PostgresMarks(PostgresCalls store) : IStoreMarks
{
    public static PostgresAdmission Admitting(StrongStoreAdmission admission) => (server, calls, cancellationToken) => admission.AdmitAsync(
        new StoreRun(server.Run, server.Settings.FlushesFirst, IsPromoted: false)
        {
            ReplicationId = server.History, Continues = server.Continues,
        },
        new PostgresMarks(calls), cancellationToken);

    public async Task<string> ReadAsync() => await store.ReadAsync<string>("SELECT life FROM aa.mark", []).ConfigureAwait(false) ?? "";

    public Task<long> CountProbesAsync(string silo) =>
        store.ReadAsync<long>("SELECT coalesce((SELECT count FROM aa.probe WHERE silo = $1), forgotten_probes) FROM aa.mark", [silo]);

    public Task MarkAsync(string life, int groups) => store.WriteAsync("SELECT aa.mark_life($1)", [life]);

    public async Task ForgetSilosAsync(IReadOnlyList<string> kept)
    {
        try
        {
            await store.WriteAsync("SELECT aa.forget_silos($1)", [kept.ToArray()]).ConfigureAwait(false);
        }
        catch (StoreException error) when (error.InnerException is StoreRejectionException)
        {
            // The next silo to start tries again.
        }
    }
}
