namespace ActiveActive.EventHubs;

/// <summary>The hub did not accept the events in time. None is or will be stored, so a retry is safe.</summary>
[GenerateSerializer, Alias("aa.HubUnavailable")]
public sealed class HubUnavailableException(
    string message) : ActiveActiveException(ErrorSlugs.SiteUnavailable, CallOutcome.NotApplied, message);
