using System.Text;
using System.Text.Json;
using ActiveActive.Benchmarks.Method;
using static System.FormattableString;

namespace ActiveActive.Benchmarks.Application;

/// <summary>A table for each workload, printed as soon as it is known, and every slice as JSON.</summary>
internal sealed class ApplicationReport
{
    private readonly Dictionary<string, Slice[][]> _rounds = [];
    private readonly Dictionary<string, string[]> _systems = [];
    private readonly StringBuilder _text = new();

    public bool IsValid { get; private set; } = true;

    /// <param name="workload">What was measured.</param>
    /// <param name="rounds">Each has a slice of every system, and then the first one's second.</param>
    /// <param name="control">That over its first.</param>
    /// <param name="meters">Those of the systems.</param>
    /// <param name="baselines">How many of the first systems the others are compared with.</param>
    public void Add(Workload workload, Slice[][] rounds, Interval control, SystemMeter[] meters, int baselines)
    {
        var systems = Array.ConvertAll(meters, meter => meter.Name);
        _systems.Add(workload.Name, systems);
        _rounds.Add(workload.Name, rounds);
        IsValid &= !Turns.IsVoid(control);
        Say($"\n**{workload.Title}**: {rounds.Length} rounds, control {control}{(Turns.IsVoid(control) ? ", VOID" : "")}\n");
        Say($"| | {string.Concat(systems[..baselines].Select(name => $"CPU time / {name} | "))}µs in silos + servers | a second | |");
        Say($"|{string.Concat(Enumerable.Repeat("---|", baselines + 4))}");
        foreach (var (index, meter) in meters.Index())
        {
            var ratios = Enumerable.Range(0, baselines).Select(baseline =>
                baseline < index ? $"{Interval.Of([.. rounds.Select(round => CpuOf(round, index) / CpuOf(round, baseline))])}" : "");
            var (own, requests) = (rounds.Select(round => round[index]).ToArray(), rounds.Sum(round => round[index].Operations));
            var note = workload == Workload.New ? Invariant($"{meter.BytesPerRequest:N0} bytes of heap a grain")
                : workload == Workload.Read ? Invariant($"{meter.HopsPerRequest:0.0} hops between silos") : "";
            Say(Invariant($"| {meter.Name} | {string.Join(" | ", ratios)} | {Microseconds(0):0} + {Microseconds(1):0} | ")
                + Invariant($"{requests / own.Sum(slice => slice.Seconds):N0} | {note} |"));

            double Microseconds(int kind) => own.Sum(slice => slice.CpuOfProcesses[kind]) * 1e6 / requests;
        }
    }

    public async Task WriteAsync(string folder)
    {
        var file = Path.Combine(Directory.CreateDirectory(folder).FullName, "application");
        await File.WriteAllTextAsync($"{file}.md", _text.ToString());
        var slices = JsonSerializer.Serialize(new { systems = _systems, rounds = _rounds }, JsonSerializerOptions.Web);
        await File.WriteAllTextAsync($"{file}.json", slices);
        Console.WriteLine($"\nwritten to {file}.json, .md");
    }

    private static double CpuOf(Slice[] round, int system) => system > 0
        ? round[system].CpuMicrosecondsPerOperation
        : Math.Sqrt(round[0].CpuMicrosecondsPerOperation * round[^1].CpuMicrosecondsPerOperation);

    private void Say(string line)
    {
        _text.AppendLine(line);
        Console.WriteLine(line);
    }
}
