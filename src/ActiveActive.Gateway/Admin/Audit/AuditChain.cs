using System.Security.Cryptography;
using System.Text;

namespace ActiveActive.Gateway.Admin.Audit;

/// <summary>
/// The audit log's hash chain, one line at a time. Each line starts with the previous head; the new head is the SHA-256 of that head and
/// the line. One head thus covers everything before it, including torn lines and lines from earlier releases. Pure.
/// </summary>
internal sealed class AuditChain
{
    /// <summary>The head of an empty log.</summary>
    public static readonly string Beginning = new('0', Digits);

    private const int Digits = 2 * SHA256.HashSizeInBytes;
    private const string Prefix = "{\"previous\":\"";

    /// <summary>The hash of all lines so far, in hexadecimal.</summary>
    public string Head { get; private set; } = Beginning;

    /// <summary>The previous head that a line claims; null if it has none.</summary>
    public static string? PreviousOf(string line) =>
        line.Length >= Prefix.Length + Digits && line.StartsWith(Prefix, StringComparison.Ordinal)
            ? line.Substring(Prefix.Length, Digits) : null;

    /// <summary>Checks a whole log.</summary>
    /// <param name="lines">Its lines, oldest first.</param>
    /// <param name="end">The head that its writer has in memory.</param>
    /// <param name="known">A head from an earlier check; null for none. Anyone with write access can forge a new chain, but not one
    /// containing this head.</param>
    /// <param name="from">The head at which the log starts after older files were archived; null if none were.</param>
    public static AuditVerdict Verify(IEnumerable<(string File, int Number, string Text)> lines, string end, string? known, string? from)
    {
        var (chain, count, isKnownSeen) = (new AuditChain { Head = from ?? Beginning }, 0L, known is null || known == (from ?? Beginning));
        foreach (var (file, number, text) in lines)
        {
            if (PreviousOf(text) is { } previous && previous != chain.Head)
                return Broken(count > 0
                    ? $"line {number} of {file} does not follow the one before: lines were changed, added or removed."
                    : $"what came before {file} is gone. If you have just archived it, check with --from {previous} from now on.");
            chain.Add(text);
            (count, isKnownSeen) = (count + 1, isKnownSeen || chain.Head == known);
        }

        return chain.Head != end ? Broken("the log does not end with what this gateway wrote last.")
            : !isKnownSeen
                ? Broken("the head of the earlier check is not in the log: it was rewritten or cut, or the head is of another log.")
            : new AuditVerdict(count, chain.Head, null);

        AuditVerdict Broken(string problem) => new(count, null, problem);
    }

    /// <summary>The line that continues the chain with a JSON object.</summary>
    public string Link(string json) => $"{Prefix}{Head}\",{json[1..]}";

    /// <summary>Adds a line. Trusts the previous head it claims, so that a writer need not read the whole log.</summary>
    public void Add(string line) =>
        Head = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes((PreviousOf(line) ?? Head) + line)));
}

/// <summary>Body of <c>GET /admin/audit/verify</c>.</summary>
/// <param name="Lines">Lines verified successfully.</param>
/// <param name="Head">Their hash; null when the chain is broken.</param>
/// <param name="Problem">Where it is broken; null when it is intact.</param>
internal sealed record AuditVerdict(long Lines, string? Head, string? Problem);
