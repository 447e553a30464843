using ActiveActive;
using Shop.Contracts;

namespace Shop.Grains;

/// <summary>Checks what callers send against <see cref="ShopLimits"/>. A gateway checks too; a grain does not rely on it.</summary>
internal static class ShopRules
{
    /// <exception cref="InvalidRequestException">Not a legal quantity.</exception>
    public static void CheckQuantity(string field, long quantity, long least)
    {
        if (quantity < least || quantity > ShopLimits.Quantity)
            throw new InvalidRequestException(field, $"{field} is {quantity}; it must be {least} to {ShopLimits.Quantity}.");
    }

    /// <exception cref="InvalidRequestException">Not a legal amount of credit.</exception>
    public static void CheckCents(long cents, long least)
    {
        if (cents < least || cents > ShopLimits.CreditCents)
            throw new InvalidRequestException("cents", $"cents is {cents}; it must be {least} to {ShopLimits.CreditCents}.");
    }

    /// <exception cref="InvalidRequestException">A detail is out of range.</exception>
    public static void Check(ProductDetails? details)
    {
        if (details is null) throw new InvalidRequestException("details", "details are missing.");
        if (string.IsNullOrWhiteSpace(details.Name) || details.Name.Length > ShopLimits.NameLength || details.Name.Any(char.IsControl))
            throw new InvalidRequestException("name", $"name must be 1 to {ShopLimits.NameLength} characters without control characters.");
        if (!KeyText.IsWellFormed(details.Name)) throw new InvalidRequestException("name", "name is not well-formed Unicode.");
        if (details.PriceCents is < 0 or > ShopLimits.PriceCents)
            throw new InvalidRequestException("priceCents",
                $"priceCents is {details.PriceCents}; it must be 0 to {ShopLimits.PriceCents}.");
    }
}
