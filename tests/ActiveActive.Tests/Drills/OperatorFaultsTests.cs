using System.Net;
using System.Text.Json;
using ActiveActive.Client.Admin;
using ActiveActive.Client.Terminal;
using ActiveActive.Drills.Nemesis;
using ActiveActive.Gateway.Admin.Drills;
using Microsoft.Extensions.Time.Testing;

namespace ActiveActive.Tests.Drills;

/// <summary>F27: the client that runs an operator's program for faults, when its gateway says odd things or nothing.</summary>
[System.Runtime.Versioning.UnsupportedOSPlatform("windows")]
public sealed class OperatorFaultsTests : HttpMessageHandler
{
    private readonly string _folder = TestFolder.Create();
    private readonly FakeTimeProvider _time = new();
    private readonly List<string> _answers = [];
    private readonly StringWriter _said = new();
    private readonly AdminClient _admin;
    private readonly OperatorFaults _faults;
    private Func<string, bool> _isLost = _ => false;

    public OperatorFaultsTests()
    {
        var program = Path.Combine(_folder, "fault.sh");
        File.WriteAllText(Path.Combine(_folder, "told"), "");
        Tool.WriteScript(program, "echo \"$@\" >> \"$(dirname \"$0\")/told\"");
        _admin = new([new("http://127.0.0.1:1")], "key", LastResort.Limit, this);
        _faults = new(new FaultProgram(program, TimeProvider.System), _admin, "d", new Screen(_said, _said, json: false), _time);
    }

    private string[] Told => File.ReadAllLines(Path.Combine(_folder, "told"));

    [Theory]
    [InlineData("begin", "kill", "a-1;true", 30)]
    [InlineData("end", "--help", "a-1", 30)]
    [InlineData("--version", "kill", "a-1", 30)]
    [InlineData("begin", "kill", "a-1", -1)]
    public async Task Ask_WithWordsOfNoDrill_RunsNothingAndSaysSo(string verb, string kind, string target, int seconds)
    {
        await _faults.ServeAsync(Listing(verb, new(kind, target, seconds, null)), default);

        Assert.Empty(Told);
        Assert.Contains("Nothing was started", _answers[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Begin_ItsAnswerIsLost_IsAnsweredAgainAndNotRunAgain()
    {
        var listing = Listing("begin", new("kill", "silo:b", 30, null));
        _isLost = answer => answer.Contains("\"done\":true", StringComparison.Ordinal);
        await Assert.ThrowsAsync<AdminException>(() => _faults.ServeAsync(listing, default));
        _isLost = _ => false;

        await _faults.ServeAsync(listing, default);

        Assert.Equal(["begin kill silo:b 30"], Told);
        Assert.Contains("\"done\":true", _answers[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Fault_NoGatewayAsksForItsEnd_IsEndedWhenOverdue()
    {
        await _faults.ServeAsync(Listing("begin", new("kill", "arbiter:b", 30, null)), default);

        _time.Advance(TimeSpan.FromSeconds(30));
        await _faults.EndOverdueAsync();
        Assert.Single(Told);
        _time.Advance(TimeSpan.FromSeconds(31));
        await _faults.EndOverdueAsync();
        await _faults.EndOverdueAsync();

        Assert.Equal(["begin kill arbiter:b 30", "end kill arbiter:b 30"], Told);
    }

    [Fact]
    public async Task Leave_NoGatewayAnswers_EndsWhatItHasBegunAndSaysWhatToDo()
    {
        await _faults.ServeAsync(Listing("begin", new("cut", "link:b-a", 600, null)), default);
        _isLost = _ => true;

        var leaving = _faults.LeaveAsync();
        await Until.TrueAsync("the client to give up", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            return leaving.IsCompleted;
        });

        Assert.False(await leaving);
        Assert.Equal(["begin cut link:b-a 600", "end cut link:b-a 600"], Told);
        Assert.Contains("activeactive drill abort --fault-command", _said.ToString(), StringComparison.Ordinal);
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
        if (_isLost(body)) throw new HttpRequestException("the connection broke");
        _answers.Add(body);
        return new(HttpStatusCode.OK) { Content = new StringContent("{}") };
    }

    protected override void Dispose(bool disposing)
    {
        _admin.Dispose();
        _said.Dispose();
        base.Dispose(disposing);
    }

    private static JsonElement Listing(string verb, DrillFault fault) => JsonSerializer.SerializeToElement(
        new DrillListing(null, [], [], []) { Asks = [new("1", verb, fault)] }, DrillJson.Default.DrillListing);
}
