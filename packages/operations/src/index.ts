export { SHOVEL } from '@warren/shovel'
export * from './actions.ts'
export * from './cluster/health.ts'
export { commandsFor } from './definitions/commands-for.ts'
export * from './definitions/definition-document.ts'
export { definitionDocument, definitionSections } from './definitions/export-definitions.ts'
export { definitionOf, type TranslatedPolicy, translatePolicy } from './definitions/rabbitmq-policy.ts'
export type { Finding } from './findings/finding.ts'
export * from './lists/applications.ts'
export * from './lists/columns.ts'
export {
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  CONSUMER_COLUMNS,
  EXCHANGE_COLUMNS,
  type ListQuery,
  LOGIN_COLUMNS,
  localRows,
} from './lists/live-columns.ts'
export * from './lists/login-rows.ts'
export { hashingAlgorithm } from './lists/password-hashes.ts'
export * from './lists/process-id.ts'
export { typedTable } from './lists/typed-table.ts'
export * from './messages/message-properties.ts'
export type { MessageFilter, MessageHolder, MessageView } from './messages/message-view.ts'
export { firstArrivedFrom, peekMessage } from './messages/scan-messages.ts'
export { jobShortfall } from './moves/job-shortfall.ts'
export type * from './moves/move-order.ts'
export { parseSelection } from './moves/move-selection.ts'
export * from './node/jobs.ts'
export type * from './node/node-control.ts'
export type * from './node/node-reports.ts'
export type * from './node/node-settings.ts'
export type * from './node/node-snapshot.ts'
export type * from './node/node-totals.ts'
export type * from './node/scraped-facts.ts'
export * from './node/taken-messages.ts'
export * from './parameters/limit-usage.ts'
export {
  isOwnConsumer,
  MIGRATION_CONSUMER_PRIORITY,
  MIGRATION_SHOVEL_PREFIX,
  migrationShovel,
  shownParameterValue,
  TRIAL_PREFIX,
} from './parameters/migration-shovel.ts'
export { deadLetterSources } from './queues/dead-letter-sources.ts'
export { publishersOf } from './queues/publishers.ts'
export * from './queues/queue-view.ts'
export * from './registry/action.ts'
export { isJsonObject, type JsonObject, NO_INPUT } from './registry/fields.ts'
export * from './registry/members.ts'
export { runAction, runOnAllNodes, runOnNode, runOnQueue } from './registry/run-action.ts'
export * from './registry.ts'
export * from './routing/follow-route.ts'
export * from './search/find-objects.ts'
