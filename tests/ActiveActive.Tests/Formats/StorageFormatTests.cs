using System.Text.Json;
using ActiveActive.Arbitration;
using ActiveActive.Silo.Export;
using ActiveActive.Silo.Import;
using ActiveActive.Tests.Sharing;
using Microsoft.Extensions.Options;
using Orleans.Providers.Streams.Common;
using Orleans.Serialization;
using Orleans.Serialization.TypeSystem;
using Orleans.Storage;

namespace ActiveActive.Tests.Formats;

/// <summary>What strong state stores in a provider's place, and what the sites say to import it.</summary>
public sealed class StorageFormatTests
{
    internal static readonly ServiceProvider Services = CreateServices();

    /// <summary>Reads every form.</summary>
    internal static StorageForms Forms { get; } = new(Services, new Backwards());

    [Theory]
    [InlineData("storage-json", typeof(JsonGrainStorageSerializer))]
    [InlineData("storage-binary", typeof(OrleansGrainStorageSerializer))]
    [InlineData("storage-own", typeof(Backwards))]
    public void State_OfEachSerializer_IsAsCaptured(string format, Type serializer) => Capture.Holds(
        format, StorageForms.Format,
        new StorageForms(Services, (IGrainStorageSerializer)ActivatorUtilities.CreateInstance(Services, serializer))
            .Encode(new Purse { Coins = 7 }),
        bytes => Forms.Decode<Purse>(bytes).Coins, 7);

    [Fact]
    public void Handles_InAStateClass_AreAsCaptured()
    {
        var states = ActiveActive.Store.StateCodec.Of(Services);
        var handles = new Handles { Position = new EventSequenceTokenV2(7, 2), Reminder = new StrongGrainReminder("daily") };
        Capture.Holds("state-handles", 2, states.Write(handles), bytes => states.Read<Handles>(bytes)!.ToString(), handles.ToString());
    }

    [Fact]
    public void Mark_OfAClearedState_IsAsCaptured() =>
        Capture.Holds("storage-cleared", StorageForms.Format, StorageForms.Cleared, bytes => StorageForms.HasState(bytes), false);

    [Fact]
    public void State_NamesAClassThatNoStateHas_IsRefused()
    {
        var stored = new StorageForms(Services, ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(Services))
            .Encode(new Page { Anything = new Backwards() });

        Assert.Throws<FormatException>(() => Forms.Decode<Page>(stored));
    }

    [Fact]
    public void Request_ForAFormerState_IsAsCaptured()
    {
        var request = new SharedStateRequest(new("db", "purse", GrainId.Create("payer", "a/b"), IsTransactional: true), "Shop.Purse,Shop");
        Capture.Holds("import-request", 1, request.Encode(), bytes => SharedStateRequest.Decode(bytes), request);
    }

    [Fact]
    public void Inventory_OfASite_IsAsCaptured() => Capture.Holds(
        "import-inventory", 1, new SiteInventory(["Default"], ["*", "cart", "user/cache"]).Encode(),
        bytes => JsonSerializer.Serialize(SiteInventory.Decode(bytes)),
        """{"NoDatabases":["Default"],"InStore":["*","cart","user/cache"]}""");

    [Fact]
    public void Progress_OfAnImport_IsAsCaptured()
    {
        var record = new ImportRecord { DueAt = 5, Digest = 6, Obstacle = "torn", Pass = new() { Cursor = 7, Rows = 8, Digest = 9 } };
        var import = new SiteImport { HasLooked = true }.With("empty", ImportRecord.Done).With("db\ncart\nitems", record);
        var mark = Guid.Parse("f81d4fae-7dec-11d0-a765-00a0c91e6bf6");
        Capture.Holds("import-progress", 1, (import with { Marks = import.Marks.Add("db", mark) }).Encode(), Read, (true, mark, record));

        static (bool, Guid, ImportRecord) Read(byte[] bytes) => SiteImport.Decode(bytes) is var read
            ? (read.IsComplete("empty", GrainType.Create("any"), "any"), read.Marks["db"], read.Records["db\ncart\nitems"]) : default;
    }

    [Fact]
    public void Part_OfAnExport_IsAsCaptured() => Capture.Holds(
        "export-part", 1, new WrittenPart(7, IsWhole: true, [3, 5]).Encode(), bytes => JsonSerializer.Serialize(WrittenPart.Decode(bytes)),
        """{"Pause":7,"IsWhole":true,"Unwritten":[3,5]}""");

    private static ServiceProvider CreateServices() => new ServiceCollection().AddSerializer().AddSingleton(services =>
    {
        var options = new OrleansJsonSerializerOptions();
        options.JsonSerializerSettings.SerializationBinder =
            new OrleansJsonSerializationBinder(services.GetRequiredService<TypeConverter>(), services.GetRequiredService<TypeResolver>());
        return new OrleansJsonSerializer(Options.Create(options));
    }).BuildServiceProvider();
}
