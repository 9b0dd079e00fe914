/**
 * What a cluster can do once a feature flag is enabled. Code asks for a capability and never for a flag, because the
 * flag of a release stands for many subjects. A command, queue argument, policy key or exchange type that is only
 * refused without its flag needs no row: its own declaration names the flag.
 */
import {
  AMQP10_SHOVELS,
  ATOMIC_COMMITS,
  ATOMIC_GROUP_COMMITS,
  EXACT_LIMITS,
  FAILURE_DOMAINS,
  FEDERATION,
  FENCED_DELETIONS,
  type FeatureFlag,
  FORCED_LINEAGE,
  FULL_DISK_TOLERANCE,
  KEEP_DROPPED,
  LOOK_AROUND,
  MERGED_DEFINITIONS,
  MESSAGE_SELECTORS,
  MIGRATION_LOSSES,
  MIRRORED_QUEUES,
  MQTT_EXACT_ROUTING,
  MQTT_LONG_TOPICS,
  MQTT_SESSIONS,
  MQTT_WILL_FENCING,
  ONLINE_BACKUP,
  PARAMETERS,
  PORTABLE_QUEUE_CHANGES,
  PROTOCOL_EXTENSIONS,
  QUEUE_MAINTENANCE,
  RABBITMQ_4_DEFINITIONS,
  RABBITMQ_4_POLICY_MATCHING,
  REPLICA_SUCCESSION,
  RESCUED_MESSAGES,
  SALVAGE_DEDUPLICATION,
  SHOVEL_PROGRESS_FLAG,
  SHOVELS,
  SUPER_STREAM_BINDINGS,
  VISIBLE_CHANGES,
  WARREN_0_4,
  WARREN_0_5,
  WARREN_0_6,
  WARREN_0_7,
} from '../schema/feature-flags.ts'

interface CapabilityRow {
  readonly flag: FeatureFlag
  /** The behaviour of the cluster until the flag is enabled. */
  readonly without: string
}

