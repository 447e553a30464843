namespace ActiveActive.Client.Shop;

/// <summary>The store credit of one customer.</summary>
/// <param name="Cents">How much; never below zero.</param>
/// <param name="Version">Grows by one with each change.</param>
public sealed record CustomerCredit(long Cents, long Version);

/// <summary>A transfer of store credit that has happened.</summary>
/// <param name="TransferId">Its id.</param>
/// <param name="From">The customer who gave.</param>
/// <param name="To">The customer who got.</param>
/// <param name="Cents">How much.</param>
/// <param name="FromCredit">What the one had right after it.</param>
/// <param name="ToCredit">What the other had right after it.</param>
public sealed record CompletedTransfer(
    string TransferId, string From, string To, long Cents, CustomerCredit FromCredit, CustomerCredit ToCredit);

/// <summary>Body of <c>PUT /shop/credit/{customer}</c>.</summary>
internal sealed record CreditCents(long Cents);

/// <summary>Body of <c>POST /shop/credit/transfers</c>.</summary>
internal sealed record TransferBody(string TransferId, string From, string To, long Cents);
