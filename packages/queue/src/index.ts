export { type ConsumerRequest, type CreditSource, QueueConsumer, type Selector } from './consumers/consumer-groups.ts'
export { DeliveryRate } from './delivery-rate.ts'
export { DeliveryReach } from './delivery-reach.ts'
export { DueTimes } from './lifecycle/due-times.ts'
export { type DeadEnding, type DeadMessage, type Ending, Endings, isDeadEnding } from './lifecycle/endings.ts'
export { ExemptMessages } from './lifecycle/exempt-messages.ts'
export type { QueueRules } from './lifecycle/queue-rules.ts'
export { isRequeue, type RequeueOutcome, requeueKindOf } from './lifecycle/requeue-outcomes.ts'
export { impliedOutcomes, type UnrecalledReturns } from './lifecycle/returns.ts'
export type { StoredMessage } from './lifecycle/stored-messages.ts'
export { mergeFeeds } from './messages/merged-feeds.ts'
export { MessageFeed, type MessageSource, slotOf } from './messages/message-feed.ts'
export { MESSAGE_LOGGED, MESSAGE_REDELIVERED, MESSAGE_TIMED, messageMeta, metaBytes } from './messages/message-meta.ts'
export type { MessageRun } from './messages/message-run.ts'
export { MessageTable } from './messages/message-table.ts'
export { DEFAULT_PRIORITY, priorityLevel, STRICT_PRIORITY_MAX } from './messages/priority-levels.ts'
export { DurableIndex } from './mirror/durable-index.ts'
export { IndexRuns } from './mirror/index-runs.ts'
export { MirrorProgress } from './mirror/mirror-progress.ts'
export { type ProducerNote, producerKey, producerText, readProducerNote } from './mirror/producer-note.ts'
export { type Inheritance, Producer, ProducerTable, type SequenceFate } from './mirror/producer-table.ts'
export { SettleRanges } from './mirror/settle-ranges.ts'
export { type OrderOptions, priorityLevels } from './order/order-choice.ts'
export { NORMAL_PRIORITY_MAX } from './order/quorum-order.ts'
export {
  type CounterField,
  countersListedAs,
  countPublish,
  countRefusal,
  noCounts,
  type QueueCounts,
} from './queue-counters.ts'
export type { MachineOutcome, QueueHost } from './queue-host.ts'
export { QueueMachine } from './queue-machine.ts'
