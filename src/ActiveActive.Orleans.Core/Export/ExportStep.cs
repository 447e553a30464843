using System.IO.Hashing;
using System.Text;

namespace ActiveActive.Silo.Export;

/// <summary>Counts what becomes of the records of one page. Thread-safe.</summary>
/// <param name="pass">The walk.</param>
/// <param name="disputed">The rows that an earlier walk has found with several states, or with none.</param>
/// <param name="cancellationToken">Ends the page.</param>
internal sealed class ExportStep(ExportPass pass, IReadOnlySet<ulong> disputed, CancellationToken cancellationToken)
{
    /// <summary>The command asks for four pages at once, and a provider's pool of connections has to serve them all.</summary>
    private const int AtOnce = 8;

    /// <summary>Libraries make up any number of grain types.</summary>
    private const int MostLines = 200;

    private readonly Lock _gate = new();
    private readonly Dictionary<(Fate, string), ExportLine> _lines = [];
    private readonly List<RowClaim> _claims = [];
    private readonly List<ulong> _found = [];
    private int _written;

    public ExportPass Pass => pass;

    /// <summary>Whether the operator has given up what cannot be carried.</summary>
    public bool IsPartial { get; init; }

    /// <summary>The digests of the part's records that have failed, or were given up.</summary>
    /// <remarks>Writing keeps it up to date, and reading back leaves those records out.</remarks>
    public SortedSet<ulong> Unwritten { get; init; } = [];

    /// <summary>The digests of <see cref="SurveyedRows"/>: a survey adds its page's, and a guard is given its part's.</summary>
    public SortedSet<ulong> Surveyed { get; set; } = [];

    public bool HasFailed
    {
        get
        {
            lock (_gate) return _lines.Keys.Any(line => line.Item1 == Fate.Failed);
        }
    }

    public bool UsesProviders => pass >= ExportPass.Write;

    public bool ReadsBack => pass >= ExportPass.Check;

    public CancellationToken Stopping => cancellationToken;

