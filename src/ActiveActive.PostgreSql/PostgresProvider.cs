using ActiveActive.Arbitration;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;

[assembly: RegisterProvider("postgres", "Store", "ActiveActive", typeof(ActiveActive.PostgreSql.PostgresProvider))]

namespace ActiveActive.PostgreSql;

/// <summary>PostgreSQL as a site's store.</summary>
internal sealed class PostgresProvider : IStoreProvider, IStrongStoreProvider, IReplicatedStoreProvider, IViewStoreProvider
{
    public StoreAddress AddressOf(string connectionString)
    {
        var read = PostgresConnectionString.Parse(connectionString);
        // A folder of sockets is on this machine.
        return new(
            [.. read.Host!.Split(',', StringSplitOptions.TrimEntries).Where(host => !host.StartsWith('/'))],
            read.Password is not null || read.Passfile is not null, read.SslMode is SslMode.VerifyCA or SslMode.VerifyFull,
            "add SSL Mode=VerifyFull, and Root Certificate=FILE for a private CA (in a URL: sslmode=verify-full&sslrootcert=FILE)");
    }

    public ISiteStates OpenSiteStates(ScriptedStoreOptions options, string serviceId, ILogger logger) =>
        new PostgresSiteStates(new(options, serviceId, admission: null, logger));

    public IViewStore OpenViews(ScriptedStoreOptions options, string serviceId, ILogger logger) =>
        new PostgresViews(new(options, serviceId, admission: null, logger));

    public async Task<IStrongData> ConnectAsync(
        ScriptedStoreOptions options, string serviceId, StrongStoreAdmission admission, ILogger logger) => new PostgresStrongData(
        await new PostgresStore(options, serviceId, PostgresMarks.Admitting(admission), logger).ConnectAsync(default)
            .ConfigureAwait(false));

    public async Task<IStrongInspection> InspectAsync(
        ScriptedStoreOptions options, string serviceId, bool mayFence, CancellationToken cancellationToken) => new PostgresInspection(
        await new PostgresStore(options, serviceId, admission: null, NullLogger.Instance).ConnectAsync(cancellationToken)
            .ConfigureAwait(false));

    public async Task<IReplicatedData> ConnectAsync(
        ReplicatedStoreOptions options, Incarnations? incarnations, TimeProvider time, ILogger logger, CancellationToken cancellationToken)
    {
        var admission = incarnations is null ? null : IncarnationGuard.Admitting(incarnations, options.Partitions);
        var store = await new PostgresStore(options.Connection, options.ServiceId, admission, logger).ConnectAsync(cancellationToken)
            .ConfigureAwait(false);
        return new PostgresReplicatedData(store, new(store, incarnations ?? Incarnations.None), options, time);
    }
}
