using ActiveActive.Gateway.Admin.Audit;

namespace ActiveActive.Tests.Gateway;

public sealed class AuditLogTests
{
    private readonly string _folder = TestFolder.Create();

    private string File => Path.Combine(_folder, "audit.jsonl");

    [Fact]
    public void Log_CannotBePutAside_RefusesAndIsWrittenAgainWhenItCan()
    {
        using var log = new AuditLog(File, bound: 1000);
        while (new FileInfo(File) is { Exists: false } or { Length: < 800 }) log.Append(Entry("early"));
        Directory.CreateDirectory($"{File}.1/in the way");

        Assert.Throws<AuditUnavailableException>(() =>
        {
            for (var i = 0; i < 10; i++) log.Append(Entry("other"));
        });
        Directory.Delete($"{File}.1", recursive: true);
        log.Append(Entry("later"));

        Assert.Equal("later", log.Last(1)[0].Target);
        Assert.Contains("later", System.IO.File.ReadAllText(File), StringComparison.Ordinal);
        Assert.Contains("early", System.IO.File.ReadAllText($"{File}.1"), StringComparison.Ordinal);
    }

    [Fact]
    public void Log_LinesOfOneChange_AreReadBackAsOneWithItsOutcome()
    {
        using (var log = new AuditLog(File))
        {
            log.Append(Entry("x") with { Id = "1", Outcome = AuditOutcome.Intended });
            log.Append(Entry("y") with { Id = "2", Outcome = AuditOutcome.Intended });
            log.Append(Entry("x") with { Id = "1", Outcome = AuditOutcome.Refused, Detail = "no" });
        }

        using var again = new AuditLog(File);

        Assert.Equal([("y", AuditOutcome.Intended), ("x", AuditOutcome.Refused)], again.Last(10).Select(e => (e.Target, e.Outcome)));
    }

    /// <summary>Lines as they were before changes had an intent and an outcome.</summary>
    [Fact]
    public void Log_LinesWithoutOutcome_AreOfChangesThatWereMade()
    {
        System.IO.File.WriteAllText(File, """
            {"at":"2026-01-01T00:00:00+00:00","gateway":"g","actor":"bearer@local","action":"site.drain","target":"a"}
            {"at":"2026-01-01T00:00:01+00:00","gateway":"g","actor":"bearer@local","action":"site.undrain","tar
            """);

        using var log = new AuditLog(File);
        log.Append(Entry("late"));

        Assert.Equal([("late", AuditOutcome.Done), ("a", AuditOutcome.Done)], log.Last(10).Select(e => (e.Target, e.Outcome)));
        log.Dispose();
        Assert.Equal(3, System.IO.File.ReadAllLines(File).Length);
    }

    private static AuditEntry Entry(string target) =>
        new() { At = DateTimeOffset.UnixEpoch, Gateway = "g", Actor = "a", Action = "site.drain", Target = target };
}