const CAPABILITIES = {
  // 0.7.0
  storesNodeTags: { flag: WARREN_0_7, without: 'The queue argument x-member-placement-tag has no effect.' },
  tracksDelayedMessages: {
    flag: WARREN_0_7,
    without: 'A scheduled message of AMQP 1.0 or STOMP does not follow a rename of its queue.',
  },
  extendsImportedPolicies: {
    flag: WARREN_0_7,
    without: 'A change is refused if it would remove an imported policy from its classic queues.',
  },
  sendsLargeReplies: { flag: WARREN_0_7, without: 'A direct reply above 1 MiB to another node is dropped.' },
  namesRefusalCauses: { flag: WARREN_0_7, without: 'The cause of a nack by another node is `unreported`.' },
  sendsMessageReferences: {
    flag: WARREN_0_7,
    without: 'A leader sends the content of a message back to the mirror whose node has published it.',
  },
  marksExplicitRequeues: {
    flag: WARREN_0_7,
    without: 'A message that a consumer on another node keeps requeueing stays at the head of its quorum queue.',
  },
  keepsEpochsForParted: {
    flag: WARREN_0_7,
    without:
      'A former mirror that returns from a partition and replaces a removed leader can lose messages that it had.',
  },

  // 0.6.0
  reportsLogBacklog: {
    flag: WARREN_0_6,
    without: 'Confirms wait for a slow replica, and nothing else bounds its backlog.',
  },
  demotesNodes: { flag: WARREN_0_6, without: 'A slow node, or one whose disk hangs, keeps its leaders.' },
  stampsRetained: { flag: WARREN_0_6, without: 'A retained MQTT message that crosses a SUBSCRIBE can arrive twice.' },
  convertsRetainedExpiry: {
    flag: WARREN_0_6,
    without: "A retained MQTT message expires early or late if the nodes' clocks differ.",
  },
  confirmsReplays: { flag: WARREN_0_6, without: "A broken lane fails the receipt of STOMP's DISCONNECT." },
  comparesLogs: {
    flag: WARREN_0_6,
    without: 'A disk that was restored from a snapshot can replace newer replicas, or keep a node from starting.',
  },
  reservesIndexes: {
    flag: WARREN_0_6,
    without: 'A queue that exhausts the indexes of its epoch continues in those of the next.',
  },
  dropsObsoleteOffsets: { flag: WARREN_0_6, without: 'A stream at its limit of stored offsets accepts no new names.' },
  storesPolicyOrigins: { flag: WARREN_0_6, without: 'An import rewrites the policies of RabbitMQ.' },
  appliesTargetGroupSize: { flag: WARREN_0_6, without: 'The policy key target-group-size has no effect.' },
  exchangesMqttTime: { flag: WARREN_0_6, without: 'The node learns the time that orders wills only from takeovers.' },
  reversesChunkTimes: { flag: WARREN_0_6, without: "A stream's chunk never gets an earlier time than the one before." },
  limitsForcedRestores: {
    flag: WARREN_0_6,
    without: 'After force_boot, an outdated queue waits for the standby site.',
  },
  appliesInitialOffsets: { flag: WARREN_0_6, without: 'Every stream begins at offset 0.' },
  appliesDeliveryTimes: { flag: WARREN_0_6, without: 'Quorum queues ignore the header x-opt-delivery-time.' },
  appliesNamePrefixes: { flag: WARREN_0_6, without: 'Server-named queues ignore x-name-prefix.' },

  // 0.5.0
  replaysPublishes: { flag: WARREN_0_5, without: 'A stall of a node can lose publishes without confirms.' },
  expiresLosslessly: { flag: WARREN_0_5, without: 'An expired queue always discards its messages.' },
  runsNodeGroups: { flag: WARREN_0_5, without: 'A node refuses to start with nodes_per_machine above 1.' },
  replacesWipedNodes: {
    flag: WARREN_0_5,
    without: 'A node that has lost its data must be forgotten before it rejoins.',
  },
  restoresFromStandby: {
    flag: WARREN_0_5,
    without: 'A queue that loses all its primary replicas also loses its standby copy.',
  },
  reportsLogLoss: {
    flag: WARREN_0_5,
    without: 'A node does not report to the cluster that its log has lost messages.',
  },
  movesStandbysSafely: {
    flag: WARREN_0_5,
    without: 'A rebalance deletes a standby replica before its successor is complete.',
  },
  keepsQueuesInSwitchover: { flag: WARREN_0_5, without: 'A change of the primary site can delete durable queues.' },
  checksSwitchoverReadiness: {
    flag: WARREN_0_5,
    without: 'A switchover does not ask older nodes, and cancels with a less exact reason.',
  },
  mergesAfterPromotion: {
    flag: WARREN_0_5,
    without: 'A site with one disc node remembers no definitions for a merge.',
  },
  mirrorsAfterSiteChange: {
    flag: WARREN_0_5,
    without: 'A policy that names only nodes of the other site places no mirrors.',
  },
  skipsLostOffsets: { flag: WARREN_0_5, without: 'A promotion reuses offsets, so stream consumers can skip messages.' },
  recordsClearedTopics: { flag: WARREN_0_5, without: 'Republishing can restore a cleared retained message.' },
  coordinatesRepublishing: {
    flag: WARREN_0_5,
    without: 'Nodes republish without locks, key watches or the names that others know.',
  },
  hasLogExchange: { flag: WARREN_0_5, without: 'The exchange amq.rabbitmq.log is not created.' },

  // 0.4.0
  awaitsUnreachableNodes: {
    flag: WARREN_0_4,
    without: 'An unreachable node is down at once, and loses its transient queues.',
  },
  hasStandbySite: { flag: WARREN_0_4, without: 'No node of a second site can join.' },
  reportsSavedCopies: {
    flag: WARREN_0_4,
    without: 'Nodes do not report the messages that they have saved for republishing.',
  },
  storesLongHeads: { flag: WARREN_0_4, without: 'A message keeps only the BCC keys that fit a short head.' },
  shortensCommits: { flag: WARREN_0_4, without: 'A commit takes every step of the two-phase protocol.' },
  reportsQuotaGrowth: { flag: WARREN_0_4, without: 'Other nodes learn of stored bytes only when they next ask.' },
  namesExceededLimits: {
    flag: WARREN_0_4,
    without: 'The refusal of a publish by another node does not name the limit.',
  },
  hasDormantReplicas: { flag: WARREN_0_4, without: 'Replicated queues never become dormant.' },
  slicesRequeueNotes: { flag: WARREN_0_4, without: 'A mirror receives all requeue notes in one record.' },
  slicesExclusiveDeletions: { flag: WARREN_0_4, without: 'One command deletes all exclusive queues of a connection.' },
  rewindsConsumers: { flag: WARREN_0_4, without: 'A corrupt copy on a mirror reorders deliveries.' },
  storesQuorumDefaults: {
    flag: WARREN_0_4,
    without: 'Quorum queues have two priorities, and ignore the configured group size.',
  },
  keepsShovelPositions: { flag: WARREN_0_4, without: 'A changed or merged shovel loses its position in a stream.' },
  limitsDeliveryRates: { flag: WARREN_0_4, without: 'An older leader ignores the delivery rate limit.' },
  groupsJmsMessages: { flag: WARREN_0_4, without: 'JMSXGroupID gives a queue no message groups.' },
  raisesVhostAlarms: { flag: WARREN_0_4, without: 'Only the alarm of a node blocks publishers.' },
  storesPublisherClaims: { flag: WARREN_0_4, without: 'A stream does not store which publisher holds a name.' },

  // Earlier releases, which had a flag for each subject
  continuesWithoutMajority: { flag: FORCED_LINEAGE, without: 'No node continues without a majority, even if forced.' },
  awaitsVisibleChanges: { flag: VISIBLE_CHANGES, without: 'A change is confirmed before other nodes have applied it.' },
  storesParameters: { flag: PARAMETERS, without: 'Parameters and limits are refused.' },
  mirrorsQueues: { flag: MIRRORED_QUEUES, without: 'Policies with ha-mode are refused.' },
  ordersSuccessors: { flag: REPLICA_SUCCESSION, without: 'A queue does not record which replica was in sync last.' },
  mergesDefinitions: {
    flag: MERGED_DEFINITIONS,
    without: 'Definitions from the losing side of a partition are not merged.',
  },
  mergesQueueChanges: {
    flag: PORTABLE_QUEUE_CHANGES,
    without: 'In-place queue changes are neither merged nor imported.',
  },
  fencesDeletions: { flag: FENCED_DELETIONS, without: 'A former leader can delete a queue as unused.' },
  rescuesMessages: { flag: RESCUED_MESSAGES, without: 'A drained node cannot lead, even with the only intact copy.' },
  retainsDropped: { flag: KEEP_DROPPED, without: 'Dropped messages are not retained.' },
  matchesLookAround: { flag: LOOK_AROUND, without: 'Patterns that RE2 does not support are refused.' },
  runsShovels: { flag: SHOVELS, without: 'Dynamic shovels and migrations are refused.' },
  runsAmqp10Shovels: { flag: AMQP10_SHOVELS, without: 'Dynamic shovels with AMQP 1.0 are refused.' },
  storesShovelProgress: { flag: SHOVEL_PROGRESS_FLAG, without: 'A restarted shovel loses its position and its count.' },
  runsFederation: { flag: FEDERATION, without: 'Upstreams and their policies are refused.' },
  storesMigrationLosses: { flag: MIGRATION_LOSSES, without: 'A restart forgets the missing messages of a migration.' },
  hasEventExchange: { flag: RABBITMQ_4_DEFINITIONS, without: 'The event exchange is not created.' },
  matchesLikeRabbitmq4: { flag: RABBITMQ_4_POLICY_MATCHING, without: 'Some policy keys exclude queue types.' },
  storesExtensions: { flag: PROTOCOL_EXTENSIONS, without: 'AMQP 1.0, MQTT and backups are refused.' },
  storesMqttSessions: { flag: MQTT_SESSIONS, without: 'MQTT clients are refused.' },
  routesMqttExactly: { flag: MQTT_EXACT_ROUTING, without: 'MQTT routes by routing key, and QoS 2 uses a header.' },
  acceptsLongTopics: { flag: MQTT_LONG_TOPICS, without: 'MQTT topics and filters above 255 bytes are refused.' },
  fencesWills: { flag: MQTT_WILL_FENCING, without: 'A will can arrive after a later connection of its client.' },
  backsUpOnline: { flag: ONLINE_BACKUP, without: 'Backups and restores are refused.' },
  spreadsReplicas: { flag: FAILURE_DOMAINS, without: 'Zones and machines are ignored, and no replica is rebuilt.' },
  appliesSelectors: { flag: MESSAGE_SELECTORS, without: 'Selectors are refused, and client ids are not unique.' },
  commitsAtomically: { flag: ATOMIC_COMMITS, without: 'A commit across nodes or replicated queues is not atomic.' },
  commitsGroupAcks: {
    flag: ATOMIC_GROUP_COMMITS,
    without: 'A commit excludes the acknowledgements of consumer groups.',
  },
  hashesAllBindings: { flag: SUPER_STREAM_BINDINGS, without: 'Keys choose their partitions as in 0.2.0.' },
  movesQueues: { flag: QUEUE_MAINTENANCE, without: 'Queues cannot be paused or moved.' },
  deduplicatesSalvage: {
    flag: SALVAGE_DEDUPLICATION,
    without: 'Republishing can repeat the messages of named publishers.',
  },
  toleratesFullDisks: { flag: FULL_DISK_TOLERANCE, without: 'A node with a full disk stops applying changes.' },
  limitsExactly: { flag: EXACT_LIMITS, without: 'Simultaneous declarations can exceed a cluster limit.' },
} as const satisfies Record<string, CapabilityRow>

export type Capability = keyof typeof CAPABILITIES

/** The name of the feature flag that enables `capability`. */
export function flagFor(capability: Capability): string {
  return CAPABILITIES[capability].flag.name
}

/** `enabled` is the cluster's `featureFlags`. A cluster never loses a capability. */
export function hasCapability(enabled: ReadonlySet<string>, capability: Capability): boolean {
  return enabled.has(flagFor(capability))
}

/** The first flag that must still be enabled for the `needed` capabilities. */
export function missingFlagFor(enabled: ReadonlySet<string>, ...needed: readonly Capability[]): string | undefined {
  return needed.map(flagFor).find((flag) => !enabled.has(flag))
}

/** True if the member's version has the capability, whether or not the cluster has enabled it. */
export function supportsCapability(
  member: { readonly featureFlags: readonly string[] } | undefined,
  capability: Capability,
): boolean {
  return member?.featureFlags.includes(flagFor(capability)) === true
}
