using System.Xml.Linq;

namespace ActiveActive.Operations.Web.Core;

/// <summary>The keys and revocations of a ring, in ASP.NET's documented storage format. A ring only grows. Pure.</summary>
internal static class RingElements
{
    private const string Activation = "activationDate";

    /// <summary>ASP.NET uses a key this long before it is due, in case clocks differ.</summary>
    private static readonly TimeSpan Skew = TimeSpan.FromMinutes(5);

    /// <summary>The time for all servers to learn a key.</summary>
    private static readonly TimeSpan Notice = TimeSpan.FromMinutes(1);

    /// <summary>All of them, each once. ASP.NET refuses a ring that has two keys with one id.</summary>
    public static XElement[] Union(IEnumerable<XElement> first, IEnumerable<XElement> second) =>
        [.. first.UnionBy(second, element => IdOf(element)?.ToString() ?? element.ToString(SaveOptions.DisableFormatting))];

    /// <summary>
    /// An element as it may join a ring. A key is put off while the ring has another that will do. So no server uses it before all know it,
    /// and of two servers that each make a first key, the later one takes the other's.
    /// </summary>
    public static XElement Admit(XElement element, IReadOnlyList<XElement> ring, DateTimeOffset now)
    {
        var due = now + Skew + Notice;
        if (IdOf(element) is null || DateOf(element, Activation) >= due || DateOf(element, "expirationDate") <= due) return element;
        // As ASP.NET chooses: if the last to become active is no good, it makes a key rather than go back.
        var current = ring.Where(key => IdOf(key) is not null && DateOf(key, Activation) <= now + Skew)
            .MaxBy(key => DateOf(key, Activation));
        if (current is null || DateOf(current, "expirationDate") <= due || ring.Any(one => Revokes(one, current))) return element;
        var later = new XElement(element);
        later.SetElementValue(Activation, due);
        return later;
    }

    private static Guid? IdOf(XElement element) => element.Name == "key" ? (Guid?)element.Attribute("id") : null;

    private static DateTimeOffset? DateOf(XElement element, string name) => (DateTimeOffset?)element.Element(name);

    private static bool Revokes(XElement element, XElement key) =>
        element.Name == "revocation" && (string?)element.Element("key")?.Attribute("id") is { } id
        && (id == "*" ? DateOf(key, "creationDate") < DateOf(element, "revocationDate") : Guid.Parse(id) == IdOf(key));
}
