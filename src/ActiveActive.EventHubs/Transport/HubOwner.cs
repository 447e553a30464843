using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace ActiveActive.EventHubs.Transport;

/// <summary>Whose a hub is (O7).</summary>
/// <param name="Name">The service and the site that writes it, as in <c>shop/a</c>.</param>
/// <param name="Installation">The id of their installation; null while it is unknown.</param>
[Experimental(Experiments.Providers), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct HubOwner(string Name, string? Installation);
