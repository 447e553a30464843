#!/usr/bin/env python3
"""Breaks each safety rule that only whole silos exercise, and expects its test to fail. Takes up to an hour.

All mutants go into one build of a clone of HEAD, each behind an environment variable. The simulations have their own mutants."""
import argparse
import functools
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
STRONG, SILO = "src/ActiveActive.Arbitration", "src/ActiveActive.Orleans.Core"
REPLICATED, TRAFFIC = "src/ActiveActive.Replication", "src/ActiveActive.Traffic"
WEB = "src/ActiveActive.Operations/Web"
A_TEST_FAILED = 2
PROJECTS = [f"ActiveActive.{kind}Tests" for kind in ("", "Site", "Scenario", "Tool", "Campaign", "World")]


class Mutant(NamedTuple):
    name: str
    test: str
    file: str
    code: str
    broken: str  # MUTANT is true in the mutant; CODE is the code as it was


MUTANTS = [
    Mutant("S6-takes-over-at-once", "Successor_FindsAHeartbeat", f"{STRONG}/Core/Holder/GroupHolder.cs",
           "_predecessorUntil is null", "(MUTANT || CODE)"),
    Mutant("S6-takes-an-unlisted-successor-for-dead", "HandOver_ToASiloThatABystander", f"{STRONG}/Core/Silo/SiloOwnership.Failsafe.cs",
           "SessionOf(holder) is null", "!MUTANT && CODE"),
    Mutant("S6-trims-its-heartbeat", "Heartbeat_ThatALeaseRestsOn", f"{STRONG}/Core/Holder/GroupHolder.cs",
           "TrimmableBeforeHeartbeats", "MUTANT ? place : CODE"),
    Mutant("S6-asks-only-the-set", "Holder_ASiteIsOutOfTheSet", f"{STRONG}/Core/Holder/GroupHolder.Heartbeats.cs",
           "IsSentTo(member)", "MUTANT || CODE"),
    Mutant("S6-forces-an-unheard-store", "ForceTakeOver_StoreGetsNoHeartbeats", f"{STRONG}/Core/Silo/OwnershipOperations.cs",
           "!session.NoticesFenceAt(store.Site)", "!MUTANT && CODE"),
    Mutant("S6-ignores-the-far-arbiter", "Heartbeats_FarArbiterIsSilent", f"{STRONG}/Storage/Arbiter/Switching/SwitchingArbiter.cs",
           "time.GetElapsedTime(at) < timings.ChallengerSpan / 2", "(MUTANT || CODE)"),
    Mutant("S6-ignores-a-promotion", "Heartbeats_FarSiteIsPromoted", f"{STRONG}/Storage/Arbiter/Switching/SwitchingArbiter.cs",
           "_known?.Generation == issued.Value / RevisionsPerGeneration", "(MUTANT || CODE)"),
    Mutant("S34-judges-right-after-its-own-stall", "TakeOver_ByASiloThatWasStalled", f"{STRONG}/Core/Silo/SiloOwnership.cs",
           "plan.SentAt >= _deadline", "!MUTANT && CODE"),
    Mutant("S35-acknowledges-while-suspended", "Hold_ItsSessionWasEndedMeanwhile", f"{STRONG}/Core/Holder/GroupHolder.Suspension.cs",
           "now >= LeaseDeadline", "!MUTANT && CODE"),
    Mutant("S35-keeps-the-token-of-a-suspended-grain", "Grains_ArbiterIsAwayForMore", f"{STRONG}/Core/Subleases/Sublease.cs",
           "one.EndsWithLease", "!MUTANT && CODE"),
    Mutant("S14-is-its-own-guest", "Race_RedirectNamesThisSilo", f"{STRONG}/Core/Subleases/Sublease.cs",
           "holder.Silo == _incarnation?.Silo", "!MUTANT && CODE"),
    Mutant("S35-misses-a-logged-write", "Write_OfAGuestWhoseHolderDies", f"{STRONG}/Storage/Runtime/HeldGroup.cs",
           "RecordRequest.IsWriteId(e.Operation)", "!MUTANT && CODE"),
    Mutant("S35-repeats-events", "Write_ThatOnlyAddsEvents", f"{STRONG}/Storage/Records/RecordRequest.cs",
           "Envelope.Events is []", "MUTANT || CODE"),
    Mutant("G11-keeps-a-lost-sites-writes-to-itself", "Write_ThatReachedOneSurvivor", f"{REPLICATED}/AntiEntropy/AntiEntropyAgent.cs",
           "round > care.Round", "!MUTANT && CODE"),
    Mutant("S5-merges-without-operations", "Retry_AfterItsWriteCameThroughTheHub", f"{REPLICATED}/Core/Grain/GrainReplica.Archive.cs",
           "batch.State.Context.IsEmpty", "MUTANT || CODE"),
    Mutant("S5-keeps-its-archive-to-itself", "Retries_InASiteThatHasLostItsStore", f"{REPLICATED}/Shipping/OlderOperations.cs",
           "sent.Archived.Newest >= since", "!MUTANT && CODE"),
    Mutant("S5-sends-a-lost-operation", "Operation_WhoseWriteWasLost", f"{REPLICATED}/Core/Grain/SentOperations.cs",
           "record.Lost?.Contains(slot.At) != true", "(MUTANT || CODE)"),
    Mutant("S37-takes-either-row", "State_WhoseOldRowsDiffer", f"{STRONG}/Storage/Records/FormerRows.cs",
           "rows.Skip(1)", "MUTANT ? [] : CODE"),
    Mutant("O14-ignores-a-converter", "Converter_ThatAStateClassWouldDoWithout", f"{SILO}/Sharing/ConverterReport.cs",
           "grains.Options.IgnoredConverters.Contains(converter)", "MUTANT || CODE"),
    Mutant("O14-starts-unchecked", "Start_ThatIsRefused", f"{SILO}/Hosting/SiloStart.cs",
           "provider.GetRequiredService<StartCheck>().Require();", "if (!MUTANT) CODE"),
    Mutant("G3-redis-hub-reads-past-a-hole", "Stream_WithAHole", "src/ActiveActive.Redis/Hub/RedisHubReader.cs",
           "!StreamOffsets.Continues(buffer.Next, link)", "!MUTANT && CODE"),
    Mutant("G3-redis-hub-ignores-tags", "Server_GoesBackToAnOlderCopy", "src/ActiveActive.Redis/Core/StreamOffsets.cs",
           "entry.Previous + 1 == position", "(MUTANT ? NumberAt(entry.Offset) == NumberAt(position) : CODE)"),
    Mutant("G3-forgets-a-hub-lost-in-its-absence", "ReplicatedState_HubLosesEventsWhile", f"{REPLICATED}/Receiving/AppliedProgress.cs",
           "await HubFailurePolicy.AskForStateAsync", "if (!MUTANT) CODE"),
    Mutant("G2-compares-without-retired-lives", "RetiredLife_ThatOneSitesGrain", f"{REPLICATED}/AntiEntropy/AntiEntropyAgent.cs",
           "else if (repair.Comparison.Differences > 0)", "else if (!MUTANT && repair.Comparison.Differences > 0)"),
    Mutant("S15-imports-again-for-a-new-site", "SharedState_WasImportedBeforeASiteCame", f"{REPLICATED}/Facet/ReplicatedClassState.cs",
           "isFirst && site", "(MUTANT || isFirst) && site"),
    Mutant("S21-drops-the-third-store", "TakeOver_FromALostSite", f"{STRONG}/Core/Silo/SiloOwnership.Proposals.cs",
           "m.Site != lost", "!MUTANT && CODE"),
    Mutant("O5-removes-the-last-copy", "Remove_SiteHasTheOnlyCopy", f"{STRONG}/Storage/Sites/SiteList.cs",
           "listed.CountOnlyIn(site)", "(MUTANT ? 0 : CODE)"),
    Mutant("O5-admits-a-site-that-silos-do-not-know", "NewSite_ASiloDoesNotKnowIt", f"{STRONG}/Storage/Sites/SiteAdmission.cs",
           "listed.Unaware(engine.Site)", "MUTANT ? [] : CODE"),
    Mutant("O5-admits-a-second-site-of-one-name", "SecondSite_UnderTheName", f"{STRONG}/Storage/Store/StrongStoreAdmission.cs",
           "NeedsMark && recorded", "!MUTANT && CODE"),
    Mutant("O5-repairs-without-a-store", "Repair_ThreeSites", "src/Operator/Ownership/PowerLossRepair.cs",
           "listed.Known.Except", "listed.Known.Where(_ => !MUTANT).Except"),
    Mutant("O5-repairs-without-a-removed-store", "Repair_ASiteIsMarkedAsRemoved", "src/Operator/Ownership/PowerLossRepair.cs",
           "Without]", "(MUTANT ? listed.Removed : Without)]"),
    Mutant("T3-overlooks-a-removed-site-that-serves", "BoundedRead_ARemovedSiteStillServes", f"{TRAFFIC}/Sessions/SettledSites.cs",
           "clusters[other].Current is not { Gateways.Connected: > 0 }", "(MUTANT || CODE)"),
    Mutant("T1-forwards-a-write-twice", "Request_ThatMayHaveArrived", "src/ActiveActive.Gateway/Application/ForwardedRequest.cs",
           "isRead && body is not null", "(MUTANT || isRead) && body is not null"),
    Mutant("T1-lets-the-handler-repeat-a-write", "Write_ItsServerClosesWithoutAnswering",
           "src/ActiveActive.Gateway/Application/ForwardedRequest.cs", "|| !isRead", "|| (!MUTANT && !isRead)"),
    Mutant("S22-cuts-after-its-pause", "Cut_CallerWritesToEachGroupInTurn", f"{STRONG}/Core/Holder/GroupHolder.Cuts.cs",
           "Committed <= pause.Place", "MUTANT || CODE"),
    Mutant("S22-keeps-entries-after-the-cut", "Promotion_AfterAnyFaults", f"{STRONG}/Far/Following/FarStore.cs",
           "log.Last == place", "MUTANT || CODE"),
    Mutant("S22-forgets-a-waiting-copy", "Promotion_AfterAnyFaults", f"{STRONG}/Far/Following/FollowerTerm.cs",
           "_groups.Select(g => g.Cut)", "_groups.Select(g => MUTANT ? g.Cut with { Copy = null } : g.Cut)"),
    Mutant("S23-starts-without-the-far-arbiter", "Silo_StartsWhileTheFarArbiterIsAway", f"{STRONG}/Core/Far/Authority.cs",
           "atFar is not null || cityRuns", "MUTANT || CODE"),
    Mutant("S23-reuses-revisions", "Transaction_ReadBeforeAPromotion", f"{STRONG}/Storage/Arbiter/Switching/SwitchingArbiter.cs",
           "first == 0", "MUTANT || CODE"),
    Mutant("S23-reads-the-replaced-arbiter", "Listing_CityHasReturnedSince", f"{STRONG}/Storage/Arbiter/Switching/SwitchingArbiter.cs",
           "read.IsAvailable && await", "!MUTANT && CODE"),
    Mutant("S23-writes-to-the-replaced-arbiter", "Change_ReturnHasBegunSince", f"{STRONG}/Storage/Arbiter/Switching/SwitchingArbiter.cs",
           "commit.Status == ArbiterCommitStatus.Committed", "!MUTANT && CODE"),
    Mutant("S24-refills-before-the-list", "City_Returns_IsFenced", f"{STRONG}/Core/Silo/SiloOwnership.Sites.cs",
           "!Authority.Fenced.Contains(site)", "(MUTANT || CODE)"),
    Mutant("S24-claims-before-the-fence", "Group_IsOpenedBeforeTheCityIsFenced", f"{STRONG}/Core/Silo/SiloOwnership.Proposals.cs",
           "!KnowsFencesFor(revision)", "(!MUTANT && CODE)"),
    Mutant("S25-ignores-the-bound", "Read_AllowsStaleness_IsAnswered", f"{STRONG}/Far/Following/FollowerTerm.cs",
           "shown.Age(_parts.Time) > bound", "(!MUTANT && CODE)"),
    Mutant("S25-ignores-the-session", "Read_AllowsStaleness_IsAnswered", f"{TRAFFIC}/Sessions/RecencyRouter.cs",
           "is var age && age < bound", "CODE && !MUTANT"),
    Mutant("G3-forgets-the-other-site", "Store_EmptiedUnderRunningSilos", f"{REPLICATED}/Sites/SiteRegistry.cs",
           "Concat(forgotten)", "Concat(MUTANT ? [] : forgotten)"),
    Mutant("G10-trusts-a-late-write", "Write_ThatReachesTheOldStoreLate", f"{REPLICATED}/Store/GrainCommits.cs",
           "copy.Version >= commit.Version", "MUTANT || CODE"),
    Mutant("G10-outlives-its-lease", "Write_ThatReachesTheOldStoreLate", f"{REPLICATED}/Shards/ShardLeases.cs",
           "!Covers(route)", "!MUTANT && CODE"),
    Mutant("G10-drops-the-outbox", "Write_ThatReachesTheOldStoreLate", f"{REPLICATED}/Shards/ArrivingGrains.cs",
           "grain.Delta.IsEmpty", "MUTANT || CODE"),
    Mutant("G10-copies-for-an-earlier-move", "Copy_ThatStalledUntilALaterMove", f"{REPLICATED}/Shards/ArrivingGrains.cs",
           "Arrival != route.Arrival", "CODE && !MUTANT"),
    Mutant("O2-waits-for-an-ended-incarnation", "Partition_RegainedUnderANewIncarnation", f"{REPLICATED}/Shipping/PartitionRelay.cs",
           "_hasReserved = false;", "_hasReserved &= MUTANT;"),
    Mutant("O3-begins-a-fault-at-two-clients", "Begin_IsTakenByOneClient", "src/ActiveActive.Gateway/Admin/Drills/FaultAsk.cs",
           "other != answer.Client", "!MUTANT && CODE"),
    Mutant("O3-excuses-grains-while-replication-lags", "Replicated_AGrainChangesEverywhere",
           "src/ActiveActive.Drills/Verify/ReplicatedVerifier.cs",
           "sites.All(", "MUTANT || CODE"),
    Mutant("O4-copies-before-the-refill", "Save_WhileAPartitionWaitsForItsRefill", f"{REPLICATED}/Backup/RefillStanding.cs",
           "inbox[0].WholeUnder == incarnation", "MUTANT || CODE"),
    Mutant("routing-ignores-the-silo", "Calls_OfReplicatedAndStrongGrains", f"{TRAFFIC}/Silos/SiloRouter.cs",
           "_silos.To(grain, placement, affinity)", "MUTANT ? null : CODE"),
    Mutant("routing-overtakes-a-call", "Bucket_WithACallUnderWay", f"{TRAFFIC}/Silos/SenderBuckets.cs",
           "bucket.Calls++ > 0", "(CODE && !MUTANT)"),
    Mutant("routing-overtakes-a-one-way-call", "Bucket_AfterAOneWayCall", f"{TRAFFIC}/Silos/SenderBuckets.cs",
           "now < bucket.BusyUntil", "(CODE && !MUTANT)"),
    Mutant("S14-ignores-the-lease", "Lease_HasRunOutUnnoticed", f"{STRONG}/Adapter/Placement/ActivationLease.cs",
           "Engine.Serves(held)", "(MUTANT || CODE)"),
    Mutant("S30-takes-a-write-from-a-paused-silo", "Guest_FallsSilentDuringACall", f"{STRONG}/Core/Subleases/Roster.cs",
           "if (!Has(booking.Grain, booking.Activation))", "if (!MUTANT && !Has(booking.Grain, booking.Activation))"),
    Mutant("S30-goes-on-after-an-unknown-write", "Write_OfAGuest_LosesItsAnswer", f"{STRONG}/Adapter/Subleases/ActivationRecords.cs",
           "lease.GiveUp();", "if (!MUTANT) CODE"),
    Mutant("S30-recalls-no-guest", "HandOver_ToTheOtherSite_LetsGuestsSave", f"{STRONG}/Adapter/Handover/GroupHandOvers.cs",
           "recalls ? [group]", "!MUTANT && CODE"),
    Mutant("S30-refuses-a-carried-etag", "HandOver_AfterDeliveredEventsWereDropped", f"{STRONG}/Storage/Records/HeldRecords.cs",
           "else if (Resumes)", "else if (!MUTANT && Resumes)"),
    Mutant("S30-drops-the-version", "NewVersion_InOneSilo", f"{STRONG}/Adapter/Calls/SiteLinkCalls.cs",
           "target.Version", "MUTANT ? null : CODE"),
    Mutant("S31-shows-our-calls", "Filters_InSilosGrainsAndFrontEnds", f"{STRONG}/Adapter/Calls/ApplicationBoundary.cs",
           "grain is StrongRelay || OwnCalls.Includes(context.Request)", "!MUTANT && (CODE)"),
    Mutant("S31-exempts-a-client", "Calls_OfAClientThatTheFilterTurnsAway", f"{STRONG}/Adapter/Calls/ApplicationBoundary.cs",
           "!CallSource.IsInSilo(source)", "!MUTANT && CODE"),
    Mutant("S36-crosses-without-its-source", "Calls_OfEachKindFromTheOtherSite", f"{STRONG}/Adapter/Calls/SiteLinkCalls.cs",
           "CallSource.State(Target, Source);", "if (!MUTANT) CODE"),
    Mutant("S36-resends-as-the-silo", "Calls_ThatWaitForTheirOwner", f"{STRONG}/Adapter/Calls/RedirectedCalls.cs",
           "CallSource.State(reference.GrainId, source);", "if (!MUTANT) CODE"),
    Mutant("S36-believes-a-client", "Source_StatedByAClient", "src/ActiveActive.Abstractions/Calls/CallSource.cs",
           "IsInSilo(call.SourceId)", "(MUTANT || CODE)"),
    Mutant("S36-believes-the-application", "Source_StatedByAClient", f"{STRONG}/Adapter/Calls/NotedCalls.cs",
           "!CallSource.NeedsReplacing", "MUTANT || CODE"),
    Mutant("S36-delivers-as-the-stream", "Events_OfAStream_ComeFrom", f"{SILO}/Streams/Delivery.cs",
           "CallSource.ActAs(stream.Orleans.Agent);", "if (!MUTANT) CODE"),
    Mutant("S15-ignores-the-etag", "Provider_WritersInBothSitesWithOneETag", f"{STRONG}/Storage/Records/HeldRecords.cs",
           "write.ETag == StateRecord.AnyETag", "MUTANT || CODE"),
    Mutant("S15-keeps-an-old-etag", "Provider_WritersInBothSitesWithOneETag", f"{STRONG}/Storage/Cells/StrongCell.Queue.cs",
           "batch.Shared, index, null", "batch.Shared, index, MUTANT ? _eTag : null"),
    Mutant("S26-overtakes-its-own-call", "Pacer_CallIsStarting", f"{STRONG}/Storage/Waiting/Pacer.cs",
           "Waiting == 0", "(MUTANT || CODE)"),
    Mutant("S26-starves-a-handover", "Pacer_ThousandsOfSendersWait", f"{STRONG}/Storage/Waiting/Pacer.cs",
           "sender == Deactivations", "!MUTANT && CODE"),
    Mutant("S9-ticks-after-a-handover", "Race_GroupIsHandedOverAfterAReminder", f"{STRONG}/Core/Admission/GroupAdmission.cs",
           "IsServedBy(holder, silo, now)", "(MUTANT || CODE)"),
    Mutant("S9-takes-an-outdated-handle", "Handle_FromBeforeTheLastRegistration", f"{STRONG}/Core/Reminders/ReminderAgenda.cs",
           "Version is not null && handle", "!MUTANT && CODE"),
    Mutant("S12-forgets-a-slow-call", "Race_EarlierCallIsSlowToComeBack", f"{STRONG}/Core/Admission/Departure.cs",
           "(null, !IsEarlier(call))", "(MUTANT ? _lookedAt : null, !IsEarlier(call))"),
    Mutant("S16-replays-into-the-snapshot", "Activation_AfterASnapshot", f"{SILO}/Journals/EventJournal.cs",
           "view, head.End,", "view, head.End - (MUTANT ? 1 : 0),"),
    Mutant("S16-commits-without-pages", "Log_LargerThanAState", f"{STRONG}/Storage/Pages/PagedLog.cs",
           "i < pages.Count", "!MUTANT && CODE"),
    Mutant("S17-sleeps-after-a-takeover", "Events_UndeliveredWhenTheirSiteIsLost", f"{SILO}/Streams/StreamBacklog.cs",
           "if (!_isListed)", "if (!MUTANT && !_isListed)"),
    Mutant("S17-takes-both-readers", "EventHub_ReadByBothSites", f"{SILO}/Streams/StreamBacklog.cs",
           "next.Has(read)", "!MUTANT && CODE"),
    Mutant("S17-reads-a-broker-out-of-turn", "Events_AreInTheOneBrokerOfBothSites", f"{SILO}/Streams/BrokerIntake.cs",
           "await _turn.AskAsync(_reader, WasEmpty)", "(CODE, MUTANT) is (var answer, false) ? answer : TurnAnswer.Read"),
    Mutant("S17-reads-one-log-twice", "Receivers_OfOneLog", f"{SILO}/Streams/BrokerIntake.cs",
           "trail.Has(batch, _unsent.DigestOf)", "!MUTANT && CODE"),
    Mutant("S17-takes-a-live-readers-turn", "Holder_IsSilentSinceTheRecordWasRead", f"{SILO}/Streams/Core/QueueTurn.cs",
           "now - _heard >= Lease", "MUTANT || CODE"),
    Mutant("S17-overtakes-the-old-queue", "Events_AreInTheOneBrokerOfBothSites", f"{SILO}/Streams/StreamPublishers.cs",
           "after is not null", "!MUTANT && CODE"),
    Mutant("S18-commits-without-events", "Site_LostBetweenAHandlersWrite", f"{STRONG}/Storage/Cells/StrongCell.Queue.cs",
           "envelope.Around(body.State)", "(MUTANT ? envelope with { Events = [] } : envelope).Around(body.State)"),
    Mutant("S18-skips-the-store", "Site_LostBetweenAHandlersWrite", f"{STRONG}/Outbox/OutboxRecovery.cs",
           "Take(cell.Whole());", "if (!MUTANT) CODE"),
    Mutant("S18-overlooks-a-transaction", "Transaction_CommittedButNeverTold", f"{STRONG}/Outbox/OutboxRecovery.cs",
           "PreparedState.TryDecode(stored)?.After", "(MUTANT ? null : CODE)"),
    Mutant("S18-overtakes-a-commit", "Commits_EndingOutOfOrder", f"{STRONG}/Core/Outbox/OutboxOrder.cs",
           "first.IsCommitted is not null", "(MUTANT || CODE)"),
    Mutant("S18-trusts-half-a-change", "Change_ThatThrows_LeavesNeither", f"{STRONG}/Adapter/Placement/StrongActivation.cs",
           "IsDistrusted = true;", "IsDistrusted = !MUTANT;"),
    Mutant("S19-commits-without-receipt", "Site_LostBetweenAHandlersWrite", f"{STRONG}/Adapter/Outbox/CommitScope.cs",
           "receipt is { } own ? [own]", "!MUTANT && CODE"),
    Mutant("S19-overlooks-a-prepared-receipt", "Receipt_StillPrepared", f"{STRONG}/Adapter/Placement/StrongActivation.cs",
           "facet.ParticipantIfAny is { IsInDoubt: true }", "!MUTANT && CODE"),
    Mutant("S19-commits-twice", "Handler_WithTransactions", f"{STRONG}/Adapter/Outbox/CommitScope.cs",
           "IsHandler && _hasWritten", "!MUTANT && CODE"),
    Mutant("S20-opens-a-released-epoch", "Group_WhoseReleaseIsOnItsWay", f"{STRONG}/Core/Silo/SiloOwnership.Proposals.cs",
           "_opened[group] = record.Epoch;", "if (!MUTANT) CODE"),
    Mutant("S20-backs-up-two-moments", "Backup_OfStoresThatAreNeverStill", f"{STRONG}/Storage/Backup/StrongBackup.cs",
           "log.First.EndsAs(log.Second)", "MUTANT || CODE"),
    Mutant("S26-refuses-a-burst", "LastSilo_StopsWithMoreSaves", f"{STRONG}/Storage/Waiting/WaitingWork.cs",
           "<= _most", "CODE && !MUTANT"),
    Mutant("S26-drops-one-way-calls", "OneWayCalls_QueuedWhenTheirSiteStops", f"{STRONG}/Adapter/Calls/StrongRedirects.cs",
           "oneWay.Keep(", "if (!MUTANT) CODE"),
    Mutant("S26-waits-for-no-owner", "Call_ItsOwnerIsLost_Waits", f"{STRONG}/Adapter/Calls/RedirectedCalls.cs",
           "refusal.Awaited == called.GrainId", "!MUTANT && CODE"),
    Mutant("S26-skips-a-refused-event", "Backlog_OfASubscriberThatIsSlowOrRefused", f"{SILO}/Streams/Delivery.cs",
           "StrongRefusals.IsNotItsOwn(error)", "(!MUTANT && CODE)"),
    Mutant("S26-skips-the-rest-of-a-batch", "Batch_ItsSubscriberResumes", f"{SILO}/Streams/Core/Handshake.cs",
           "Position < current", "(MUTANT || CODE)"),
    Mutant("S27-leaves-writes-behind", "LastSilo_StopsWithMoreSaves", f"{REPLICATED}/Shipping/LastShipment.cs",
           "!peers.All.Any()", "MUTANT || CODE"),
    Mutant("S27-leaves-the-far-site-behind", "City_StopsInOrder", f"{STRONG}/Adapter/Handover/GracefulStop.cs",
           "!far.IsNone", "!MUTANT && CODE"),
    Mutant("S27-hides-what-is-left", "Silo_Stops_TellsInItsLog", f"{STRONG}/Adapter/Handover/GroupHandOvers.Stop.cs",
           "rest.Unsaved.Count + stop.Unsaved", "MUTANT ? 0 : CODE"),
    Mutant("S28-serves-a-lost-state-as-empty", "States_VanishFromOneStore", f"{STRONG}/Storage/Runtime/CellLoader.cs",
           "!own.IsDeleted", "MUTANT || CODE"),
    Mutant("S28-takes-silence-for-new", "Grain_OnlyReadMeanwhile", f"{STRONG}/Storage/Runtime/CellLoader.cs",
           "isSure || own.Place > 0", "MUTANT || CODE"),
    Mutant("S28-overwrites-the-returning-copy", "Grain_WritesMeanwhile", f"{STRONG}/Storage/Copies/PresumedStates.cs",
           "!copy.State.IsEmpty &&", "!MUTANT && CODE"),
    Mutant("S37-takes-two-databases-for-one", "TwoDatabases_ThatCannotBeListed", f"{SILO}/Import/DatabaseMarks.cs",
           "found?.State?.Id == id", "MUTANT || CODE"),
    Mutant("S37-completes-despite-a-row", "Record_PassLeavesARowOut", f"{SILO}/Import/Core/ImportRecord.cs",
           "pass.Obstacle is not null", "!MUTANT && CODE"),
    Mutant("S37-clears-without-a-mark", "Database_ThatIsComplete", f"{SILO}/Import/SharedImports.cs",
           "await IsAskedAsync(site, former) &&", "!MUTANT && CODE"),
    Mutant("O7-takes-another-installations-event", "Event_OfAnotherInstallation", f"{REPLICATED}/Envelopes/SignedEvents.cs",
           "HasEarlierRelease: false }", "CODE && !MUTANT"),
    Mutant("O7-signs-before-it-has-an-id", "Installation_WithoutAnId", f"{SILO}/Installations/SiloInstallation.cs",
           "Id is null &&", "!MUTANT && CODE"),
    Mutant("O11-overwrites-plain-orleans", "ExportAndCancel_AfterPlainOrleans", f"{SILO}/Export/SurveyedRows.cs",
           "if (rows is null)", "if (MUTANT || rows is null)"),
    Mutant("O11-trusts-a-row-it-has-not-written", "Export_WasCutShort", f"{SILO}/Export/ExportStep.cs",
           "!Surveyed.Contains(digest)", "!MUTANT && CODE"),
    Mutant("O11-gives-up-a-failing-provider", "Partial_ProviderRefusesOneRow", f"{SILO}/Export/TableTrial.cs",
           "return isWritten;", "return MUTANT || isWritten;"),
    Mutant("S28-overlooks-a-missing-copy", "States_VanishFromOneStore", f"{STRONG}/Storage/Copies/CopyComparison.cs",
           "copies.Length < _set.Length", "!MUTANT && CODE"),
    Mutant("S28-guesses-the-good-copy", "Verdict_OnCopiesThatDiffer", f"{STRONG}/Core/Copies/CopyVerdict.cs",
           "2 * best.Count(copy.IsSameAs) > best.Length", "MUTANT || CODE"),
    Mutant("S29-uses-positions-again", "Stream_AfterAPromotionThatLost", f"{SILO}/Streams/StreamBacklog.cs",
           "Progress.MayHaveGoneBack(cells.Epoch)", "!MUTANT && CODE"),
    Mutant("O7-takes-another-services-arbiter", "Silo_OnAnothersStoreOrArbiter", f"{STRONG}/Core/Stores/InstallationView.cs",
           "own != service", "!MUTANT && CODE"),
    Mutant("O7-takes-another-sites-store", "Silo_OnAnothersStoreOrArbiter", "src/ActiveActive.Store/Labels/StoreLabel.cs",
           "found.Name != Name", "!MUTANT && CODE"),
    Mutant("O8-keeps-notes-per-store", "Site_OnANewStoreAndWithoutSharing", f"{REPLICATED}/Evolution/NoteKeeper.cs",
           "arbiter.Value", "(MUTANT ? null : CODE)"),
    Mutant("O9-trusts-the-sequence", "Sequence_BehindItsTable", "src/ActiveActive.PostgreSql/Connection/PostgresCheck.cs",
           "!await IsSequenceBehindAsync()", "MUTANT || CODE"),
    Mutant("O9-probes-past-a-lock", "Probe_WhileATableOfStatesIsLocked", "src/ActiveActive.PostgreSql/Strong/PostgresStrongData.cs",
           "PostgresStore.StrongTables", "MUTANT ? null : CODE"),
    Mutant("V1-trusts-a-store-out-of-sync", "Staleness_WhileTheSitesAreCut", f"{SILO}/Views/ViewedStrongStates.cs",
           "lives.Contains((head.Group, head.Life))", "MUTANT || CODE"),
    Mutant("V1-ignores-a-silent-site", "Staleness_WhileTheSitesAreCut", f"{SILO}/Views/ViewedReplicatedStates.cs",
           "ages.Contains(null)", "!MUTANT && CODE"),
    Mutant("O11-leaves-a-cleared-states-row", "Export_OfEveryKindOfData", f"{SILO}/Export/ProviderWriter.cs",
           "if (!isThere ||", "if (MUTANT || !isThere ||"),
    Mutant("O11-activates-after-the-export", "Export_OfEveryKindOfData", f"{STRONG}/Adapter/Export/PausedGrains.cs",
           "Engine.Export.RequireOpen();", "if (!MUTANT) CODE"),
    Mutant("O11-closes-before-grains-have-saved", "Drain_GrainActivatesAsItCloses", "src/Operator/Export/Drain.cs",
           "&& _begun == begun", "&& (MUTANT || _begun == begun)"),
    Mutant("O11-writes-despite-what-it-names", "Export_WithDataThatCannotBeCarried", "src/Operator/Export/ExportTally.cs",
           "!isPartial &&", "!MUTANT && CODE"),
    Mutant("O11-writes-two-states-to-one-row", "Export_OfStatesThatSqlKeepsInOneRow", f"{SILO}/Export/ExportStep.cs",
           "disputed.Contains(claim.Row)", "!MUTANT && CODE"),
    Mutant("O11-lets-old-rows-come-back", "Export_ToADatabaseThatTheSitesNoLongerRead", f"{SILO}/Export/OldRows.cs",
           "step.Find(tables.ClaimOf(row, id).Row)", "!MUTANT && CODE"),
    Mutant("O11-starts-unpaused-without-the-arbiter", "Pause_ASiloStartsWithoutTheArbiter", f"{STRONG}/Storage/Export/ExportPause.cs",
           "_presumed = record", "_presumed = MUTANT ? _presumed : record"),
    Mutant("O11-imports-its-own-export", "ReplicatedState_WasExportedBeforeASiteCame", f"{REPLICATED}/Facet/ReplicatedClassState.cs",
           "of.AreSame(row, state)", "!MUTANT && CODE"),
    Mutant("O11-imports-an-older-export", "ReplicatedState_WasExportedBeforeASiteCame", f"{REPLICATED}/Facet/ReplicatedClassState.cs",
           "!former.WereExported", "MUTANT || CODE"),
    Mutant("O11-forgets-the-export-in-a-restore", "Restore_OfABackupAfterAnExport", "src/Operator/Backup/BackupNotes.cs",
           "backup.WasExported", "!MUTANT && CODE"),
    Mutant("O11-overwrites-a-row-that-no-plan-named", "Write_MeetsASiteLocalRow", f"{SILO}/Export/ProviderWriter.cs",
           "step is { Pass: ExportPass.Write, IsPartial: false }", "!MUTANT && CODE"),
    Mutant("O11-takes-one-database-for-two", "Export_ToOneDatabaseUnderTwo", f"{SILO}/Export/ProviderTables.cs",
           "_tried = same;", "if (!MUTANT) CODE"),
    Mutant("O11-trusts-an-unknown-provider", "Export_FailsHalfway", f"{SILO}/Export/ProviderTables.cs",
           "!OrleansRegistrations.IsOrleans(state.Row.Storage.GetType().Assembly)", "(!MUTANT && CODE)"),
    Mutant("O11-overwrites-a-site-local-row", "Export_OverTheSqlRowOfASiteLocalState", f"{SILO}/Export/ProviderTables.cs",
           "state.IsSiteLocal &&", "!MUTANT && CODE"),
    Mutant("O11-lets-a-factorys-rows-come-back", "Export_ToADatabaseThatTheSitesNoLongerRead", f"{SILO}/Export/OldRows.cs",
           "else NameUndeclared(step);", "else if (!MUTANT) NameUndeclared(step);"),
    Mutant("S12-cuts-a-slow-save-off", "OnDeactivate_IsSlowButWithinOrleansTimeout", f"{STRONG}/Core/Admission/Departure.cs",
           "(isSaving || atGuests > 0)", "!MUTANT && CODE"),
    Mutant("S12-migrates-for-a-silo", "Relay_BesideTheHolder", f"{STRONG}/Core/Admission/GroupAdmission.cs",
           "call is { IsFromSilo: true, Caller: not Caller.Nobody }", "!MUTANT && CODE"),
    Mutant("S12-keeps-its-own-stale-address", "Relay_ThatHasWithdrawn", f"{STRONG}/Adapter/Placement/RelayLife.cs",
           "fate != ActivationFate.Ends", "!MUTANT && CODE"),
    Mutant("S12-leaves-a-stale-address", "Redirect_OfARelayBesideTheHolder", f"{STRONG}/Adapter/Calls/StrongRedirects.cs",
           "fate == ActivationFate.Withdraws", "!MUTANT && CODE"),
    Mutant("S12-joins-stuck-migrations", "OneWayCall_WhileAnotherGrainIsSlow", f"{STRONG}/Adapter/Placement/RelayMigrations.cs",
           "engine.Now < _stuckUntil", "!MUTANT && CODE"),
    Mutant("S12-forwards-to-itself-as-it-stops", "Stop_WhileTheDirectoryHasEnded", f"{STRONG}/Adapter/Handover/GracefulStop.cs",
           "StoppingLocator.Install(services);", "if (!MUTANT) CODE"),
    Mutant("S12-calls-a-successor-that-has-left", "Call_OfASiloWhoseSuccessorHasLeftToo", f"{STRONG}/Adapter/Calls/DirectCalls.cs",
           "!stop.HasSiteLeft", "MUTANT || CODE"),
    Mutant("S12-stop-waits-for-a-slow-guest", "Departure_OnlyGrainsThatMayStay", f"{STRONG}/Core/Admission/Departure.cs",
           "IsHeldUp && busy == MayStay?.Busy", "!MUTANT && CODE"),
    Mutant("S12-stop-moves-all-groups-together", "Stop_OfASitesLastSilo_WithASlowSave", f"{STRONG}/Adapter/Handover/GroupHandOvers.Stop.cs",
           "!stop.HasTried(held)", "!MUTANT && CODE"),
    Mutant("S12-lull-lets-long-polls-in", "Move_OfAGroupWithLongPolls", f"{STRONG}/Core/Admission/GroupAdmission.cs",
           "Lull?.HoldsBack(call) == true", "!MUTANT && CODE"),
    Mutant("S12-polls-keep-a-group-away", "Move_OfAGroupWhosePollsCannotBeHeldBack", f"{STRONG}/Adapter/Handover/GroupHandOvers.cs",
           "obstacle.IsPoll", "!MUTANT && CODE"),
    Mutant("S12-lull-holds-back-a-grain", "HoldsBack_ACallThatAGrainAwaits", f"{STRONG}/Core/Admission/Lull.cs",
           "call is { Caller: Caller.Silo or", "(MUTANT ? call with { WorkBegan = null } : call) is { Caller: Caller.Silo or"),
    Mutant("S12-loses-locks-with-an-entry", "Transaction_WhoseGrainsHadTheirEntries", f"{STRONG}/Adapter/Placement/DirectoryEntries.cs",
           "grain.SetComponent<PlacementStrategy>(SystemTargetPlacementStrategy.Instance);", "if (!MUTANT) CODE"),
    Mutant("S12-stream-takes-all-the-time", "Stop_WithAnOpenStream", f"{SILO}/Hosting/RequestDrain.cs",
           "limit.CancelAfter(share);", "if (!MUTANT) CODE"),
    Mutant("S12-drain-misses-an-unplaced-call", "Race_ACallIsStillBeingPlaced", "src/ActiveActive.Abstractions/Stopping/CallerDrain.cs",
           "earlier.Contains(call.Identity)", "!MUTANT && CODE"),
    Mutant("O13-stumbles-over-half-a-renewal", "Certificates_KeyIsReplacedFirst", "src/ActiveActive.SiteLink/Certificates/PemPair.cs",
           "catch (ArgumentException mismatch)", "CODE when (!MUTANT)"),
    Mutant("T9-loses-a-reused-stream", "Request_OnAStreamThatIsStillMarked", "src/ActiveActive.Operations/Endpoints/ReusedStreams.cs",
           "Mark(context, isQueued: false);", "if (!MUTANT) CODE"),
    Mutant("S12-client-loses-its-silo-too-soon", "Call_ThroughASiloThatStops", f"{SILO}/Hosting/SiloSetup.cs",
           "ClientDrain.AddTo(silo);", "if (!MUTANT) CODE"),
    Mutant("S12-client-is-told-too-late", "Call_WhoseSiloLeavesTheMembers", f"{SILO}/Hosting/ClientDrain.cs",
           "await Task.WhenAll(Clients.Select(AnnounceAsync)).ConfigureAwait(false);", "if (!MUTANT) CODE"),
    Mutant("S12-client-closes-with-open-calls", "Call_WhoseSiloLeavesTheMembers", f"{TRAFFIC}/Silos/OpenCalls.cs",
           "ClientStopInternals.StopSending(client, gateway);", "if (!MUTANT) CODE"),
    Mutant("S12-client-is-told-only-once", "Call_WhoseSiloLeavesTheMembers", f"{SILO}/Hosting/ClientDrain.cs",
           "RemindAsync(share, cancellationToken).Ignore();", "if (!MUTANT) CODE"),
    Mutant("S12-client-calls-a-site-that-stops", "Calls_WhileAllSilosOfASiteStop", f"{TRAFFIC}/Clients/CallRouter.cs",
           "cluster.StoppingSilos.AreAll", "!MUTANT && CODE"),
    Mutant("S12-client-doubts-after-any-close", "Call_RefusedWhileAnotherSiloStops", f"{TRAFFIC}/Failures/CallFailures.cs",
           "!before.NoneTornUntil(after)", "MUTANT ? !before.NoneClosedUntil(after) : CODE"),
    Mutant("S12-client-trusts-a-torn-write", "Call_RefusedAfterItsWriteWasTorn", f"{TRAFFIC}/Clients/WatchedTransport.cs",
           "if (_isUnflushed) torn();", "if (_isUnflushed && !MUTANT) torn();"),
    Mutant("deploy-overwrites-an-edited-file", "Again_WhenBothChangedAFile", "src/LocalWorld/Deploying/DeploymentFolder.cs",
           "found is null || found == written", "MUTANT || CODE"),
    Mutant("deploy-makes-other-secrets", "Again_InACloneWithoutTheSecrets", "src/LocalWorld/Deploying/DeploymentFolder.cs",
           "_record is { HasSecrets: true }", "!MUTANT && CODE"),
    Mutant("deploy-starts-on-an-empty-store", "Release_ThatWouldNotFindTheData", "src/LocalWorld/Deploying/DeploymentPlan.cs",
           "Choices.Store != earlier.Choices.Store", "!MUTANT && CODE"),
    Mutant("S32-records-no-rule", "FirstClaims_OfSilosWithDifferentRules", f"{STRONG}/Core/Silo/SiloOwnership.Affinity.cs",
           "_view.Affinity.Text is null", "!MUTANT && CODE"),
    Mutant("S32-serves-under-another-rule", "Groups_ThatAnEarlierReleaseHasHeld", f"{STRONG}/Core/Silo/SiloOwnership.cs",
           "EndUnderOtherAffinity();", "if (!MUTANT) CODE"),
    Mutant("S32-lets-earlier-releases-in", "Groups_WhoseRuleWasDeleted", f"{STRONG}/Core/Silo/SiloOwnership.Affinity.cs",
           "!Affinity.IsNone", "!MUTANT && CODE"),
    Mutant("S32-books-a-grain-of-another-group", "Silo_ThatHasStartedWithAnotherRule", f"{STRONG}/Adapter/Subleases/GuestDesk.cs",
           "Array.Exists(renewal.Arriving", "!MUTANT && CODE"),
    Mutant("S32-reads-a-state-of-another-group", "Silo_ThatHasStartedWithAnotherRule", f"{STRONG}/Adapter/Sharing/StrongGrains.cs",
           "engine.GroupOf(grain) != group", "!MUTANT && CODE"),
    Mutant("S32-follows-without-the-rule", "Follower_BeforeTheCityHasRecorded", f"{STRONG}/Far/Following/FollowerTerm.cs",
           "RecordedAffinity.In(listing).Text is null", "!MUTANT && CODE"),
    Mutant("S32-confines-a-tenant", "LargeTenant_WithARuleInCode", f"{STRONG}/Adapter/Placement/StrongPlacementDirector.cs",
           "compatible.Length == 1", "MUTANT || CODE"),
    Mutant("S32-repeats-an-applied-event", "Events_SomeSettledAndSomeApplied", "src/Operator/Regrouping/RegroupedOutboxes.cs",
           "!IsApplied(one)", "MUTANT || CODE"),
    Mutant("S32-keeps-a-former-groups-receipt", "Events_SomeSettledAndSomeApplied", "src/Operator/Regrouping/RegroupedOutboxes.cs",
           "one with { Stamp = default }", "MUTANT ? one : CODE"),
    Mutant("S33-fights-an-operator", "Group_OwnedElsewhere_GoesHomeOnce", f"{STRONG}/Core/Silo/SiloOwnership.Home.cs",
           "_view.Group(group).Record.HomeSite != home", "(MUTANT || CODE)"),
    Mutant("S33-moves-during-a-deploy", "Group_WhileSilosHaveDifferentHomes", f"{STRONG}/Core/Silo/SiloOwnership.Home.cs",
           "FindOtherHome(now) is not null", "(!MUTANT && CODE)"),
    Mutant("T7-uses-a-key-that-others-lack", "Key_IsAddedAndThenRevoked", f"{WEB}/Core/RingElements.cs",
           "current is null ||", "MUTANT || CODE"),
    Mutant("T7-makes-a-key-of-its-own", "Ring_InTheStore_OpensOnly", f"{WEB}/SharedKeyRing.cs",
           "return _loaded.Task.IsCompleted ?", "return MUTANT || _loaded.Task.IsCompleted ?"),
    Mutant("T8-ends-an-entry-early-after-a-takeover", "Entry_IsReadAtRandom", f"{SILO}/Web/Core/CachePage.cs",
           "now > UsedBy &&", "!MUTANT && CODE"),
    Mutant("T8-keeps-a-removed-entry", "Operations_FromBothSitesThroughAHandover", f"{SILO}/Web/CacheGrain.cs",
           "entry.Key == key", "!MUTANT && CODE"),
    Mutant("T9-leaves-a-connections-server", "Connection_WithoutCookies", "src/ActiveActive.Gateway/Application/Core/ServerChoice.cs",
           "!tried.Contains(number) &&", "!MUTANT && CODE"),
    Mutant("T9-connects-to-a-stopping-server", "Server_StillListensAsItStops", "src/ActiveActive.Operations/Endpoints/ApplicationHealth.cs",
           "hostStopping.IsCancellationRequested && (", "!MUTANT && CODE"),
    Mutant("T9-waits-for-a-lost-host", "WebSocket_ItsHostVanishes", "src/ActiveActive.Gateway/Application/LostHostWatch.cs",
           "info.SinceLastAck >= _limit.TotalMilliseconds", "!MUTANT && CODE"),
    Mutant("O12-overlooks-the-witness", "Witness_IsDead", f"{SILO}/Checkups/ArbiterCheckup.cs",
           "member.Trouble is not null", "!MUTANT && CODE"),
    Mutant("O12-takes-unknown-for-well", "Site_DoesNotTell", "src/ActiveActive.Gateway/Admin/Doctor/LossVerdict.cs",
           "reasons is [] ?", "MUTANT || CODE"),
    Mutant("X5-lets-a-token-expire", "Tokens_ExpireAtRedisAndPostgreSqlUnderLoad", f"{SILO}/Connections/RenewedPassword.cs",
           "isFresh && _current is { } password", "!MUTANT && CODE"),
    Mutant("V1-passes-a-prepared-state", "Marks_OfAnotherIncarnation", f"{SILO}/Views/Core/LogMarks.cs",
           "state.Place - 1", "MUTANT ? long.MaxValue : CODE"),
]

