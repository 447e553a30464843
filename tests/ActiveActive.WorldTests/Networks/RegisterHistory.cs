using System.Collections.Concurrent;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.WorldTests.Networks;

/// <summary>The history of several clients on one arbiter key, and its check. Every attempt writes a unique value.</summary>
/// <remarks>Members may be called concurrently; <see cref="Check"/> once nothing is under way.</remarks>
internal sealed class RegisterHistory
{
    private readonly ConcurrentQueue<Attempt> _attempts = new();
    private readonly ConcurrentQueue<Sight> _sights = new();
    private long _known;

    /// <summary>Number of attempts that ended like this.</summary>
    public int Count(ArbiterCommitStatus status) => _attempts.Count(a => a.Status == status);

    /// <summary>The newest revision anybody has been told of: whatever begins now must see it.</summary>
    public long Known => Interlocked.Read(ref _known);

    /// <summary>A commit has been answered, or given up.</summary>
    public void Committed(string value, ArbiterRevision expected, ArbiterCommit commit)
    {
        _attempts.Enqueue(new(value, expected.Value, commit.Status, commit.Revision.Value));
        if (commit.Status == ArbiterCommitStatus.Committed) Know(commit.Revision.Value);
    }

    /// <summary>A read has been answered.</summary>
    /// <param name="known">What <see cref="Known"/> was when the read began.</param>
    /// <param name="revision">Of the key.</param>
    /// <param name="value">Of the key.</param>
    public void Saw(long known, long revision, string value)
    {
        _sights.Enqueue(new(known, revision, value));
        Know(revision);
    }

    /// <summary>Returns every result that a linearizable compare-and-swap register could not have given.</summary>
    public IReadOnlyList<string> Check()
    {
        var wrong = new List<string>();
        var committed = _attempts.Where(a => a.Status == ArbiterCommitStatus.Committed).ToArray();
        foreach (var twice in committed.GroupBy(a => a.Expected).Where(g => g.Count() > 1))
            wrong.Add($"revision {twice.Key} was replaced more than once: {string.Join(", ", twice)}");
        foreach (var twice in committed.GroupBy(a => a.Revision).Where(g => g.Count() > 1))
            wrong.Add($"revision {twice.Key} was given more than once: {string.Join(", ", twice)}");
        wrong.AddRange(committed.Where(a => a.Revision <= a.Expected).Select(a => $"the revision did not rise: {a}"));

        var byValue = _attempts.ToDictionary(a => a.Value);
        foreach (var sight in _sights.Where(s => s.Value.Length > 0))
        {
            if (!byValue.TryGetValue(sight.Value, out var attempt)) wrong.Add($"a value nobody wrote: {sight}");
            else if (attempt.Status is ArbiterCommitStatus.Conflict or ArbiterCommitStatus.Unavailable)
                wrong.Add($"said not to be applied, and read: {attempt}, {sight}");
            else if (attempt.Status == ArbiterCommitStatus.Committed && attempt.Revision != sight.Revision)
                wrong.Add($"read at another revision than it was written: {attempt}, {sight}");
        }

        wrong.AddRange(_sights.Where(s => s.Revision < s.Known).Select(s => $"older than what was known before the read began: {s}"));
        foreach (var many in _sights.GroupBy(s => s.Revision).Where(g => g.Select(s => s.Value).Distinct().Count() > 1))
            wrong.Add($"revision {many.Key} has several values: {string.Join(", ", many)}");
        return wrong;
    }

    private void Know(long revision)
    {
        for (var known = Known; known < revision;)
        {
            var before = Interlocked.CompareExchange(ref _known, revision, known);
            if (before == known) return;
            known = before;
        }
    }

    /// <summary>One compare-and-swap and what was said about it.</summary>
    internal sealed record Attempt(string Value, long Expected, ArbiterCommitStatus Status, long Revision);

    /// <summary>One read.</summary>
    internal sealed record Sight(long Known, long Revision, string Value);
}
