export { SHOVEL } from '@warren/shovel'
export * from './actions.ts'
export { snapshotsOf } from './cluster/cluster-nodes.ts'
export * from './cluster/cluster-view.ts'
export * from './cluster/health.ts'
export { commandsFor } from './definitions/commands-for.ts'
export * from './definitions/compare-definitions.ts'
export * from './definitions/definition-document.ts'
export { definitionDocument, definitionSections } from './definitions/export-definitions.ts'
export {
  checkDefinitions,
  type ImportError,
  type ImportOptions,
  importDefinitions,
} from './definitions/import-definitions.ts'
export { definitionOf, type TranslatedPolicy, translatePolicy } from './definitions/rabbitmq-policy.ts'
export { clusterAttention, diagnoseQueue } from './findings/diagnosis.ts'
export type { Finding } from './findings/finding.ts'
export type { QueueSight } from './findings/queue-findings.ts'
export * from './lists/applications.ts'
export { closeClientConnection } from './lists/close-connection.ts'
export * from './lists/columns.ts'
export * from './lists/feature-flag-states.ts'
export { type Gathered, gatherRows, localRows, PEER_TIMEOUT_MS } from './lists/gather.ts'
export {
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  EXCHANGE_COLUMNS,
  LOGIN_COLUMNS,
} from './lists/live-columns.ts'
export * from './lists/login-rows.ts'
export { hashingAlgorithm } from './lists/password-hashes.ts'
export * from './lists/process-id.ts'
export { typedTable } from './lists/typed-table.ts'
export { type DamagedRow, forgetDamaged, listDamaged } from './messages/damaged-messages.ts'
export { answerBodies, type BodiesQuery, type FoundBodies } from './messages/find-bodies.ts'
export * from './messages/look-at-messages.ts'
export * from './messages/message-properties.ts'
export type * from './messages/message-query.ts'
export type { MessageFilter, MessageHolder, MessageView } from './messages/message-view.ts'
export { jobShortfall } from './moves/job-shortfall.ts'
export {
  findJob,
  isInvalidMove,
  listJobs,
  type MoveRefusal,
  moveMessages,
  moveRefusalText,
  stopJob,
} from './moves/move-messages.ts'
export { parseSelection } from './moves/move-selection.ts'
export { listRetained, type RetainedRow, restoreRetained } from './moves/retained-messages.ts'
export { scheduleQueue } from './moves/scheduled-messages.ts'
export { enforceResourceLimits } from './node/enforce-limits.ts'
export { Jobs } from './node/jobs.ts'
export type * from './node/move-order.ts'
export type * from './node/node-control.ts'
export type { AppControl, NodeControl } from './node/node-control.ts'
export type * from './node/node-settings.ts'
export type * from './node/node-snapshot.ts'
export type * from './node/node-totals.ts'
export type * from './node/scraped-facts.ts'
export * from './node/taken-messages.ts'
export * from './parameters/components.ts'
export * from './parameters/limit-usage.ts'
export * from './parameters/limits.ts'
export {
  isOwnConsumer,
  MIGRATION_CONSUMER_PRIORITY,
  MIGRATION_SHOVEL_PREFIX,
  migrationShovel,
  shownParameterValue,
  TRIAL_PREFIX,
} from './parameters/migration-shovel.ts'
export { clusterTotals } from './peers/cluster-totals.ts'
export { localStatistics, type StatisticsJson } from './peers/peer-answers.ts'
export type * from './peers/peer-query.ts'
export { previewQueueChange } from './previews/change-preview.ts'
export * from './previews/permission-check.ts'
export * from './previews/policy-preview.ts'
export { type ChangeRefusal, changeQueue, type QueueWishes } from './queues/change-queue.ts'
export { deadLetterSources } from './queues/dead-letter-sources.ts'
export { type Holder, holdersOf } from './queues/holders.ts'
export { publishersOf } from './queues/publishers.ts'
export { askLeader, type QueueNumbers, queueNumbers } from './queues/queue-numbers.ts'
export * from './queues/queue-view.ts'
export * from './queues/rebalance.ts'
export * from './queues/replicas.ts'
export { isSpread, joinQueue, parseSpreadBy, type SpreadRefusal, spreadQueue } from './queues/spread-queue.ts'
export * from './registry/action.ts'
export * from './registry/action-error.ts'
export * from './registry/fields.ts'
export { runAction, runOnAllNodes, runOnNode, runOnQueue } from './registry/run-action.ts'
export * from './registry.ts'
export * from './routing/follow-route.ts'
export * from './search/find-objects.ts'
export {
  type ListedLink,
  type ListedShovel,
  listFederationLinks,
  listShovels,
  restartFederationLink,
  restartShovel,
} from './shovels/cluster-shovels.ts'
export { disableEventExchange, enableEventExchange, eventExchangeVhosts } from './vhosts/event-exchange.ts'
