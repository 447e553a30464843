using System.Runtime.CompilerServices;
using Azure.Data.Tables;
using Azure.Storage.Blobs.Models;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace ActiveActive.Silo.Import;

/// <summary>The grains in Orleans' Azure blob and table storage.</summary>
internal sealed class AzureKeys(
    IOptionsMonitor<AzureBlobStorageOptions> containers, IOptionsMonitor<AzureTableStorageOptions> tables, IOptions<ClusterOptions> cluster)
    : IKeyLister
{
    public IAsyncEnumerable<StoredKey>? ListAsync(IGrainStorage storage, WantedKeys wanted, CancellationToken cancellationToken) =>
        storage switch
        {
            AzureBlobGrainStorage => ListBlobsAsync(containers.Get(wanted.Storage), $"{wanted.State}-{wanted.Grain}/", cancellationToken),
            AzureTableGrainStorage =>
                ListTableAsync(tables.Get(wanted.Storage), $"{cluster.Value.ServiceId}/{wanted.Grain}/", wanted.State, cancellationToken),
            _ => null,
        };

    public Task<bool>? HasStatesAsync(IGrainStorage storage, string name, CancellationToken cancellationToken) => (storage switch
    {
        AzureBlobGrainStorage => ListBlobsAsync(containers.Get(name), "", cancellationToken),
        AzureTableGrainStorage => ListTableAsync(tables.Get(name), $"{cluster.Value.ServiceId}/", state: null, cancellationToken),
        _ => null,
    })?.AnyAsync(found => !found.Key.StartsWith(DatabaseMarks.Name, StringComparison.Ordinal), cancellationToken).AsTask();

    public StateTable? TableOf(IGrainStorage storage, string name, string state) =>
        storage is AzureTableGrainStorage && tables.Get(name) is var table
            ? new($"{table.TableServiceClient?.AccountName}\n{table.TableName}\n{Clean(state)}", grain => Clean($"{grain}")) : null;

    private static async IAsyncEnumerable<StoredKey> ListBlobsAsync(
        AzureBlobStorageOptions options, string before, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        const string After = ".json";
        if (options.BuildContainerFactory != new AzureBlobStorageOptions().BuildContainerFactory)
            throw StoredKeys.Silent("a blob storage with application-defined containers");
        var blobs = (options.BlobServiceClient ?? throw StoredKeys.Silent("a blob storage without BlobServiceClient"))
            .GetBlobContainerClient(options.ContainerName);
        await foreach (var blob in blobs.GetBlobsAsync(BlobTraits.None, BlobStates.None, before, cancellationToken))
            if (blob.Name.EndsWith(After, StringComparison.Ordinal)) yield return new StoredKey(blob.Name[before.Length..^After.Length]);
    }

    /// <summary>Characters that a table does not allow in keys are replaced by underscores.</summary>
    private static async IAsyncEnumerable<StoredKey> ListTableAsync(
        AzureTableStorageOptions options, string before, string? state, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var from = Clean(before);
        var table = (options.TableServiceClient ?? throw StoredKeys.Silent("a table storage without TableServiceClient"))
            .GetTableClient(options.TableName);
        var to = from[..^1] + (char)(from[^1] + 1);
        var filter = TableClient.CreateQueryFilter($"PartitionKey ge {from} and PartitionKey lt {to}")
            + (state is null ? "" : TableClient.CreateQueryFilter($" and RowKey eq {Clean(state)}"));
        var found = table.QueryAsync<TableEntity>(filter, select: [nameof(TableEntity.PartitionKey)], cancellationToken: cancellationToken);
        await foreach (var entity in found)
        {
            var key = entity.PartitionKey[from.Length..];
            yield return new StoredKey(key, !key.Contains('_', StringComparison.Ordinal));
        }
    }

    private static string Clean(string text) => string.Concat(text.Select(c => c is '/' or '\\' or '#' or '?' ? '_' : c));
}
