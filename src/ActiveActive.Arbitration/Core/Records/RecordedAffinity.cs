using System.Text;
using ActiveActive.Protocol.Arbiter;

namespace ActiveActive.Protocol.Ownership;

/// <summary>
/// The rule by which an installation's data is grouped (S32). The transaction that takes the first group records it, as does a restore.
/// </summary>
/// <param name="Text">Null while no group has ever been held.</param>
internal readonly record struct RecordedAffinity(string? Text)
{
    /// <summary>No rule has this text.</summary>
    private const string Lost = "?";

    private const string LostAdvice = $"the groups have an affinity rule, and the arbiter has lost its key {OwnershipKeys.Affinity}: "
        + "put the text of Strong:Affinity there again.";

    /// <exception cref="ConflictException">It is lost, or no rule.</exception>
    public AffinityRule Rule => AffinityRule.FindProblem(Text) is null ? AffinityRule.Parse(Text)
        : throw new ConflictException(Text == Lost ? LostAdvice : $"the affinity rule '{Text}' needs a later release.");

    public static byte[] Encode(AffinityRule rule) => Encoding.UTF8.GetBytes(rule.Text);

    public static RecordedAffinity In(IReadOnlyList<ArbiterEntry> listing) => Of(
        listing.FirstOrDefault(entry => entry.Key == OwnershipKeys.Affinity),
        listing.Where(one => OwnershipKeys.TryParseGroup(one.Key, out _)).Select(one => OwnershipRecords.DecodeGroup(one.Value.Span)));

    /// <summary>Groups that were held without the key are those of an earlier release, which had no rule.</summary>
    public static RecordedAffinity Of(ArbiterEntry? key, IEnumerable<GroupRecord> groups) => key is not null
        ? new(Encoding.UTF8.GetString(key.Value.Span))
        : groups.FirstOrDefault(group => group.Epoch != default) is { } held ? new(held.HasAffinity ? Lost : AffinityRule.None.Text)
        : default;

    /// <summary>Why a silo with some rule must not run; null if it may.</summary>
    public string? Refuse(AffinityRule own) => Text is null || Text == own.Text ? null : Text == Lost ? LostAdvice
        : $"Strong:Affinity is '{own}', but this installation's grains are grouped by '{Text}', and this silo would not find them: set it "
            + $"to '{Text}'. To change the rule, take a backup, and restore it with --affinity (docs/reference/locality.md).";
}
