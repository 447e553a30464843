using ActiveActive.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActiveActive.Tests.States;

/// <summary>S1: the compiler refuses a change of <c>Value</c>, which callers would see although it is not stored.</summary>
public sealed class ValueChangeAnalyzerTests
{
    [Theory]
    [InlineData("hall.Value.Free = 1;"), InlineData("hall.Value.Free--;"), InlineData("copy.Value.Free += 2;")]
    [InlineData("(hall.Value.Free, _) = (1, 2);"), InlineData("hall.Value.Best!.Name = \"ann\";"), InlineData("hall.Value.Rows[0]++;")]
    [InlineData("hall.Value.Seats.Add(new());"), InlineData("hall.Value.Seats?.Clear();"), InlineData("hall.Value.ByName[\"a\"] = new();")]
    [InlineData("hall.Value.ByName.Remove(\"a\", out _);"), InlineData("hall.Value.Seats[^1].Name = \"ann\";")]
    [InlineData("System.Threading.Interlocked.Increment(ref hall.Value.Rows[0]);")]
    [InlineData("var now = hall.Value; now.Free--; await hall.ChangeAsync(_ => now);")]
    [InlineData("foreach (var seat in hall.Value.Seats.Where(one => one.Name == \"\")) seat.Name = \"ann\";")]
    [InlineData("foreach (var pair in hall.Value.ByName) pair.Value.Name = \"ann\";")]
    [InlineData("if (hall.Value.ByName.TryGetValue(\"a\", out var seat)) seat.Name = \"ann\";")]
    [InlineData("if (hall.Value.Seats.FirstOrDefault() is { } seat) seat.Name = \"ann\";")]
    [InlineData("hall.Value.Sell();"), InlineData("hall.Value.Enlarge();")]
    [InlineData("await hall.ChangeAsync(now => { hall.Value.Free--; });")]
    public async Task Value_Changed_IsAnError(string body)
    {
        var error = Assert.Single(await AnalyzeAsync(body));

        Assert.Equal((ValueChangeAnalyzer.Id, DiagnosticSeverity.Error), (error.Id, error.Severity));
    }

    [Theory]
    [InlineData("await hall.ChangeAsync(now => { now.Free = hall.Value.Free; now.Sell(); });")]
    [InlineData("var free = hall.Value.Free; free--;"), InlineData("var place = hall.Value.Place; place.Row++;")]
    [InlineData("var next = hall.Value with { Free = 1 }; next.Free--;"), InlineData("_ = new Hall { Seats = { hall.Value.Best! } };")]
    [InlineData("var seats = hall.Value.Seats.ToList(); seats.Add(new());"), InlineData("var seats = hall.Value.Sorted; seats.Clear();")]
    [InlineData("var seats = hall.Value.Seats; seats = [.. seats]; seats.Add(new());"), InlineData("_ = hall.Value.Tags.Add(\"a\");")]
    [InlineData("if (!hall.Value.ByName.TryGetValue(\"a\", out var seat)) { seat = new(); seat.Name = \"ann\"; }")]
    [InlineData("var rows = hall.Value.Rows[..1]; rows[0]++;"), InlineData("_ = hall.Value.Rows.Reverse();")]
    [InlineData("hall.Value.Show(1);"), InlineData("stored.State.Free--;")]
    public async Task Value_OnlyReadOrCopied_IsNotReported(string body) => Assert.Empty(await AnalyzeAsync(body));

    private static async Task<IReadOnlyList<Diagnostic>> AnalyzeAsync(string body)
    {
        var compilation = CSharpCompilation.Create(
            "typed", [CSharpSyntaxTree.ParseText(
                $$"""
                using System.Collections.Generic; using System.Collections.Immutable; using System.Linq; using System.Threading.Tasks;
                using ActiveActive; using ActiveActive.Replication; using Orleans.Runtime;
                public sealed class Seat { public string Name = ""; }
                public sealed record Hall
                {
                    public int Free { get; set; }
                    public Seat Best { get; set; }
                    public (int Row, int Seat) Place { get; set; }
                    public int[] Rows { get; } = [0];
                    public List<Seat> Seats { get; } = [];
                    public List<Seat> Sorted => [.. Seats];
                    public Dictionary<string, Seat> ByName { get; } = [];
                    public ImmutableList<string> Tags { get; set; } = [];
                    public void Sell() => Free--;
                    public void Enlarge() { Seats.Add(new()); }
                    public void Show(int Free) { Free++; System.Console.WriteLine(this with { Best = null }); }
                }
                public sealed class HallGrain(IStrongState<Hall> hall, IReplicatedState<Hall> copy, IPersistentState<Hall> stored)
                {
                    public async Task Book() { {{body}} }
                }
                """)],
            Compiling.References, new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary));
        Assert.DoesNotContain(compilation.GetDiagnostics(), problem => problem.Severity == DiagnosticSeverity.Error);
        return await compilation.WithAnalyzers([new ValueChangeAnalyzer()]).GetAnalyzerDiagnosticsAsync();
    }
}
