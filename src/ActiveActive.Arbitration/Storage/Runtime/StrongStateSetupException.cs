namespace ActiveActive.Arbitration;

/// <summary>Strong state is used or set up in a way that cannot work: thrown at start-up, with the remedy.</summary>
public sealed class StrongStateSetupException(string message, Exception? inner = null) : Exception(message, inner);
