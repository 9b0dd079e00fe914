export { GROUPS_BY_ROUTING_KEY } from './arguments/value-types.ts'
export { positiveInteger } from './arguments/deduplication-arguments.ts'
export { isExchangeType } from './arguments/exchange-arguments.ts'
export { queueArgumentSettings, queueTypeOf, withDefaultType } from './arguments/queue-arguments.ts'
export * from './schema/command.ts'
export * from './schema/domain-error.ts'
export * from './domain-error-text.ts'
export * from './encoding/proposal-encoding.ts'
export type { SnapshotParts } from './encoding/snapshot.ts'
export * from './schema/feature-flags.ts'
export { type CommonEpoch, commonEpoch } from './history/common-epoch.ts'
export { drawLineage, FOUNDING_LINEAGE, type PlaceInHistory } from './history/lineage.ts'
export { livesAlone } from './history/node-life.ts'
export type { ChangeQueue } from './apply/change-queue.ts'
export { areOrderedAlike, type FormerQueue } from './arguments/former-queue.ts'
export * from './metadata.ts'
export * from './schema/metadata-event.ts'
export { faithfulReplicas, isBelowMinimum, replicasMin } from './schema/quorum.ts'
export * from './schema/names.ts'
export {
  DEFAULT_QUEUE_TYPE,
  LIMITS_NAME,
  limitIn,
  TRACING,
  USER_LIMITS,
  VHOST_DESCRIPTION,
  VHOST_LIMITS,
  VHOST_PROTECTION,
  VHOST_TAGS,
} from './apply/parameter.ts'
export * from './patterns/pattern.ts'
export { type JsonValue as Json, jsonTerm as erlangTermOfJson } from './schema/json-value.ts'
export { isForQueueType, policyDefinitionText } from './policies/policy-definition.ts'
export type { PolicyPreview, PreviewedQueue } from './policy-preview.ts'
export type { PolicyProblem } from './policies/policy-problem.ts'
export type { PolicySubject } from './policies/policy-table.ts'
export { proposerName } from './state/proposer-sessions.ts'
export * from './schema/queue-types.ts'
export * from './schema/record.ts'
export { hashText } from './routing/matchers/text-hash.ts'
export type { ExplainedMessage, ExplainedRoute, RouteStep } from './routing/explain-route.ts'
export { delayOf, deliverAtProblem, keptHeaders, routedHeaders } from './routing/delay-headers.ts'
export {
  declareDroppedQueue,
  droppedQueueName,
  isRetaining,
  retainedFrom,
} from './arguments/dropped-queue.ts'
export {
  delayQueueName,
  historyQueueName,
  isDelayQueue,
  isHistoryQueue,
  isOwnQueue,
  servedResource,
} from './routing/kept/own-queue.ts'
export type { HeadersSource } from './routing/route-walk.ts'
export type { RouteOutcome, Router } from './routing/router.ts'
export { routingProperties } from './routing/routing-properties.ts'
export { type Access, AccessControl } from './users/access-control.ts'
export * from './users/password-hash.ts'
export { validateCommand } from './validation/validate-command.ts'
export { tableProblem } from './validation/value-problems.ts'