    /// <summary>Runs some work for each record, a few at a time.</summary>
    public static Task ForEachAsync<T>(IEnumerable<T> records, Func<T, Task> work, CancellationToken stop) => Parallel.ForEachAsync(
        records, new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = stop }, async (one, _) => await work(one));

    public Task ForEachAsync<T>(IEnumerable<T> records, Func<T, Task> work) => ForEachAsync(records, work, cancellationToken);

    /// <summary>Carries one record. If it cannot be carried, or fails, that is counted and holds up no other.</summary>
    /// <param name="subject">Its kind, of which there are few.</param>
    /// <param name="to">Where it goes.</param>
    /// <param name="record">Names it.</param>
    /// <param name="carry">Says whether its row differs, and null if there is nothing to carry.</param>
    public async Task CarryAsync(string subject, string to, object record, Func<Task<bool?>> carry)
    {
        var (digest, isCarried) = (DigestOf($"{subject}\n{record}"), false);
        if (ReadsBack && Unwritten.Contains(digest)) return;
        try
        {
            var outcome = await carry();
            isCarried = true;
            if (outcome is not { } differs) return;
            if (differs && pass == ExportPass.Guard) Add(Fate.Failed, subject, record, $"it has changed in {to} since the export");
            else if (differs && pass == ExportPass.Check)
                Add(Fate.Failed, subject, record, $"{to} does not return what was written. {ProviderWriter.SharedRow}");
            else Add(Fate.Carried, subject, record, to);
            if (differs && pass == ExportPass.Write) Interlocked.Increment(ref _written);
        }
        catch (SiteLocalRowException error)
        {
            Leave($"{subject}, rows of another class", record, error.Message);
        }
        catch (Exception error) when (error is FormatException or StateUnreadableException or StateNotKeptException)
        {
            Leave(subject, record, error.Message);
        }
        catch (Exception error) when (error is not OutOfMemoryException && !cancellationToken.IsCancellationRequested)
        {
            Add(Fate.Failed, subject, record, error.Message);
        }
        finally
        {
            if (pass == ExportPass.Write) NoteWrite(digest, isCarried);
        }
    }

    /// <summary>Takes a row that differs from what the sites have.</summary>
    /// <param name="describe">Names the row and its version.</param>
    /// <returns>False if a guard finds it as it was before the export, so that nobody has written it.</returns>
    public bool NoteDifference(Func<string> describe)
    {
        if (pass is not (ExportPass.Survey or ExportPass.Guard)) return true;
        var digest = DigestOf(describe());
        if (pass == ExportPass.Guard) return !Surveyed.Contains(digest);
        lock (_gate) Surveyed.Add(digest);
        return true;
    }

    /// <summary>Notes the row that a state needs. Only the command sees all pages, and so whether another needs it too.</summary>
    /// <exception cref="StateNotKeptException">Another does.</exception>
    public void Claim(ProviderRow row, RowClaim claim)
    {
        if (disputed.Contains(claim.Row))
            throw new StateNotKeptException(
                $"{row.Place} has one row for this and another grain's '{row.Name}': give each class a database of its own, or "
                + "register a provider that tells their keys apart");
        if (!UsesProviders)
            lock (_gate) _claims.Add(claim);
    }

    /// <summary>Notes a row that a provider has.</summary>
    /// <returns>Whether no state has claimed it.</returns>
    public bool Find(ulong row)
    {
        lock (_gate) _found.Add(row);
        return disputed.Contains(row);
    }

    /// <summary>Names what cannot be carried, with the remedy.</summary>
    public void Leave(string subject, object record, string reason, long count = 1) => Add(Fate.Left, subject, record, reason, count);

    /// <summary>The same for what the running application may yet resolve.</summary>
    public void Await(string subject, object record, string reason, long count = 1) => Add(Fate.Pending, subject, record, reason, count);

    /// <summary>Names what is not carried, and holds up no export.</summary>
    public void Note(string subject, object record, string consequence) => Add(Fate.Noted, subject, record, consequence);

    public StepReport Report(string? next)
    {
        lock (_gate) return new(next, _written, [.. _lines.Values], _claims, _found);
    }

    private static ulong DigestOf(string text) => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(text));

    private void NoteWrite(ulong record, bool isCarried)
    {
        lock (_gate)
        {
            if (isCarried) Unwritten.Remove(record);
            else if (Unwritten.Count < WrittenPart.MostUnwritten) Unwritten.Add(record);
        }
    }

    private void Add(Fate fate, string subject, object record, string detail, long count = 1)
    {
        lock (_gate)
        {
            if (_lines.Count >= MostLines && !_lines.ContainsKey((fate, subject))) subject = "others";
            _lines[(fate, subject)] = _lines.TryGetValue((fate, subject), out var line) ? line with { Count = line.Count + count }
                : new(fate.ToString().ToLowerInvariant(), subject, count, $"{record}", detail);
        }
    }

    private enum Fate
    {
        Carried,
        Pending,
        Left,
        Failed,
        Noted,
    }
}

/// <summary>One walk over all data.</summary>
internal enum ExportPass
{
    /// <summary>Only looks.</summary>
    Plan,

    /// <summary>Also completes the imports of replicated states, as any call to their grains would.</summary>
    Prepare,

    Write,

    /// <summary>Reads back what was written.</summary>
    Check,

    /// <summary>Notes the rows that differ, before the first is written.</summary>
    Survey,

    /// <summary>Finds the rows that are neither as surveyed nor as written, before a later run writes or cancels.</summary>
    Guard,
}

/// <summary>What became of a page.</summary>
/// <param name="Next">Where the next begins; null after the last.</param>
/// <param name="Written">How many rows were written or removed.</param>
/// <param name="Lines">Its records.</param>
/// <param name="Claims">The rows that they need.</param>
/// <param name="Found">Rows that a provider has, and that some state must claim.</param>
internal sealed record StepReport(
    string? Next, int Written, IReadOnlyList<ExportLine> Lines, IReadOnlyList<RowClaim> Claims, IReadOnlyList<ulong> Found);

/// <summary>Records of one kind and fate.</summary>
/// <param name="Fate"><c>carried</c>, <c>pending</c>, <c>left</c>, <c>failed</c> or <c>noted</c>.</param>
/// <param name="Subject">The kind.</param>
/// <param name="Count">How many.</param>
/// <param name="Example">The first.</param>
/// <param name="Detail">Where that goes, or why not.</param>
internal sealed record ExportLine(string Fate, string Subject, long Count, string Example, string Detail);
