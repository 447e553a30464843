using System.Reflection;
using ActiveActive.Replication;

namespace ActiveActive.Silo;

/// <summary>In a silo without replication: fails the activation of a grain with replicated state, and names the remedy.</summary>
internal sealed class RefusedReplicatedState : IAttributeToFactoryMapper<ReplicatedStateAttribute>
{
    public Factory<IGrainContext, object> GetFactory(ParameterInfo parameter, ReplicatedStateAttribute metadata) =>
        _ => throw new StateNotKeptException(
            $"{parameter.Member.DeclaringType} has the replicated state '{metadata.Name}', and Replication:Enabled is false in this silo. "
            + "If the state is new, start the launcher again, or write the deployment again; else set it to true in all silos.");
}
