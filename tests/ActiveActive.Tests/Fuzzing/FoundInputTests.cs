using ActiveActive.LocalBroker.Log;
using ActiveActive.Tests.Formats;

namespace ActiveActive.Tests.Fuzzing;

/// <summary>Inputs on which a decoder once failed (X2), in the form of <see cref="Printable"/>. They depend on no seed.</summary>
public sealed class FoundInputTests
{
    [Theory]
    [InlineData("log-entry-body", @"\x01\x00\x00\xff\xff")]
    [InlineData("log-entry-body", @"\x01\x00\x00\x00\x00\xff\xff")]
    [InlineData("log-entry", "7")]
    [InlineData("log-entry", "7:")]
    [InlineData("log-entry", @"7:\x09\x00op")]
    [InlineData("log-entry", @"99999999999999999999:\x00\x00")]
    [InlineData("broker-records", "")]
    [InlineData("broker-records", @"\x00\x00\x00\x00\x7e")]
    [InlineData("broker-records", @"\x00\x00\x00\x00\x01\x01\x01")]
    [InlineData("broker-records", @"\x00\x00\x00\x00\x01\x01\x80\x80\x40")]
    [InlineData("broker-records", @"\x00\x00\x00\x00\x01\x01\x02\x01\x01")]
    public void Decoder_LengthThatDoesNotFit_Refuses(string target, string input) => Refuses(target, input);

    [Theory]
    [InlineData("arbiter-group", """{"preferredSite":"a"}""")]
    [InlineData("arbiter-group", """{"inSync":[]}""")]
    [InlineData("arbiter-group", """{"inSync":[null],"preferredSite":"a"}""")]
    [InlineData("arbiter-group", """{"holder":{},"inSync":[],"preferredSite":"a"}""")]
    [InlineData("arbiter-session", "{}")]
    [InlineData("arbiter-store", "{}")]
    [InlineData("arbiter-note", """{"operator":"o","reason":"r","before":{}}""")]
    [InlineData("embedded-arbiter-command", """{"writes":[null]}""")]
    [InlineData("embedded-arbiter-answer", "{}")]
    [InlineData("parked-event", """{"origin":"a","reason":"r","event":null}""")]
    [InlineData("conflict-record", """0123456789abcdef01234567{"at":"2024-10-04","rule":"r","path":"p","kept":null,"discarded":{}}""")]
    [InlineData("tombstone-request", """{"grains":[null],"lives":""}""")]
    [InlineData("tombstone-answer", "[null]")]
    [InlineData("backup-header", """{"id":null,"serviceId":"s","site":"a","beganAt":"2024-10-04"}""")]
    [InlineData("backup-summary", """{"endedAt":"2024-10-05","records":null}""")]
    [InlineData("state-members", """\x01\x00\x01{"grid":{}}""")]
    [InlineData("state-members", """\x01\x00\x01{"operation":null}""")]
    [InlineData("state-members", """\x01\x00\x01{"operation":{"value":null}}""")]
    public void Decoder_MemberMissingOrNull_Refuses(string target, string input) => Refuses(target, input);

    [Theory]
    [InlineData("body-policy", """{"weights":{"\x5cud800":1}}""")]
    [InlineData("body-explain", """{"grain":"g","key":"k","headers":{"\x5cud800":"a"}}""")]
    [InlineData("body-parked", """{"site":"a","after":"\x5cud800"}""")]
    [InlineData("drill-file", """{"name":"x","steps":[{"wait":"\x5cud800"}]}""")]
    public void Decoder_HalfASurrogatePair_Refuses(string target, string input) => Refuses(target, input);

    [Theory]
    [InlineData("duration", @"\xd9\xa3s")]
    [InlineData("duration", @"00:00:0\xd9\xa3")]
    [InlineData("import-stored-integer", "")]
    [InlineData("import-stored-guid", "")]
    [InlineData("store-connection", "redis://a,a:6379")]
    [InlineData("traffic-policy", """{"version":{"origin":""},"failover":{"mode":"off","everySeconds":"NaN"}}""")]
    [InlineData("traffic-policy", """{"version":{"origin":""},"failover":{"mode":"off","maxMilliseconds":"NaN"}}""")]
    [InlineData("backup-summary", """{"endedAt":"2024-10-05","records":{"Strong":9223372036854775807,"Site":1}}""")]
    [InlineData("state-members", """\x01\x00\x01{"grid":{"lengths":[2147483647,0],"items":[]}}""")]
    public void Decoder_ValueThatCannotBe_Refuses(string target, string input) => Refuses(target, input);

    [Fact]
    public void Policy_WithALimitThatCannotBeWrittenAgain_IsRefused() => Refuses(
        "traffic-policy", Printable.Write(Capture.SamplesOf("traffic-rules")[0])
            .Replace("\"maxFailedPercent\":1", "\"maxFailedPercent\":\"Infinity\"", StringComparison.Ordinal));

    [Fact]
    public void Broker_SmallBatchThatExpandsBeyondTheLimit_RefusesIt()
    {
        var batch = WireTargets.BatchOf(
            [.. Enumerable.Repeat(WireTargets.Gzip(new byte[1 << 20]), 65).SelectMany(b => b)], compression: 1);

        Assert.Throws<InvalidDataException>(() => LogRecord.Decode(batch, 0));
    }

    private static void Refuses(string target, string input) =>
        Assert.Equal(Verdict.Refused, Fuzzer.Try(DecoderFuzzTests.Targets[target], Printable.Read(input)));
}
