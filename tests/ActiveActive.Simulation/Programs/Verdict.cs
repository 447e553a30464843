using ActiveActive.Simulation.Judging;

namespace ActiveActive.Simulation.Programs;

/// <summary>Decides whether a run is one that plain Orleans can give. Pure.</summary>
internal static class Verdict
{
    /// <summary>Finds an order that cannot be replayed: plain Orleans would wait for ever, which only a timeout could show.</summary>
    public static Finding? OfOrder(IEnumerable<Entry> entries, bool takesTurns)
    {
        var (running, begun, active) = (new List<Turn>(), new HashSet<string>(), new HashSet<int>());
        foreach (var (kind, turn, name, phase) in entries)
        {
            if (kind == EntryKind.End) running.Remove(turn);
            if (kind != EntryKind.Begin) continue;
            if (!begun.Add(name)) return new($"{turn.What} runs twice{Entry.During(phase)}", $"{name}: expected one run, got two");
            if (running.Find(other => other.Grain == turn.Grain && !MayOverlap(turn, other, takesTurns)) is { } other)
                return new(
                    $"{turn.What} begins in the middle of {other.What}", $"{name}: expected it to wait for {other.Name}, but it began");
            if (turn.Op == Op.OnActivate && !active.Add(turn.Grain))
                return new("OnDeactivateAsync is skipped", $"{name}: expected the activation before it to have run OnDeactivateAsync");
            if (turn.Op != Op.OnActivate && !(turn.Op == Op.OnDeactivate ? active.Remove(turn.Grain) : active.Contains(turn.Grain)))
                return new($"{turn.What} runs outside an activation", $"{name}: expected OnActivateAsync before it");
            running.Add(turn);
        }

        return null;
    }

    /// <summary>Finds the first thing that the run saw and its replay on plain Orleans did not.</summary>
    public static Finding? OfSights(IEnumerable<Sight> run, IEnumerable<Sight> plain)
    {
        var expected = plain.ToDictionary(sight => sight.Name, sight => sight.Text);
        foreach (var (name, op, text) in run)
            if (expected.GetValueOrDefault(name, "nothing") is var right && right != text)
                return new(KindOf(op, right, text), $"{name}: plain Orleans gives {right}, got {text}");
        return null;
    }

    private static bool MayOverlap(Turn turn, Turn other, bool takesTurns) =>
        !IsHook(turn) && !IsHook(other) && (!takesTurns || turn.IsAwaitedBy(other));

    private static bool IsHook(Turn turn) => turn.Op is Op.OnActivate or Op.OnDeactivate;

    private static string KindOf(Op op, string expected, string got) => op switch
    {
        Op.Etag => $"Etag is '{got.Split(' ', ',')[0]}' instead of '{expected.Split(' ', ',')[0]}'",
        Op.EtagIsNull => $"'Etag is null' is {got}",
        Op.RecordExists => $"RecordExists is {got}",
        Op.ShowCaller => "the request context differs",
        Op.Call => "an answer differs",
        _ => "the state differs",
    };
}
