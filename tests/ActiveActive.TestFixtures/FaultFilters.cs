namespace ActiveActive.Tests;

/// <summary>Call filters that see the platform's own calls too, to count them or to make them fail.</summary>
internal static class FaultFilters
{
    public static ISiloBuilder AddIncomingFault(this ISiloBuilder silo, IncomingGrainCallFilterDelegate filter) =>
        silo.AddIncomingGrainCallFilter(new Incoming(filter));

    public static ISiloBuilder AddOutgoingFault(this ISiloBuilder silo, OutgoingGrainCallFilterDelegate filter) =>
        silo.AddOutgoingGrainCallFilter(new Outgoing(filter));

    private sealed class Incoming(IncomingGrainCallFilterDelegate filter) : IIncomingGrainCallFilter, ISeesOwnCalls
    {
        public Task Invoke(IIncomingGrainCallContext context) => filter(context);
    }

    private sealed class Outgoing(OutgoingGrainCallFilterDelegate filter) : IOutgoingGrainCallFilter, ISeesOwnCalls
    {
        public Task Invoke(IOutgoingGrainCallContext context) => filter(context);
    }
}
