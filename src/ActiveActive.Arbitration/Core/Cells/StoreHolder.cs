using System.ComponentModel;
using ActiveActive.Protocol.Ownership;

namespace ActiveActive.Arbitration;

/// <summary>A holder's identity at a store.</summary>
/// <param name="Incarnation">The target store incarnation.</param>
/// <param name="Epoch">Its epoch.</param>
/// <param name="Nonce">Its nonce.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoreHolder(string Incarnation, Epoch Epoch, string Nonce);
