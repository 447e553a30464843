using System.Reflection;
using ActiveActive.Analyzers;
using ActiveActive.Replication;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace ActiveActive.Tests.Merging;

/// <summary>The analyzer reports the same problems as the silo does at startup.</summary>
public sealed class MergeAnalyzerTests
{
    [Theory]
    [InlineData("[LatestWins] public int Count { get; set; } public string? Name { get; set; } public Guid Id { get; set; }", null)]
    [InlineData("public HashSet<string> Names { get; } = []; [LatestWins] public Dictionary<string, int> Counts { get; set; } = [];", null)]
    [InlineData(
        "public ImmutableHashSet<int> Names { get; set; } = []; public IReadOnlyDictionary<int, State> More { get; set; } = null!;", null)]
    [InlineData("[AddsUp] public long Sum { get; set; } [AddsUp] public Dictionary<string, decimal> Sums { get; set; } = [];", null)]
    [InlineData("[OneValue] public List<string> Log { get; set; } = []; public byte[] Bytes { get; set; } = []; "
        + "[LatestWins] public (int, List<int>) Pair { get; set; }", null)]
    [InlineData("[Key] public int Id { get; set; } public List<State> Parts { get; set; } = [];", null)]
    [InlineData("private List<string> _log = []; public IReadOnlyList<string> Log => _log; "
        + "[LatestWins] public int[] Numbers { get; set; } = [1];", null)]
    [InlineData("[AddsUp] private int _sum; public int Sum => _sum; public void Add() => _sum++;", null)]
    [InlineData("private int _sum; [AddsUp] public int Sum => _sum; public void Add() => _sum++;", null)]
    [InlineData("[field: AddsUp] public int Sum { get; set; } public Tally? Tally { get; set; } public List<Line> Lines { get; } = [];",
        null)]
    [InlineData("[AddsUp] public Dictionary<string, Dictionary<int, uint>> Sums { get; set; } = [];", null)]
    [InlineData("[OneValue] public HashSet<Line> Lines { get; } = []; [OneValue] public Kind? Kind { get; set; }", null)]
    [InlineData("[Newtonsoft.Json.JsonIgnore] public Action? Done { get; set; } [IgnoreDataMember] public object? Any { get; set; }", null)]
    [InlineData("private readonly object _gate = new(); public object Gate() => _gate; public event Action? Done { add { } remove { } }",
        null)]
    [InlineData("public Uri? At { get; set; } public SiteId Site { get; set; } public GrainId Grain { get; set; }", null)]
    [InlineData("public Queue<Line> Waiting { get; init; } = new(); public Stack<int> Undo { get; } = new();", null)]
    [InlineData("public PriorityQueue<string, int> Waiting { get; } = new();", "State.Waiting")]
    [InlineData("public Orleans.IGrain? Grain { get; set; }", "State.Grain")]
    [InlineData("public HashSet<Line> Lines { get; } = [];", "Line.Quantity")]
    [InlineData("public HashSet<State> Others { get; } = []; [AddsUp] public int Sum { get; set; }", null)]
    [InlineData("public System.Text.StringBuilder? Text { get; set; }", "State.Text")]
    [InlineData("public ByName? Kinds { get; set; }", "State.Kinds")]
    [InlineData("public Kind? Kind { get; set; }", "Counted.Sum")]
    [InlineData("[LatestWins] public int Sum { get; set; } [AddsUp] public int Twice => 2 * Sum;", "State.Twice")]
    [InlineData("[AddsUp, JsonIgnore] public int Sum { get; set; }", "State.Sum")]
    [InlineData("[AddsUp, OneValue] public int Sum { get; set; }", "State.Sum")]
    [InlineData("[AddsUp] public List<int> Sums { get; set; } = [];", "State.Sums")]
    [InlineData("[JsonExtensionData] public Dictionary<string, System.Text.Json.JsonElement>? Rest { get; set; }", "State.Rest")]
    [InlineData("public State(string name) { Name = name; } public string Name { get; }", "'name'")]
    [InlineData("public object? Any { get; set; }", "State.Any")]
    [InlineData("public List<Action> Done { get; set; } = [];", "State.Done[]")]
    [InlineData("public IComparable? Rank { get; set; }", "State.Rank")]
    [InlineData("public Lazy<int>? Late { get; set; }", "State.Late")]
    [InlineData("public System.Collections.ArrayList? All { get; set; }", "State.All")]
    [InlineData("[OneValue] public Dictionary<Line, int> ByLine { get; set; } = [];", "State.ByLine")]
    [InlineData("[AddsUp] public double Sum { get; set; }", "State.Sum")]
    [InlineData("[AddsUp] public int? Sum { get; set; }", "State.Sum")]
    [InlineData("[JsonIgnore] public List<string> Log { get; set; } = []; public int Length => Log.Count;", null)]
    [InlineData("public long Likes { get; set; }", "[AddsUp] on State.Likes")]
    [InlineData("private int _likes; public int Likes => _likes; public void Like() => _likes++;", "[AddsUp] on State._likes")]
    [InlineData("public int? Likes { get; set; }", "[LatestWins] on State.Likes")]
    [InlineData("public double Real;", "[LatestWins] on State.Real")]
    [InlineData("public Dictionary<string, Dictionary<int, int>> Likes { get; } = [];", "[AddsUp] on State.Likes")]
    [InlineData("public int[] ByHour { get; } = new int[24];", "[LatestWins] on State.ByHour")]
    [InlineData("public (string Name, int Likes) Best { get; set; }", "[LatestWins] on State.Best")]
    [InlineData("public List<Part> Parts { get; } = []; public sealed record Part(int Likes);", "[AddsUp] on Part.Likes")]
    [InlineData("public Part? Best { get; set; } public record struct Part(int Likes);", "[AddsUp] on Part.Likes")]
    [InlineData("public Part? Best { get; set; } [OneValue] public record struct Part(int Likes);", null)]
    [InlineData("[LatestWins] public List<Part> Parts { get; } = []; public sealed record Part(int Likes, [AddsUp] int Sum);", null)]
    [InlineData("public Part? Best { get; set; } public sealed record Part([LatestWins] int Likes, [property: Key] int Id);", null)]
    [InlineData("public List<int> Ids { get; } = []; public List<(int, int)> Moves { get; } = []; public DayOfWeek Day;", null)]
    [InlineData("public int[,]? Grid { get; set; } public TimeSpan Took { get; set; } public char Letter; public bool IsOn;", null)]
    [InlineData("private int _cents; [LatestWins] public int Price { get => _cents + 0; set => _cents = value; }", null)]
    [InlineData("[AddsUp, LatestWins] public int Sum { get; set; }", "contradicts [LatestWins]")]
    public Task Class_AsItIsTyped_IsJudgedAsByTheSilo(string members, string? named) => JudgeAsync(
        $"public sealed class State {{ {members} }}", "StateGrain([ReplicatedState(\"state\")] IReplicatedState<State> state)", named);

