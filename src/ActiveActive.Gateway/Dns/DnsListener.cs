using System.Text.Json;
using System.Text.Json.Serialization;
using ActiveActive.Gateway.Hosting;
using ActiveActive.Traffic;

namespace ActiveActive.Gateway.Dns;

/// <summary>
/// Answers PowerDNS' remote back end over HTTP: a real name server speaks DNS, and the gateway only decides. Supports the methods that an
/// unsigned zone needs, and declines all others.
/// </summary>
internal static class DnsListener
{
    private const string ClientHeader = "X-RemoteBackend-real-remote";

    public static WebApplication? Build(IServiceProvider owner, GatewaySettings settings)
    {
        if (settings.Dns is not { } dns) return null;
        var builder = WebHosting.CreateBorrower(owner);
        builder.ListenOn(dns.Listener, settings.Gateway.MaxConnections, settings.Tls.Own);
        var app = builder.Build();
        var (answers, traffic) = (new DnsAnswers(dns), owner.GetRequiredService<ITrafficControl>());
        app.UseRouting();
        app.MapGet("/lookup/{name}/{type}", (string name, string type, HttpContext context) => Answer(answers.Of(
            traffic.Snapshot, name, type.ToUpperInvariant(), ClientNetwork.Read(context.Request.Headers[ClientHeader]))));
        app.MapGet("/getDomainInfo/{name}", (string name) => dns.IsZone(name)
            ? Answer(Zone(dns)) : Answer<DnsZone>(null));
        app.MapGet("/getAllDomains", () => Answer<DnsZone[]>([Zone(dns)]));
        app.MapFallback("{*method}", () => Answer<DnsZone>(null));
        return app;
    }

    private static DnsZone Zone(DnsSettings dns) => new(1, dns.Zone, "NATIVE", 1);

    /// <summary>The back end needs a content length, and reads false as "no result".</summary>
    private static IResult Answer<T>(T? result) where T : class
    {
        var body = result is null
            ? "{\"result\":false}"u8.ToArray()
            : JsonSerializer.SerializeToUtf8Bytes(new DnsReply<T>(result), typeof(DnsReply<T>), DnsJson.Default);
        return Results.Bytes(body, "application/json");
    }
}

/// <summary>What the back end reads.</summary>
/// <param name="Result">The answer.</param>
internal sealed record DnsReply<T>(T Result);

/// <summary>The zone as the back end knows it.</summary>
/// <param name="Id">Its number.</param>
/// <param name="Zone">Its name.</param>
/// <param name="Kind">Marks it as not transferred to or from other name servers.</param>
/// <param name="Serial">Its version, which nobody looks at.</param>
internal sealed record DnsZone(int Id, string Zone, string Kind, int Serial);

/// <summary>Serializer contract of the back end.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(DnsReply<IReadOnlyList<DnsRecord>>))]
[JsonSerializable(typeof(DnsReply<DnsZone>))]
[JsonSerializable(typeof(DnsReply<DnsZone[]>))]
internal sealed partial class DnsJson : JsonSerializerContext;
