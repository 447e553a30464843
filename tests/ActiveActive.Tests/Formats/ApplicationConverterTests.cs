using System.Text;
using ActiveActive.Arbitration;
using ActiveActive.Silo;
using ActiveActive.Store;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Newtonsoft.Json;
using Orleans.Persistence;
using Orleans.Serialization;
using Orleans.Storage;

namespace ActiveActive.Tests.Formats;

/// <summary>S15: what the application's serializer hides is stored in no other form.</summary>
public sealed class ApplicationConverterTests
{
    private const string Secret = "4111-2222";

    private static readonly IServiceProvider Services = StorageFormatTests.Services;

    private static JsonGrainStorageSerializer Json => ActivatorUtilities.CreateInstance<JsonGrainStorageSerializer>(Services);

    [Theory, InlineData(true, true), InlineData(true, false), InlineData(false, true), InlineData(false, false)]
    public void Member_WithAConverter_IsStoredThroughIt(bool isProviderKnown, bool isTransactional)
    {
        var forms = new StorageForms(WithDefault(Json), isProviderKnown ? Json : null);
        if (isTransactional) forms = forms.ForTransactions;

        var stored = forms.Encode(new Wallet { Means = [new Card { Number = Secret }] });

        Assert.DoesNotContain(Secret, Encoding.Latin1.GetString(stored), StringComparison.Ordinal);
        Assert.Equal(Secret, Assert.IsType<Card>(Assert.Single(forms.Decode<Wallet>(stored).Means)).Number);
    }

    [Fact]
    public void TransactionalState_IsBinaryUnlessTheApplicationShapesIt()
    {
        var settings = new OrleansJsonSerializerOptions();
        settings.JsonSerializerSettings.Converters.Add(new Reversed());
        var converting = new JsonGrainStorageSerializer(new(Options.Create(settings)));

        Assert.Equal(
            [2, 1, 3],
            new IGrainStorageSerializer[] { Json, converting, new Backwards() }
                .Select(own => (int)new StorageForms(Services, own).ForTransactions.Encode(new Guarded(Secret))[1]));
    }

    [Theory, InlineData("db"), InlineData("Default")]
    public void RedisProvider_WritesWithItsOwnSerializer_AndStillReadsOurFormat(string name)
    {
        var serializer = OfRedis(name, Json);
        var card = new Card { Number = Secret };

        Assert.Equal($"{Json.Serialize(card)}", $"{serializer.Serialize(card)}");
        Assert.Equal(Secret, serializer.Deserialize<Card>(serializer.Serialize(card))!.Number);
        Assert.Equal(Secret, serializer.Deserialize<Card>(new StateSerializer(1024).Serialize(card))!.Number);
    }

    [Fact]
    public void State_InOurFormatWithAMemberThatTheSerializerDrops_IsRefusedByName()
    {
        var stored = new StateSerializer(1024).Serialize(new Guarded(Secret));

        Exception[] refusals =
        [
            Assert.Throws<FormatException>(() => OfRedis("db", Json).Deserialize<Guarded>(stored)),
            Assert.Throws<StateUnreadableException>(
                () => new StorageForms(Services, Json).Read<Guarded>(stored.ToMemory(), "s", default, isWrittenBack: true)),
        ];

        Assert.All(refusals, refusal => Assert.Contains("would not keep Guarded.<Text>", refusal.Message, StringComparison.Ordinal));
        Assert.Equal(Secret, OfRedis("db", new StateSerializer(1024)).Deserialize<Guarded>(stored)!.Text);
    }

    [Fact]
    public void State_InOurFormatWithAMemberThatItsClassNoLongerHas_IsRead() => Assert.Equal(
        Secret,
        Assert.Single(OfRedis("db", Json).Deserialize<List<Card>>(
            new($"\u0001\0\u0001[{{\"number\":\"{Secret}\",\"gone\":1}}]"))!).Number);

    private static IGrainStorageSerializer OfRedis(string name, IGrainStorageSerializer own)
    {
        var services = new ServiceCollection();
        RedisPackage.AddTo(services, new StoreOptions());
        var adapt = services.Single(service => service.ServiceType == typeof(IPostConfigureOptions<RedisStorageOptions>));
        var options = new RedisStorageOptions { GrainStorageSerializer = own };
        ((IPostConfigureOptions<RedisStorageOptions>)adapt.ImplementationFactory!(WithDefault(own))).PostConfigure(name, options);
        return options.GrainStorageSerializer;
    }

    private static Silo WithDefault(IGrainStorageSerializer serializer) => new(serializer);

    private sealed class Silo(IGrainStorageSerializer serializer) : IServiceProvider
    {
        public object? GetService(Type serviceType) => serviceType == typeof(IGrainStorageSerializer) ? serializer
            : serviceType == typeof(StateCodec) ? new StateCodec() : Services.GetService(serviceType);
    }
}

[GenerateSerializer, Alias("test.converted.Wallet")]
public sealed class Wallet
{
    [Id(0)]
    public List<MeansOfPayment> Means { get; set; } = [];
}

[GenerateSerializer, Alias("test.converted.Means")]
public abstract class MeansOfPayment;

[GenerateSerializer, Alias("test.converted.Card")]
public sealed class Card : MeansOfPayment
{
    [Id(0), JsonConverter(typeof(Reversed))]
    public string? Number { get; set; }
}

[GenerateSerializer, Alias("test.converted.Guarded")]
public sealed class Guarded
{
    public Guarded()
    {
    }

    internal Guarded(string text) => Text = text;

    [Id(0)]
    public string? Text { get; private set; }
}

public sealed class Reversed : JsonConverter<string>
{
    public override void WriteJson(JsonWriter writer, string? value, JsonSerializer serializer) =>
        writer.WriteValue(string.Concat($"{value}".Reverse()));

    public override string ReadJson(
        JsonReader reader, Type objectType, string? existingValue, bool hasExistingValue, JsonSerializer serializer) =>
        string.Concat($"{reader.Value}".Reverse());
}
