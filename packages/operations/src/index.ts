export { countersListedAs } from '@warren/broker'
export { hidePasswords, NO_VHOST, restorePasswords, SHOVEL, STORED } from '@warren/shovel'
export * from './actions.ts'
export { definitionParts, definitionsTarget } from './backup/backup-definitions.ts'
export { type BackupFilters, catalogOf, selectionOf } from './backup/backup-selection.ts'
export * from './backup/last-backup.ts'
export { type PlannedRestore, planRestore } from './backup/restore-plan.ts'
export { filterProblem } from './backup/restore-selection.ts'
export * from './changes/report-refusal.ts'
export * from './cluster/degraded-nodes.ts'
export * from './cluster/failure-domains.ts'
export { groupLogins, groupSnapshot } from './cluster/group-snapshots.ts'
export { commandsFor } from './definitions/commands-for.ts'
export * from './definitions/definition-document.ts'
export { reportsSkippedLink } from './definitions/imported-links.ts'
export { effectsOfCommands } from './effects/command-effects.ts'
export { type Finding, findingCode } from './findings/finding.ts'
export * from './findings/health-report.ts'
export { isStorageQueue } from './findings/queue-purpose.ts'
export { availabilityOf, QUEUE_STATES, replicasInSync } from './findings/state-findings.ts'
export { definitionOf, importedPolicy, operatorPolicyItem } from './imported-policies/imported-policy.ts'
export * from './lists/columns.ts'
export * from './lists/process-id.ts'
export { headerFilter } from './messages/message-options.ts'
export * from './messages/message-view.ts'
export * from './moves/move-order.ts'
export * from './node/activity.ts'
export * from './node/current-actor.ts'
export * from './node/group-view.ts'
export * from './node/jobs.ts'
export { type LastKnownSize, LastSizes } from './node/last-sizes.ts'
export type * from './node/node-control.ts'
export type * from './node/node-reports.ts'
export { siteRefusal } from './node/site-refusal.ts'
export * from './node/taken-messages.ts'
export { CLUSTER_TAGS, clusterTagsOf, isClusterTags } from './parameters/cluster-tags.ts'
export {
  isOwnConsumer,
  MIGRATION_CONSUMER_PRIORITY,
  MIGRATION_SHOVEL_PREFIX,
  migrationShovel,
  TRIAL_PREFIX,
} from './parameters/migration-shovel.ts'
export { moveSessionsAway } from './queues/move-sessions.ts'
export { synchronise } from './queues/replica-progress.ts'
export * from './registry/action.ts'
export * from './registry/check-effects.ts'
export * from './registry/effects.ts'
export * from './registry/effects-report.ts'
export * from './registry/entry-points.ts'
export { exchangeName, fieldType, isJsonObject, JSON_OBJECT, type JsonObject } from './registry/fields.ts'
export {
  memberNamed,
  membersOf,
  parseActionInput,
  runAction,
  runningMembers,
  runningNodeNamed,
  runOnAllNodes,
  runOnNode,
  runOnQueue,
  visibleMembers,
} from './registry/run-action.ts'
export * from './registry.ts'
export { findDependentQueue, retireGroupNodes } from './replicas/group-moves.ts'
export { balancingMoves, type LedQueue } from './replicas/leader-balance.ts'
export { linkBlockage, shovelBlockage } from './shovels/blockage.ts'
export { retireCommands, unretireCommands } from './shovels/retired-brokers.ts'