    [Theory]
    [InlineData("StateGrain([ReplicatedState(\"s\")] IPersistentState<List<string>> state)", null)]
    [InlineData("StateGrain([ReplicatedState(\"s\"), AddsUp] IPersistentState<Dictionary<string, int>> state)", null)]
    [InlineData("StateGrain<T>([ReplicatedState(\"s\")] IPersistentState<Dictionary<string, T>> state)", null)]
    [InlineData("StateGrain<T>([ReplicatedState(\"s\")] IPersistentState<T> state) where T : class", null)]
    [InlineData("StateGrain([ReplicatedState(\"s\")] IPersistentState<HashSet<Line>> state)", "Line.Quantity")]
    [InlineData("StateGrain([ReplicatedState(\"s\")] IPersistentState<Tally> state)", "single value")]
    [InlineData("StateGrain([ReplicatedState(\"s\")] IPersistentState<string> state)", "single value")]
    [InlineData("StateGrain([ReplicatedState(\"s\"), AddsUp] IPersistentState<HashSet<int>> state)", "does not add up")]
    [InlineData("StateGrain<T>([ReplicatedState(\"s\")] IPersistentState<Box<T>> state)", ".Sum")]
    [InlineData("StateGrain<T>([ReplicatedState(\"s\")] IReplicatedState<Box<T>> state) where T : class", ".Sum")]
    [InlineData("StateGrain([ReplicatedState(\"s\")] IPersistentState<Dictionary<string, int>> state)", "on the grain's parameter")]
    [InlineData("StateGrain([ReplicatedState(\"s\"), LatestWins] IPersistentState<Dictionary<string, int>> state)", null)]
    public Task Parameter_AsItIsTyped_IsJudgedAsByTheSilo(string grain, string? named) => JudgeAsync(
        "public sealed class Box<T> { public T? Value { get; set; } [AddsUp] public double Sum { get; set; } }", grain, named);

