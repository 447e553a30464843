using System.Text.Json;
using ActiveActive.LocalWorld.Processes;
using ActiveActive.LocalWorld.Warden;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActiveActive.Tests.LocalWorld;

public sealed class ProcessLedgerTests
{
    private readonly string _folder = TestFolder.Create();

    [Fact]
    public void Ledger_CannotBeWritten_GoesOnAndTellsEverythingWithTheNextWrite()
    {
        var path = Path.Combine(_folder, "processes.json");
        var ledger = new ProcessLedger(path, "run", NullLogger.Instance);
        // Stops root as well.
        Directory.CreateDirectory($"{path}.new");

        ledger.Add(new ProcessIdentity(11, default));
        ledger.Add(new ProcessIdentity(12, default));
        ledger.Remove(new ProcessIdentity(11, default));
        Assert.Empty(Written(path));
        Directory.Delete($"{path}.new");
        ledger.Add(new ProcessIdentity(13, default));

        Assert.Equal([12, 13], Written(path).Order());
    }

    private static IEnumerable<int> Written(string path)
    {
        using var ledger = JsonDocument.Parse(File.ReadAllText(path));
        return [.. ledger.RootElement.GetProperty("processes").EnumerateArray().Select(p => p.GetProperty("pid").GetInt32())];
    }
}
