using System.Text;
using System.Text.Json;
using ActiveActive.Gateway.Admin.Drills;
using ActiveActive.Gateway.Admin.Failover;
using ActiveActive.Gateway.Admin.Ownership;
using ActiveActive.Gateway.Admin.Replication;
using ActiveActive.Gateway.Admin.Traffic;
using ActiveActive.Gateway.Requests;
using ActiveActive.Gateway.Routing;
using ActiveActive.Traffic;
using static ActiveActive.Tests.Formats.Capture;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>What a gateway reads: tokens, paths, bodies, policies and drills.</summary>
internal static class GatewayTargets
{
    private const string SessionId = "1.AAECAwQFBgcICQoLDA0ODw";

    private const string Rules = """
        {"version":{"counter":0,"origin":""},"weights":{"a":1,"b":2},"drained":[],"rules":[{"name":"r","shares":{"a":50,"b":50},
        "match":{"key":"k","percentTo":50,"headers":{"x":"y"},"claims":{"c":"d"},"networks":["10.0.0.0/8","::1"]}}]}
        """;

    private const string Failover = """
        {"version":{"counter":1,"origin":"g"},"failover":{"mode":"automatic","lostAfterSeconds":10,"backAfterSeconds":60,
        "backAfterAtMostSeconds":600,"share":[10,100],"everySeconds":30,"maxFailedPercent":1,"maxMilliseconds":500,"maxLagSeconds":10,
        "sites":[{"site":"b","phase":"lost","losses":1}]}}
        """;

    private static readonly KnownSites Sites = new(SiteId.Parse("a"), [SiteId.Parse("a"), SiteId.Parse("b")]);
    private static readonly SessionToken.SessionKey Key = new(new string('k', 43));
    private static readonly SessionMarks Marks = SessionMarks.None.With(Sites.Home, DateTimeOffset.UnixEpoch.AddDays(20_000));
    private static readonly Type Invalid = typeof(InvalidRequestException);

    public static FuzzTarget[] All =>
    [
        Shown("session-token", [SessionId, Encoding.ASCII.GetString(SamplesOf("session-token")[0]), MarkedToken()], ReadToken)
            with { Seal = Sign },
        Codec("session-marks", [Marks.ToBytes()], b => SessionMarks.TryRead(b), marks => marks!.ToBytes()) with { IsCanonical = true },
        Text("path", ["/carts/a%2Fb%25%C3%A4"],
            raw => PathKeys.TryNormalise(raw, out var path) ? PathKeys.Read("k", path) : null, Invalid),
        Codec("traffic-policy", [.. SamplesOf("traffic-policy"), .. SamplesOf("traffic-rules"), .. Utf8(Rules, Failover)],
            b => Checked(JsonSerializer.Deserialize(b, PolicyJson.Default.PolicyDocument)?.ToPolicy()),
            policy => JsonSerializer.SerializeToUtf8Bytes(PolicyDocument.From(policy!), PolicyJson.Default.PolicyDocument),
            typeof(JsonException)),
        Text("drill-file", [.. new DrillLibrary(new DrillSettings(null, null, [])).Read().Drills.Values.Select(d => d.GetRawText())],
            text => new DrillReader(Sites.Home, Sites).Read(DrillLibrary.Parse(text)), typeof(JsonException), Invalid),
        Body("body-fields",
            f => (f.Key("sku"), f.Integer("quantity", 1, 99), f.IntegerOrNull("old", 0, 9), f.OptionalNumber("part", 0, 1)),
            """{"sku":"tea","quantity":2,"old":null,"part":0.5}"""),
        Body("body-policy", f => Checked((PolicyChange.Read(f) with { Basis = null }).Apply(TrafficPolicy.Initial)),
            Rules, """{"drained":["b"]}"""),
        Body("body-shift", f => ShiftRequest.Read(f, Sites, DateTimeOffset.UnixEpoch),
            """{"to":"b","tenant":"t","key":"k","share":[10,100],"everySeconds":5,"groups":true,"maxMilliseconds":9,"force":true}"""),
        Body("body-explain", f => ExplainedCall.Read(f, Sites),
            """{"grain":"cart","key":"1","write":true,"headers":{"x":"y"},"claims":{"tenant":"t"},"address":"10.0.0.1","route":"r"}"""),
        Body("body-failover", f => FailoverSettings.Read(f).Change(FailoverPolicy.Off),
            """{"mode":"manual","lostAfterSeconds":5,"share":[10,100],"maxMilliseconds":9,"maxLagSeconds":2}"""),
        Body("body-move", MoveRequest.Read, """{"to":"b","groups":[1,2]}""", """{"to":"b","all":true}"""),
        Body("body-parked", ParkedAct.Read, """{"site":"a","after":"x"}""", """{"site":"a","partition":1,"id":"i"}"""),
        Body("body-site", SiteAct.Read, """{"site":"a","reason":"r"}"""),
    ];

    private static FuzzTarget Body<T>(string name, Func<JsonFields, T> read, params string[] samples) => new(name, Utf8(samples), bytes =>
    {
        var context = new DefaultHttpContext { Request = { ContentType = "application/json", Body = new MemoryStream(bytes) } };
        return JsonBody.ReadAsync(context.Request, read).GetAwaiter().GetResult();
    }, Invalid);

    private static TrafficPolicy? Checked(TrafficPolicy? policy) => policy?.FindProblem(Sites.All) is null ? policy : null;

    private static string MarkedToken() =>
        (SessionToken.ReadOrIssue(SessionId, Key).With(new WritePin(7, Sites.Home)) with { Marks = Marks }).ToString();

    /// <summary>A token is refused by issuing one with another id.</summary>
    private static string? ReadToken(string text) => SessionToken.ReadOrIssue(text, Key).ToString() is var read
        && text.AsSpan().StartsWith(read.AsSpan(0, SessionId.Length)) ? read : null;

    private static byte[] Sign(byte[] token) => Encoding.UTF8.GetString(token).Split(".s", 2) is [var signed, _]
        ? Encoding.UTF8.GetBytes($"{signed}.s{Key.Sign(signed)}") : token;
}