    /// <summary>Orleans pins this test's compiler to one before C# 15, so the class is written as the compiler emits it.</summary>
    [Theory, InlineData("int Cents", null), InlineData("[AddsUp] int Cents", "Cash.Cents"), InlineData("object Any", "State.By(Cash).Any")]
    public Task ClosedClass_AsItIsEmitted_IsJudgedAsByTheSilo(string member, string? named) => Class_AsItIsTyped_IsJudgedAsByTheSilo(
        $$"""
        public Pay? By { get; set; }
        [System.Runtime.CompilerServices.IsClosedType(DerivedTypes = [typeof(Cash)])] public abstract record Pay;
        public sealed record Cash({{member}}) : Pay;
        """,
        named);

    [Theory, InlineData("int", null), InlineData("Line", "Line.Quantity"), InlineData("Action", "State.Best(Action)")]
    public Task Union_AsItIsEmitted_IsJudgedAsByTheSilo(string other, string? named) => Class_AsItIsTyped_IsJudgedAsByTheSilo(
        $$"""
        public Pet? Best { get; set; }
        [System.Runtime.CompilerServices.Union] public struct Pet : System.Runtime.CompilerServices.IUnion
        {
            public Pet(string value) { Value = value; }
            public Pet({{other}} value) { Value = value; }
            public object? Value { get; }
        }
        """,
        named);

    private static async Task JudgeAsync(string state, string grain, string? named)
    {
        var compilation = CSharpCompilation.Create(
            "typed", [CSharpSyntaxTree.ParseText(
                $$"""
                using System; using System.Collections.Generic; using System.Collections.Immutable;
                using System.ComponentModel.DataAnnotations; using System.Runtime.Serialization; using System.Text.Json.Serialization;
                using ActiveActive; using ActiveActive.Replication; using Orleans.Runtime;
                public sealed record Line(string Name, [AddsUp] int Quantity);
                public sealed class ByName : System.Collections.ObjectModel.KeyedCollection<string, string>
                { protected override string GetKeyForItem(string item) => item; }
                public record struct Tally([property: AddsUp] int Yes);
                [JsonDerivedType(typeof(Counted), "counted")] public record Kind;
                public sealed record Counted([property: AddsUp] int Sum) : Kind;
                {{state}}
                public sealed class {{grain}} { public object Used => state; }
                """, cancellationToken: TestContext.Current.CancellationToken)],
            Compiling.References,
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
        using var bytes = new MemoryStream();
        var emitted = compilation.Emit(bytes, cancellationToken: TestContext.Current.CancellationToken);
        Assert.True(emitted.Success, string.Join('\n', emitted.Diagnostics));

        var typed = await compilation.WithAnalyzers([new MergeAnalyzer()])
            .GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);
        var started = Assembly.Load(bytes.ToArray()).GetTypes().SelectMany(ReplicatedParameters.Problems).ToList();

        Assert.True(started.Count == typed.Length, $"the silo: {string.Join(' ', started)}\nthe compiler: {string.Join(' ', typed)}");
        if (named is null) Assert.Empty(typed);
        else Assert.Contains(
            named, Assert.Single(typed).GetMessage(System.Globalization.CultureInfo.InvariantCulture), StringComparison.Ordinal);
    }
}
