using System.Globalization;

namespace ActiveActive.Protocol.Replication;

/// <summary>The name of a write that copies a grain from its old store.</summary>
/// <param name="Incarnation">Of the old store.</param>
/// <param name="Version">The grain's version there.</param>
/// <param name="Left">How many more writes the copy takes.</param>
internal readonly record struct CopyName(string Incarnation, long Version, int Left)
{
    /// <returns>Null for the name of any other write.</returns>
    public static CopyName? Parse(string name) => name.Split('/') is ["moved", var incarnation, var version, var left]
        && long.TryParse(version, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && int.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out var writes) ? new(incarnation, number, writes) : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"moved/{Incarnation}/{Version}/{Left}");
}
