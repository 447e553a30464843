using System.Text;
using ActiveActive.Arbitration;

namespace ActiveActive.Silo.Streams;

/// <summary>One receiver of a shared stream.</summary>
/// <param name="Id">Orleans' id of the subscription.</param>
/// <param name="Consumer">The grain, or the client's object.</param>
/// <param name="Site">Where it has subscribed, if it can exist in each site; otherwise empty.</param>
/// <param name="Filter">What the provider's filter is told.</param>
/// <param name="From">The position at which it has subscribed.</param>
[GenerateSerializer, Immutable, Alias("aa.Subscriber")]
internal sealed record Subscriber(
    [property: Id(0)] Guid Id, [property: Id(1)] GrainId Consumer, [property: Id(2)] string Site, [property: Id(3)] string? Filter,
    [property: Id(4)] long From = 0)
{
    /// <summary>The twins of a site-local grain have one implicit subscription, but each its own position.</summary>
    public string Key => $"{Id:n}{Site}";
}

/// <summary>The explicit subscriptions of a stream.</summary>
/// <param name="IsImported">Whether Orleans' store must not be read again, even if there are none.</param>
/// <param name="All">The subscriptions.</param>
internal sealed record Subscribers(bool IsImported, IReadOnlyList<Subscriber> All)
{
    /// <inheritdoc cref="LogPage.Format"/>
    public const byte Format = 6;

    /// <exception cref="FormatException">They are none.</exception>
    public static Subscribers Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new BodyReader(bytes);
        if (reader.Byte() != Format) throw new FormatException("the subscriptions have a format that this version does not know.");
        var (isImported, all) = (reader.Flag(), new Subscriber[reader.Count(least: 54)]);
        for (var i = 0; i < all.Length; i++)
            all[i] = new(
                Guid.Parse(reader.Hex(32)), reader.Grain(), reader.Text(),
                reader.Bytes() is { IsEmpty: false } filter ? Encoding.UTF8.GetString(filter.Span) : null, reader.Long());
        reader.RequireEnd();
        return new(isImported, all);
    }

    public byte[] Encode()
    {
        var writer = new FieldWriter().Byte(Format).Byte(Convert.ToByte(IsImported));
        return writer.Each(All, one => writer.Raw(Encoding.ASCII.GetBytes($"{one.Id:n}")).Grain(one.Consumer)
            .Text(one.Site).Bytes(Encoding.UTF8.GetBytes(one.Filter ?? "")).Long(one.From)).ToArray();
    }
}
