using ActiveActive.SiteLink;
using Microsoft.Extensions.DependencyInjection;
using static ActiveActive.Tests.SiteLink.LinkHost;

#pragma warning disable CS0618 // Streams are obsolete, and have to work for programs that use them.

namespace ActiveActive.Tests.SiteLink;

public sealed class LargePayloadTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Call_LargestByDefault_CrossesWhateverTheQueuesAre(bool hasSmallQueues)
    {
        await using var pair = await LinkPair.StartAsync(o =>
        {
            o.KeepAliveTimeout = TimeSpan.FromMinutes(1);
            if (hasSmallQueues) (o.MaxQueuedBytes, o.StreamQueueBytes) = (2 << 20, 1 << 20);
        });
        var payload = new byte[16 << 20];
        new Random(1).NextBytes(payload);

        var answer = await pair.Peer.CallAsync("sitelink.echo", payload, TimeSpan.FromMinutes(1));

        Assert.True(answer.Span.SequenceEqual(payload));
    }

    [Fact]
    public async Task Stream_OpenerTakesLess_TheHandlerIsRefusedAndTheStreamGoesOn()
    {
        await using var pair = await LinkPair.StartAsync(
            o => o.MaxPayloadBytes = 1 << 20, s => s.AddSingleton<LargeStream>().AddSiteLinkStreamHandler<LargeStream>("test.stream"),
            answering: o => o.MaxPayloadBytes = 16 << 20);
        await using var stream = await pair.Peer.OpenStreamAsync("test.stream", default, Deadline);

        var received = await stream.ReadAllAsync().Select(payload => (SiteLinkError)payload.Span[0]).ToListAsync();

        Assert.Equal([SiteLinkError.PayloadTooLarge], received);
    }

    private sealed class LargeStream : ISiteLinkStreamHandler
    {
        public async Task HandleAsync(ISiteLinkDuplex stream, SiteLinkRequest opening, CancellationToken cancellationToken)
        {
            try
            {
                await stream.WriteAsync(new byte[4 << 20], cancellationToken);
            }
            catch (SiteLinkException refusal)
            {
                await stream.WriteAsync(new[] { (byte)refusal.Error }, cancellationToken);
            }
        }
    }
}