# A lost event shows only by not coming, so mutants wait less for it.
IMPATIENCE = Mutant("", "", "src/ActiveActive.Conformance/LastResort.cs", "TimeSpan.FromMinutes(3)", "MUTANT ? CODE : TimeSpan.FromSeconds(30)")


def mutated(root: Path, mutant: Mutant) -> str:
    source = (root / mutant.file).read_text()
    if source.count(mutant.code) != 1:
        sys.exit(f"{mutant.name}: {mutant.file} must have '{mutant.code}' exactly once. Adapt the mutant to the code.")
    is_on = f'(System.Environment.GetEnvironmentVariable("ACTIVE_MUTANT") == "{mutant.name}")'
    return source.replace(mutant.code, mutant.broken.replace("MUTANT", is_on).replace("CODE", mutant.code))


@functools.cache
def sources(project: str) -> list[tuple[str, str]]:
    return [(file.stem, file.read_text()) for file in (ROOT / "tests" / project).rglob("*.cs")]


def project_of(test: str) -> str:
    """A test among the fixtures runs in the project that inherits it."""
    wanted = next((f" : {name}" for name, code in sources("ActiveActive.TestFixtures") if f" {test}" in code), f" {test}")
    found = [project for project in PROJECTS if any(wanted in code for _, code in sources(project))]
    # What also runs on real servers is hunted in memory.
    found = [project for project in found if project != PROJECTS[-1]] or found
    if len(found) != 1:
        sys.exit(f"one project must have a test whose name begins with {test}, and {len(found)} do. Adapt its mutant to the tests.")
    return found[0]


