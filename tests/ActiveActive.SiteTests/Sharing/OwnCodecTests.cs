using System.Buffers;
using ActiveActive.Tests.Habits;
using ActiveActive.Traffic;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Cloning;
using Orleans.Serialization.Codecs;
using Orleans.Serialization.WireProtocol;

namespace ActiveActive.Tests.Sharing;

/// <summary>S14: a value whose codec does not name its type crosses the sites, as it passes between two silos.</summary>
public sealed class OwnCodecTests(SharedSites shared) : IClassFixture<SharedSites>
{
    private readonly string _key = ScriptedSites.NewKey();

    /// <summary>The site that owns nothing.</summary>
    private IGrainFactory B => shared.Sites.B.Grains;

    private IBooth Booth => B.GetGrain<IBooth>(_key);

    [Fact]
    public async Task Result_OfEachKindOfMethod_Arrives()
    {
        var ticket = new Ticket(7);

        Assert.Equal(ticket, await Booth.EchoAsync(ticket));
        Assert.Equal(ticket, await Booth.EchoAnyAsync(ticket));
        Assert.Equal(ticket, await Booth.EchoAnyAsync<Ticket?>(ticket));
        Assert.Null(await Booth.EchoAnyAsync<Ticket?>(null));
        Assert.Equal([[ticket]], await Booth.ListAsync(ticket).ToArrayAsync(TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task Result_InATransaction_Arrives()
    {
        Assert.Equal(new(7), await Booth.TransactAsync(new(7)));
        Assert.Equal("8", await B.Script<LocalReader>(_key).TransactAsync(async _ => (await Booth.TransactAsync(new(8))).Number));
    }

    [Fact]
    public async Task Result_OfAnObserver_Arrives()
    {
        var inspector = new Inspector();

        Assert.Equal(new(7), await Booth.ShowAsync(B.CreateObjectReference<IInspector>(inspector), 7));
        GC.KeepAlive(inspector);
    }

    [Fact]
    public async Task Result_ToAFrontEnd_Arrives()
    {
        await using var app = await FrontEnds.StartAsync(shared.Sites);
        var throughB = app.Services.GetRequiredService<IMultiClusterClient>().GetCluster(shared.Sites.B.Id);

        Assert.Equal(new(7), await app.Services.GetRequiredService<IGrainFactory>().GetGrain<IBooth>(_key).EchoAsync(new(7)));
        Assert.Equal(new(8), await throughB.GetGrain<IBooth>(_key).EchoAsync(new(8)));
    }

    [Fact]
    public async Task Argument_ThatItsCodecCannotRead_FailsWithTheCodecsException()
    {
        var inspector = new Inspector();

        await Assert.ThrowsAsync<FormatException>(() => Booth.ShowAsync(B.CreateObjectReference<IInspector>(inspector), -1));
        await Assert.ThrowsAsync<FormatException>(() => Booth.EchoAsync(new(-1)));
        GC.KeepAlive(inspector);
    }

    private sealed class Inspector : IInspector
    {
        public Task<Ticket> StampAsync(Ticket ticket) => Task.FromResult(ticket);
    }
}

public readonly record struct Ticket(int Number);

/// <summary>Writes the number alone, since each signature names the type.</summary>
[RegisterSerializer, RegisterCopier]
public sealed class TicketCodec : IFieldCodec<Ticket>, IDeepCopier<Ticket>
{
    public Ticket DeepCopy(Ticket input, CopyContext context) => input;

    public Ticket ReadValue<TInput>(ref Reader<TInput> reader, Field field) =>
        Int32Codec.ReadValue(ref reader, field) is >= 0 and var number ? new(number) : throw new FormatException("no such ticket.");

    public void WriteField<TBufferWriter>(ref Writer<TBufferWriter> writer, uint fieldIdDelta, Type? expectedType, Ticket value)
        where TBufferWriter : IBufferWriter<byte> => Int32Codec.WriteField(ref writer, fieldIdDelta, value.Number);
}

[Alias("test.sharing.IInspector")]
public interface IInspector : IGrainObserver
{
    [Alias("Stamp")]
    Task<Ticket> StampAsync(Ticket ticket);
}

[Alias("test.sharing.IBooth")]
public interface IBooth : IGrainWithStringKey
{
    [Alias("Echo")]
    Task<Ticket> EchoAsync(Ticket ticket);

    [Alias("EchoAny")]
    ValueTask<T> EchoAnyAsync<T>(T value);

    /// <summary>Orleans itself sends each element as an object, so a bare ticket would not pass between two silos.</summary>
    [Alias("List")]
    IAsyncEnumerable<Ticket[]> ListAsync(Ticket ticket);

    [Transaction(TransactionOption.CreateOrJoin), Alias("Transact")]
    Task<Ticket> TransactAsync(Ticket ticket);

    [Alias("Show")]
    Task<Ticket> ShowAsync(IInspector inspector, int number);
}

public sealed class Booth : Grain, IBooth
{
    public Task<Ticket> EchoAsync(Ticket ticket) => Task.FromResult(ticket);

    public ValueTask<T> EchoAnyAsync<T>(T value) => new(value);

    public IAsyncEnumerable<Ticket[]> ListAsync(Ticket ticket) => AsyncEnumerable.Repeat<Ticket[]>([ticket], 1);

    public Task<Ticket> TransactAsync(Ticket ticket) => Task.FromResult(ticket);

    public Task<Ticket> ShowAsync(IInspector inspector, int number) => inspector.StampAsync(new(number));
}
