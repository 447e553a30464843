using ActiveActive;

namespace Shop.Contracts;

/// <summary>Valid ranges of all caller input. A value out of range is rejected and changes nothing.</summary>
public static class ShopLimits
{
    /// <summary>Longest key (SKU, cart, order, reservation) in bytes of UTF-8.</summary>
    public const int KeyBytes = KeyText.MaxBytes;

    /// <summary>Longest product name in characters.</summary>
    public const int NameLength = 200;

    /// <summary>Highest price in cents: ten million euros.</summary>
    public const long PriceCents = 1_000_000_000;

    /// <summary>Highest store credit that can be set, and highest transfer, in cents.</summary>
    public const long CreditCents = 1_000_000_000_000_000;

    /// <summary>
    /// Highest store credit that transfers can add up to: the most that JavaScript callers represent exactly. It is far above
    /// <see cref="CreditCents"/>, because a refusal tells the sender about the receiver's credit.
    /// </summary>
    public const long ReceivedCents = (1L << 53) - 1;

    /// <summary>Highest quantity in one line, reservation or stock figure.</summary>
    public const long Quantity = 1_000_000;

    /// <summary>Maximum distinct SKUs in one cart.</summary>
    public const int CartLines = 100;

    /// <summary>Maximum products in the catalogue.</summary>
    public const int CatalogueSize = 10_000;

    /// <summary>
    /// Maximum open reservations per SKU, including those of unconfirmed orders: they are part of the SKU's state, which is written as a
    /// whole.
    /// </summary>
    public const int OpenReservations = 1_000;

    /// <summary>Products in the list of best sellers.</summary>
    public const int BestSellers = 10;

    /// <summary>Maximum size of a test set.</summary>
    public const int SetItems = 10_000;

    /// <summary>Largest change of a test counter, up or down.</summary>
    public const long Delta = 1_000_000_000;
}
