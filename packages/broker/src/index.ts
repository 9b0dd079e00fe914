export { type CounterField, countersListedAs, isRequeue, requeueKindOf } from '@warren/queue'
export type { StreamTracking } from '@warren/storage'
export type * from './client-facts.ts'
export {
  type ConfirmParts,
  DeferredParts,
  deferPart,
  failPart,
  moreSpecific,
  type PartFailure,
  RepeatedPublish,
  SinglePublish,
  SplitPublish,
} from './confirm-parts.ts'
export { type DeadLetterFacts, writeDeadLetter } from './dead-letters/dead-letter.ts'
export { DroppedStore } from './dead-letters/dropped-store.ts'
export { hasUnroutableLimit, unroutablePartOf } from './dead-letters/unroutable-budget.ts'
export {
  countForgottenPages,
  FORGOTTEN_PAGE_PREFIX,
  forgottenPageOf,
  forgottenRemoval,
  isForgotten,
  mergeForgotten,
  withForgotten,
} from './groups/forgotten-names.ts'
export type {
  CoordinatorMessage,
  CoordinatorNotice,
  GroupFacts,
  GroupProgress,
  GroupReply,
  GroupRequest,
  GroupSettlement,
  MemberId,
  MemberMessage,
  MemberReport,
  NodeReport,
  SettledRanges,
  SettlementRequest,
  ShareReport,
  StreamPart,
} from './groups/group-messages.ts'
export { advanceTo, countOffsets, mergeRanges, type OffsetRange } from './groups/offset-ranges.ts'
export { PendingParts } from './pending-parts.ts'
export { BodyCopy } from './publishing/body-copy.ts'
export { forwardedFrom } from './publishing/forwarded-message.ts'
export type { OutgoingMessage, PublishingDependencies } from './publishing/internal-publisher.ts'
export { BYTES_PER_TARGET_MAX, InternalPublisher, type Publication } from './publishing/internal-publisher.ts'
export { PublishQueue } from './publishing/publish-queue.ts'
export { PublishWindow } from './publishing/publish-window.ts'
export { TargetSelectors } from './publishing/target-selectors.ts'
export type {
  ActivityTimes,
  BodyHolder,
  BrowsedPage,
  CancelReason,
  Claim,
  ConsumeOptions,
  ConsumerFacts as QueueConsumerFacts,
  ConsumerHandle,
  ConsumerSink,
  DeleteOptions,
  GotMessage,
  MessageRange,
  QueueError,
  QueueOperations,
  QueueStatistics,
  SettleOutcome,
} from './queue-operations.ts'
export { SEQUENCE_SCOPE } from './queues/deduplication/committed-sequences.ts'
export type { ExtensionListener } from './queues/deduplication/extension-hook.ts'
export { contentMessageId } from './queues/deduplication/message-id.ts'
export { idNotes, idOfNote } from './queues/deduplication/remembered-ids.ts'
export type { DeliveryHolder, UnackedSource } from './queues/directory/delivery-claims.ts'
export type { MessageDispatcher, QueueHandle, RunSource } from './queues/directory/message-dispatcher.ts'
export { QueueDirectory } from './queues/directory/queue-directory.ts'
export type { StreamPlugin, StreamPluginHost } from './queues/directory/stream-plugin.ts'
export type { DeduplicationFacts } from './queues/leader/admission.ts'
export type { MessageMover, MoveOutcome, MoveTarget } from './queues/leader/browsing/message-mover.ts'
export type { MessagePeek, PeekedMessage } from './queues/leader/browsing/message-peek.ts'
export type { ContentTest, MessageScan } from './queues/leader/browsing/message-scan.ts'
export { INDEX_MARGIN } from './queues/leader/indexes/index-reservations.ts'
export { addToSums, type LeaderQueue, type ObservedQueue } from './queues/leader/leader-queue.ts'
export {
  handleOf,
  type LocalHandle,
  type OpenQueue as LocalQueue,
  publishUnitsOf,
} from './queues/leader/local-handle.ts'
export { UNACKED_SPANS_MAX, wasUnacked } from './queues/leader/pump/counted-messages.ts'
export type { DepartureListener, DepartureQueue, WatchEndings } from './queues/leader/pump/machine-host.ts'
export type { QueueWaits } from './queues/leader/pump/message-waits.ts'
export type { PumpedQueue } from './queues/leader/pump/pumped-queue.ts'
export { IDLE_STATISTICS, type QueueContents } from './queues/leader/pump/queue-statistics.ts'
export { deletionResult } from './queues/leader/queue-deletion.ts'
export { SUBSCRIPTION_REQUEST } from './queues/leader/takeover/suspended-consumers.ts'
export { type RestoreSink, SnapshotSource } from './queues/leader/views/backup-views.ts'
export type { NotingQueue, QueueSafety, UnlistedQueue } from './queues/leader/views/noting-queue.ts'
export { type BrowsableQueue, guardAdmission } from './queues/leader/views/noting-queue.ts'
export {
  asPartial,
  restartIndexOf,
  withRestart,
} from './queues/mirror/replica/log-position.ts'
export type { CatchUpWindow } from './queues/mirror/slow-peers/catch-up-window.ts'
export type { PeerLatenessFacts, TimedLeader } from './queues/mirror/slow-peers/peer-lateness.ts'
export { SlowPeers } from './queues/mirror/slow-peers/slow-peers.ts'
export {
  ackTimeoutMs,
  keepsProgress,
  LEADERLESS_MS_MAX,
  proposeWith,
  SyncSetChanges,
} from './queues/mirror/sync-set-changes.ts'
export { ClearedTopics, clearedHorizon } from './queues/records/notes/cleared-topics.ts'
export { preparedRecords } from './queues/records/notes/commit-notes.ts'
export { type LostMessages, lostMessages } from './queues/records/notes/damage-notes.ts'
export { NOTES } from './queues/records/notes/note-kinds.ts'
export { parseProgress, progressText } from './queues/records/notes/restore-notes.ts'
export { withoutReceivedFrom } from './queues/records/notes/standby-notes.ts'
export type { TtlEras } from './queues/records/notes/ttl-eras.ts'
export type { BatchWriter } from './queues/records/wire/batch-writer.ts'
export { KIND_STREAM, readConsumerFacts, writeConsumerFacts } from './queues/records/wire/peer-codec.ts'
export { WAITING_FOLDER, WaitingFolder } from './queues/remote/waiting/waiting-folder.ts'
export type { WaitingFacts } from './queues/remote/waiting/waiting-publishes.ts'
export { isAnyDelaying, publishDelayed } from './routing/delayed-publish.ts'
export { isReplyName, REPLY_NAME_PREFIX } from './routing/reply-names.ts'
export { isHistoryOnly, isNoneUp, type Route, RouteCache, UnopenedQueues } from './routing/route-cache.ts'
export { AnnouncedPublish } from './schedule/announced-publish.ts'
export { ScheduleRequests } from './schedule/schedule-requests.ts'
export type { Mark, MarkReport, StandbySource, StandbyStore } from './standby/standby-source.ts'
export { StandbySyncRate } from './standby/sync-rate.ts'
export { Histogram } from './statistics/histogram.ts'
export type { DeadByType } from './statistics/node-counts.ts'
export { type ActivityReport, noActivity } from './statistics/queue-activity.ts'
export {
  type DeadLetterArrivals,
  type DeathCounts,
  type Discards,
  type ExpiredArrivals,
  SERIES_PAUSE_MS,
} from './statistics/queue-deaths.ts'
export { BURST_FACTOR, type QueueTrend, type RecentRates } from './statistics/queue-trends.ts'
export type * from './stream-operations.ts'
export { contentHeaders, expirationAt, routingPart, routingSource, takeContent } from './take-content.ts'
export type { Attributes, AttributeValue, Span, SpanSink } from './tracing/span.ts'
export { isAnyTraced, type TracedPublish, tracePublish } from './tracing/traced-publish.ts'
export { Tracer } from './tracing/tracer.ts'
export { Turn, type TurnMember } from './turn.ts'
export { DISCONNECTED_MS_MAX } from './wait.ts'
