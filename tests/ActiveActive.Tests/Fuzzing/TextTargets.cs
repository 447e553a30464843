using ActiveActive.Arbitration;
using ActiveActive.Crdts;
using ActiveActive.EventHubs.Options;
using ActiveActive.Operations;
using ActiveActive.Replication;
using ActiveActive.Silo.Import;
using ActiveActive.SiteLink;
using ActiveActive.Store;
using static ActiveActive.Tests.Fuzzing.FuzzTarget;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>The decoders of settings, ids and keys. Addresses are only read: nothing connects to them.</summary>
internal static class TextTargets
{
    private static readonly Type[] Scalars = [typeof(bool), typeof(int), typeof(long), typeof(double), typeof(Uri), typeof(DayOfWeek)];
    private static readonly ReplicatedKeys Keys = new("shop");
    private static readonly Type Format = typeof(FormatException);

    public static FuzzTarget[] All =>
    [
        Shown("duration", ["1d 2h 3m 4.5s 6ms", "500ms", "-1.12:00:00.5", "24:00:00", "0"],
            text => Duration.TryParse(text, out var duration) ? duration : null),
        Text("setting", ["true", "-12", "0x1f", "0.5", "http://127.0.0.1:80", "MON_DAY"],
            text => Scalars.Select(type => ScalarValue.Read(text, type)).LastOrDefault(value => value is not null)),
        Text("store-connection",
            ["a:6379,[::1]:1,password=p,ssl=true,connectTimeout=5,serviceName=m", "rediss://u:p%2F@a:6379/0,ssl=true", "redis://a,b:6379"],
            text => StoreConnectionString.Parse(text), Format),
        Text("hub-connection",
            ["Endpoint=sb://hub.invalid:1/;SharedAccessKeyName=n;SharedAccessKey=k=;EntityPath=e;UseDevelopmentEmulator=true"],
            EventHubsConnectionString.Parse, Format),
        Text("link-listener", ["https://127.0.0.1:7000", "https://[::1]:7000"], text => ListenAddress.TryParse(text, out _)),
        Text("cron", ["0 6 1 * *", "*/5 1-3 L JAN,MAR *", "0 0 ? * 5#3"],
            text => CronSchedule.First(text, "UTC", 1_700_000_000_000), typeof(InvalidRequestException)),
        Shown("site-id", ["west-1"], text => SiteId.Parse(text), Format),
        Shown("operation-id", ["op-ä/1"], text => OperationId.Parse(text), Format),
        Shown("grain-life", ["a/a0/300"], text => GrainLife.TryParse(text, out var life) ? life : null),
        Text("grain-key", [Keys.Grain("cart/1", "cart").ToString()], text => Keys.TryParse(text, out _, out _)),
        Text("conflict-mark", ["1700000000000:7:0:cart/1"],
            text => ConflictMark.TryParse(text, out var mark) && ConflictMarks.TryParse(mark.Name, out _, out _)),
        .. Import("integer", new(typeof(IGrainWithIntegerCompoundKey)), "42", "2A"),
        .. Import("guid", new(typeof(IGrainWithGuidCompoundKey)), $"{Guid.AllBitsSet}", $"{Guid.AllBitsSet:N}"),
    ];

    /// <summary>Keys as an application writes them, and as Orleans has stored them.</summary>
    private static FuzzTarget[] Import(string kind, GrainKeys keys, string written, string stored) =>
    [
        Shown($"import-{kind}", [written, $"{written}+x"], text => keys.TryRead(text, out var key) ? keys.Show(key.ToString()) : null),
        Text($"import-stored-{kind}", [stored, $"{stored}+x"], keys.Show),
    ];
}
