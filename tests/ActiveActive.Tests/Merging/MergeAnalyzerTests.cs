using System.Reflection;
using ActiveActive.Analyzers;
using ActiveActive.Replication;
using ActiveActive.Store;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActiveActive.Tests.Merging;

/// <summary>The analyzer reports the same problems as the silo does at startup.</summary>
public sealed class MergeAnalyzerTests
{
    [Theory]
    [InlineData("public int Count { get; set; } public string? Name { get; set; } public Guid Id { get; set; }", null)]
    [InlineData("public HashSet<string> Names { get; } = []; public Dictionary<string, int> Counts { get; set; } = [];", null)]
    [InlineData(
        "public ImmutableHashSet<int> Names { get; set; } = []; public IReadOnlyDictionary<int, State> More { get; set; } = null!;", null)]
    [InlineData("[AddsUp] public long Sum { get; set; } [AddsUp] public Dictionary<string, decimal> Sums { get; set; } = [];", null)]
    [InlineData("[OneValue] public List<string> Log { get; set; } = []; public byte[] Bytes { get; set; } = []; "
        + "public (int, List<int>) Pair { get; set; }", null)]
    [InlineData("[Key] public int Id { get; set; } public List<State> Parts { get; set; } = [];", null)]
    [InlineData("private List<string> _log = []; public IReadOnlyList<string> Log => _log;", "State._log")]
    [InlineData("public List<string> Log { get; set; } = [];", "State.Log")]
    [InlineData("public int[] Numbers { get; set; } = [];", "State.Numbers")]
    [InlineData("public Dictionary<string, List<int>> Lists { get; set; } = [];", "State.Lists[]")]
    [InlineData("[AddsUp] public double Sum { get; set; }", "State.Sum")]
    [InlineData("[AddsUp] public int? Sum { get; set; }", "State.Sum")]
    [InlineData("[JsonIgnore] public List<string> Log { get; set; } = []; public int Length => Log.Count;", null)]
    public async Task Class_AsItIsTyped_IsJudgedAsByTheSilo(string members, string? named)
    {
        var compilation = CSharpCompilation.Create(
            "typed", [CSharpSyntaxTree.ParseText(
                $$"""
                using System; using System.Collections.Generic; using System.Collections.Immutable; using System.ComponentModel.DataAnnotations;
                using System.Text.Json.Serialization; using ActiveActive; using ActiveActive.Replication;
                public sealed class State { {{members}} }
                public sealed class StateGrain([ReplicatedState("state")] IReplicatedState<State> state) { public object Used => state; }
                """, cancellationToken: TestContext.Current.CancellationToken)],
            AppDomain.CurrentDomain.GetAssemblies().Where(a => !a.IsDynamic && a.Location.Length > 0)
                .Select(a => MetadataReference.CreateFromFile(a.Location)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        using var bytes = new MemoryStream();
        var emitted = compilation.Emit(bytes, cancellationToken: TestContext.Current.CancellationToken);
        Assert.True(emitted.Success, string.Join('\n', emitted.Diagnostics));

        var typed = await compilation.WithAnalyzers([new MergeAnalyzer()])
            .GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);
        var started = new MergedClass(new StateCodec()).Problems(Assembly.Load(bytes.ToArray()).GetType("State")!);

        Assert.Equal(started.Count, typed.Length);
        if (named is null) Assert.Empty(typed);
        else Assert.Contains(
            named, Assert.Single(typed).GetMessage(System.Globalization.CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }
}
