using System.Runtime.Serialization;
using System.Text;
using ActiveActive.Store;
using Newtonsoft.Json;

namespace ActiveActive.Tests.Merging;

/// <summary>A class that was written for Orleans' default storage keeps what Json.NET keeps, which is the judge here.</summary>
public sealed class OrleansAttributeTests
{
    private static readonly StateCodec Codec = new();

    [Fact]
    public void Ignored_IsNotStored() => Holds(new Login { User = "ann", Secret = "s", Token = "t", Draft = "d" });

    [Fact]
    public void Contract_StoresWhatItLists() => Holds(new Contract { Listed = 1, Other = 2 }.WithHidden(3));

    [Fact]
    public void OptIn_StoresWhatItLists() => Holds(new OptIn { Listed = 1, Other = 2 });

    [Fact]
    public void Callbacks_RunAsOftenAndInTheSameOrder() => Holds(() => new Indexed { Names = ["ann", "bob"] });

    [Fact]
    public void Member_RenamedWithJsonProperty_IsRefusedWithTheRemedy()
    {
        byte[] stored = [StateCodec.Format, 0, 1, .. Encoding.UTF8.GetBytes("""{"name":"ann"}""")];

        var refusal = Assert.Throws<StateRenamedException>(() => Codec.Read<Renamed>(stored));

        Assert.Contains("JsonPropertyName(\"name\")", refusal.Message, StringComparison.Ordinal);
        Assert.Equal("bob", Codec.Read<Renamed>(Codec.Write(new Renamed { FullName = "bob" }))!.FullName);
    }

    private static void Holds<T>(T value) where T : class => Holds(() => value);

    private static void Holds<T>(Func<T> make) where T : class
    {
        var plain = $"{JsonConvert.DeserializeObject<T>(JsonConvert.SerializeObject(make()))}";
        var copies = new Copies<T>();
        copies.Change(0, _ => make());

        Assert.Equal((plain, plain), ($"{Codec.Read<T>(Codec.Write(make()))}", $"{copies.Meet()}"));
    }

    private sealed record Login
    {
        public string? User { get; set; }

        [JsonIgnore]
        public string? Secret { get; set; }

        [IgnoreDataMember]
        public string? Token { get; set; }

        public string? Draft { get; set; }

        public bool ShouldSerializeDraft() => User is null;
    }

    [DataContract]
    private sealed record Contract
    {
        [DataMember]
        private int _hidden;

        [DataMember]
        public int Listed { get; set; }

        public int Other { get; set; }

        public int Hidden => _hidden;

        public Contract WithHidden(int hidden)
        {
            _hidden = hidden;
            return this;
        }
    }

    [JsonObject(MemberSerialization.OptIn)]
    private sealed record OptIn
    {
        [JsonProperty]
        public int Listed { get; set; }

        public int Other { get; set; }
    }

    private sealed class Indexed
    {
        [NonSerialized]
        private string _seen = "";

        public List<string> Names { get; set; } = [];

        public int Saves { get; set; }

        public override string ToString() => $"{_seen} {Saves}";

        [OnSerializing]
        private void Count(StreamingContext context) => Saves++;

        [OnDeserializing]
        private void Begin(StreamingContext context) => _seen += $"{Names.Count} then ";

        [OnDeserialized]
        private void End(StreamingContext context) => _seen += string.Join(' ', Names);
    }

    private sealed class Renamed
    {
        [JsonProperty("Name")]
        public string? FullName { get; set; }
    }
}