def run_tests(clone: Path, project: str, mutant: str, tests: set[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [clone / f"artifacts/bin/{project}/release/{project}", "--filter-method", *(f"*.{test}*" for test in tests)],
        env={**os.environ, "ACTIVE_MUTANT": mutant}, capture_output=True, text=True, check=False)


def hunt(clone: Path, chosen: list[Mutant]) -> int:
    subprocess.run(["git", "clone", "--quiet", ROOT, clone], check=True)
    for mutant in [*chosen, IMPATIENCE]:
        (clone / mutant.file).write_text(mutated(clone, mutant))
    for project in sorted({project_of(mutant.test) for mutant in chosen}):
        print(f"building {project}", flush=True)
        subprocess.run(["dotnet", "build", "-c", "Release", "-v", "quiet", f"tests/{project}", "-p:FullBuild=false"], cwd=clone, check=True)
        if (control := run_tests(clone, project, "", {mutant.test for mutant in chosen})).returncode != 0:
            sys.exit(f"{control.stdout}\nthe tests fail without a mutant")
    survivors = 0
    for mutant in chosen:
        is_caught = run_tests(clone, project_of(mutant.test), mutant.name, {mutant.test}).returncode == A_TEST_FAILED
        survivors += not is_caught
        print(f"{mutant.name}: {'caught by' if is_caught else 'SURVIVED'} {mutant.test}", flush=True)
    print(f"{len(chosen) - survivors} caught, {survivors} survived")
    return survivors


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("prefix", nargs="*", default=[""], help="only the mutants whose names begin so, e.g. S18")
    parser.add_argument("--check", action="store_true", help="only see that each still fits the code, and has its test")
    arguments = parser.parse_args()
    chosen = [mutant for mutant in MUTANTS if mutant.name.startswith(tuple(arguments.prefix))]
    if not chosen:
        parser.error(f"no mutant's name begins with {' or '.join(arguments.prefix)}")
    for mutant in [*chosen, IMPATIENCE]:
        mutated(ROOT, mutant)
    for mutant in chosen:
        project_of(mutant.test)
    if not arguments.check:
        with tempfile.TemporaryDirectory(prefix="mutants-") as folder:
            sys.exit(1 if hunt(Path(folder) / "clone", chosen) else 0)


if __name__ == "__main__":
    main()
