export { wasReplaced } from './apply/members/replaced-members.ts'
export { isPinned } from './apply/mirroring.ts'
export { RATE_KEYS } from './apply/policy.ts'
export * from './arguments/admittance.ts'
export {
  argumentsWithoutSource,
  declareDroppedQueue,
  isRetaining,
  mayRetainUnroutable,
} from './arguments/dropped-queue.ts'
export { EXCHANGE_ARGUMENTS, isExchangeType } from './arguments/exchange-arguments.ts'
export * from './arguments/expiry-strategy.ts'
export { areOrderedAlike, differenceInPlace } from './arguments/former-queue.ts'
export { checkQueueArguments, withDefaultType } from './arguments/queue-arguments.ts'
export { overriddenPolicyKeys, queueSettings, queueTypeOf, settingsIn, valuesOf } from './arguments/queue-settings.ts'
export {
  defaultPrioritiesOf,
  hasPriorities,
  quorumPrioritiesOf,
} from './arguments/quorum-defaults.ts'
export { ALL_SETTINGS, CONSUMER_TIMEOUT, QUEUE_ARGUMENTS, REMOVING_POLICY_KEYS } from './arguments/setting-table.ts'
export { isApplied, type MissingFeature, type Setting } from './arguments/settings/setting.ts'
export {
  EXPIRY_MS_MAX,
  GROUPS_BY_ROUTING_KEY,
  JMS_GROUP_HEADER,
  parseAgeMs,
  positiveInteger,
} from './arguments/settings/value-types.ts'
export * from './arguments/transaction-arguments.ts'
export { describeEvent, needsOrigin } from './changes/describe-event.ts'
export { commandSubject, isTemporaryQueue, queueSubject } from './changes/subjects.ts'
export type { DefinitionGrowth } from './definition-growth.ts'
export { needsDiskSpace } from './disk-space.ts'
export * from './domain-error-problems.ts'
export * from './domain-error-text.ts'
export type { QueueSelection } from './dry-run/definitions-copy.ts'
export * from './dry-run/previews.ts'
export { type PromotionLosses, promotionLosses } from './dry-run/promotion-losses.ts'
export { decodeInitiator, encodeInitiator } from './encoding/change-encoding.ts'
export * from './encoding/proposal-encoding.ts'
export type { SnapshotParts } from './encoding/snapshot.ts'
export { followsOldRule } from './formats/old-rules.ts'
export { commonEpoch, commonIndexEnd } from './history/common-epoch.ts'
export {
  baseIndexOf,
  type EpochHistory,
  endOfEpoch,
  epochOfIndex,
  hasUsedAllRanges,
  lastRangeOf,
  RANGES_USABLE,
  rangeOf,
} from './history/index-ranges.ts'
export {
  drawLineage,
  FOUNDING_LINEAGE,
  forkIndex,
  type History,
  type HistoryPoint,
  hasOnlyFallenBehind,
  historyPointOf,
  isJustPromoted,
  type LineageStart,
} from './history/lineage.ts'
export { awaitsReturn, hasEnded, isReplaceable, livesAlone } from './history/node-life.ts'
export { termStartsAfter } from './history/term-starts.ts'
export { CLUSTER_WIDE, type DefinitionOwner, DefinitionTotals } from './memory/definition-totals.ts'
export type { MergeOrigin } from './merge/prepare-merge.ts'
export * from './metadata.ts'
export * from './patterns/pattern.ts'
export {
  isForQueueType,
  OPERATOR_POLICY_KEYS,
  parsePolicyDefinition,
  policyDefinitionText,
} from './policies/policy-definition.ts'
export {
  isApplicableTo,
  isAtLeast,
  keyExcludingClassic,
  listedNodes,
  losesClassicQueues,
  policyOrigin,
} from './policies/policy-origin.ts'
export { compilePolicyPattern } from './policies/policy-table.ts'
export type { PolicyPreview, PreviewedQueue } from './policy-preview.ts'
export { type PossibleSplits, possibleSplitRecord, possibleSplits } from './possible-splits.ts'
export {
  acceptsTombstones,
  ignoresDeduplicationHeader,
  servesCleanSessions,
  servesPersistentSession,
} from './queue-traits.ts'
export * from './recovery/copy-role.ts'
export * from './recovery/marker-exemption.ts'
export * from './recovery/member-state.ts'
export * from './recovery/removal-loss.ts'
export {
  DELIVERY_TIME_BYTES,
  delayOf,
  deliverAtProblem,
  futureDeliveryTime,
  headersAfterDelay,
  routedHeaders,
} from './routing/delay/delay-headers.ts'
export {
  addressedQueueUids,
  heldMessage,
  queueUidsHeader,
  releasedMessage,
  withoutHoldingHeaders,
} from './routing/delay/held-message.ts'
export { parseIsoTime } from './routing/delay/iso-time.ts'
export { declareScheduleExchange } from './routing/delay/schedule-exchange.ts'
export { isSameBinding } from './routing/graph/binding-identity.ts'
export { routingProperties } from './routing/graph/node.ts'
export {
  PARTITION_ORDER_ARGUMENT,
  PARTITIONS_AFTER_ARGUMENT,
  PARTITIONS_BEFORE_ARGUMENT,
  type StreamPartition,
  SUPER_STREAM_ARGUMENT,
} from './routing/matchers/super-stream-matcher.ts'
export { hashText, murmurHash3 } from './routing/matchers/text-hash.ts'
export { FilterIndex } from './routing/mqtt/filter-index.ts'
export {
  isExactSubscription,
  isImportedSession,
  isMqttSubscriberQueue,
  keyOfLevels,
  levelsOfKey,
  MQTT_FILTER_ARGUMENT,
  MQTT_GROUP_PREFIX,
  MQTT_NODE_PREFIX,
  MQTT_OPTIONS_ARGUMENT,
  MQTT_SESSION_PREFIX,
  mqttLevels,
} from './routing/mqtt/subscription-bindings.ts'
export { subscriptionBindingBytes } from './routing/mqtt/subscription-matcher.ts'
export { TopicTree } from './routing/mqtt/topic-tree.ts'
export type { HeadersSource } from './routing/route-walk.ts'
export type { RouteOutcome } from './routing/router.ts'
export * from './schema/argument-names.ts'
export * from './schema/change-entry.ts'
export * from './schema/command.ts'
export * from './schema/domain-error.ts'
export { type FeatureFlag, WARREN_0_9 } from './schema/feature-flags.ts'
export {
  groupNodes,
  namedNodes,
  nodeGroupCount,
  nodeGroupOf,
  onlineGroupCount,
  siblingsOf,
} from './schema/groups/node-group.ts'
export { type JsonValue as Json, jsonTerm as erlangTermOfJson, parseJson } from './schema/json-value.ts'
export * from './schema/link-suspension.ts'
export * from './schema/metadata-event.ts'
export * from './schema/names.ts'
export * from './schema/parameters.ts'
export * from './schema/problem.ts'
export * from './schema/queue-types.ts'
export {
  cannotForm,
  completeReplicas,
  initialMajority,
  isBelowMinimum,
  isOfGroup,
  mayConfirm,
  replicasMin,
} from './schema/quorum.ts'
export * from './schema/record.ts'
export { replicaCount, replicasWanted } from './schema/replica-count.ts'
export * from './schema/sites/site.ts'
export {
  hasOtherCopy,
  isRestoreSource,
  isStandbyOf,
  partedSourcesOf,
  promotedReplicasOf,
  settledStandbysOf,
  standbySourcesOf,
  standbysOf,
} from './standby/standby-replicas.ts'
export { isCopyPaused, syncsAutomatically } from './state/automatic-copies.ts'
export { isVhostDeletion, shareOwner } from './state/change-history.ts'
export { performAll } from './state/decision.ts'
export {
  arbiterOf,
  arbiterRecord,
  arbiterSetBy,
  discMembers,
  dueArbiter,
  pairArbiter,
  tieBreakerRecord,
  unreachedRamNodes,
  unreachedRecord,
} from './state/pair-roles.ts'
export { MARKER_PROPOSER, proposerName } from './state/proposer-sessions.ts'
export { begunIndex, hasAppliedMirrors } from './state/slices/sliced-command.ts'
export { gain as spreadGain, hasLabels, haveSameLabels } from './state/spread.ts'
export * from './upgrades/capabilities.ts'
export * from './upgrades/flag-table.ts'
export type { Access } from './users/access-control.ts'
export { hasSameOldPassword, validOldPassword, validPasswordHashes } from './users/old-password.ts'
export * from './users/password-hash.ts'
export { disabledFlagOf } from './validation/disabled-flag.ts'
export { validateCommand } from './validation/validate-command.ts'
export { tableProblem } from './validation/value-problems.ts'
