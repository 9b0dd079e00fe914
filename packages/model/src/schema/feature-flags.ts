/**
 * Feature flags let different versions run in one cluster. A command that an older version cannot read, or would decide
 * differently, takes effect only once its flag is enabled. A flag can be enabled only if every member supports it, and
 * from then on a version without it can neither join nor start. A new cluster enables all flags of its founding node.
 * Code that depends on a flag asks for a capability (capabilities.ts).
 */
import type { UserName } from '@warren/kernel'
import type { Command } from './command.ts'

export interface FeatureFlag {
  readonly name: string
  readonly description: string
  readonly stability: 'stable' | 'experimental'
  /** The commands that may be proposed only once the flag is enabled. */
  readonly commands: readonly Command['kind'][]
}

function stableFlag(name: string, description: string, commands: FeatureFlag['commands'] = []): FeatureFlag {
  return { name, description, stability: 'stable', commands }
}

/**
 * Older members cannot read `startLineage`, so without this flag no node continues without a majority, even if forced.
 */
export const FORCED_LINEAGE = stableFlag(
  'forced_lineage',
  'A cluster that was forced to continue without a quorum is distinguished from the original',
  ['startLineage'],
)

/** Required for policies with `ha-mode`, so that no policy promises mirrors that a member cannot host. */
export const MIRRORED_QUEUES = stableFlag('mirrored_queues', 'Classic queue mirroring by policy', [
  'growSyncSet',
  'shrinkSyncSet',
  'transferLeader',
])

/** Older members would keep placing replicas on a drained node. */
const MAINTENANCE_MODE = stableFlag('maintenance_mode_status', 'Maintenance mode status', ['setDraining'])

/** Older members would choose another successor for a queue. See state/parted.ts and apply/cluster.ts. */
export const REPLICA_SUCCESSION = stableFlag(
  'replica_succession',
  'A queue that has lost all in-sync replicas waits for the last one that was in sync',
)

/** Older members do not report their applied index, so a proposer cannot wait for them. */
export const VISIBLE_CHANGES = stableFlag(
  'seen_changes',
  'A metadata change is confirmed once every node that serves clients has applied it',
)

export const MERGED_DEFINITIONS = stableFlag(
  'merged_definitions',
  'Definitions created on the losing side of a partition are merged afterwards',
  ['mergeDefinition', 'settleDefinitions'],
)

export const PARAMETERS = stableFlag('parameters', 'Runtime parameters and limits of vhosts and users', [
  'setParameter',
  'clearParameter',
])

const OPERATOR_POLICIES = stableFlag(
  'operator_policies',
  'Operator policies, which limit queues regardless of other policies',
  ['setOperatorPolicy', 'clearOperatorPolicy'],
)

/** Older members refuse to declare a quorum queue, and would promote replicas that lack confirmed messages. */
export const QUORUM_QUEUES = stableFlag('quorum_queue', 'Support queues of type quorum', [
  'addReplica',
  'removeReplica',
])

/** Older members would ignore `epoch` and `unusedMs`, and delete the queue. */
export const FENCED_DELETIONS = stableFlag(
  'fenced_deletions',
  'An unused queue is not deleted if its leader has changed in the meantime',
)

/** Older members cannot route through these exchange types. */
export const EXCHANGE_TYPES = stableFlag('exchange_types', 'Hashing and random exchange types')

/** Older members cannot route through this exchange type. */
export const DELAYED_EXCHANGE = stableFlag('delayed_exchange', 'The x-delayed-message exchange type')

/** Older members would refuse the policy keys, and accept invalid arguments. */
export const DELAYED_RETRY = stableFlag('delayed_retry', 'Delayed retry of requeued messages, with backoff')

/** Older members would refuse the policy keys, and apply other policies to the internal queues. */
export const KEEP_DROPPED = stableFlag('dropped_retention', 'Retention of dropped messages')

/** Older members would deliver the messages of one group to several consumers. */
export const MESSAGE_GROUPS = stableFlag('message_groups', 'Message groups, each delivered to one consumer at a time')

/** Older members would refuse the policy key. */
export const MESSAGE_TRACES = stableFlag('message_traces', 'Message tracing with OpenTelemetry')

/** Older members would keep the queue's old name and refuse its new declaration. */
const CHANGED_QUEUES = stableFlag('changed_queues', 'Changing the name, type and arguments of an existing queue', [
  'changeQueue',
])

/** Older members cannot route through this exchange type, and do not track message ids. */
export const DEDUPLICATION_EXCHANGE = stableFlag('deduplication_exchange', 'The x-message-deduplication exchange type')

/** Older members would not record the user. */
const QUEUE_DECLARERS = stableFlag('queue_declarers', 'Queues count against the limits of the user who declared them')

/** The `user` field of a command that declares a queue. */
export function declarer(enabled: ReadonlySet<string>, user: UserName): { readonly user?: UserName } {
  return enabled.has(QUEUE_DECLARERS.name) ? { user } : {}
}

/** Older members would not record the user on the exchange's internal queue. */
const EXCHANGE_DECLARERS = stableFlag(
  'exchange_declarers',
  'Delayed messages count against the limits of the user who declared the exchange',
)

/** The `user` field of a command that declares an exchange. */
export function exchangeDeclarer(enabled: ReadonlySet<string>, user: UserName): { readonly user?: UserName } {
  return enabled.has(EXCHANGE_DECLARERS.name) ? { user } : {}
}

/** Older members cannot compile patterns that RE2 does not support. */
export const LOOK_AROUND = stableFlag('look_around', 'Lookahead and lookbehind in permission and policy patterns')

/** Older members store shovel parameters, but would never run the shovels assigned to them. */
export const SHOVELS = stableFlag('shovels', 'Shovels, which move messages between brokers')

/** Older members would run such a shovel with AMQP 0-9-1, and ignore its addresses. */
export const AMQP10_SHOVELS = stableFlag('amqp10_shovels', 'Dynamic shovels with the protocol amqp10')

/** Older members would take the stored counts for the migration itself. */
export const MIGRATION_LOSSES = stableFlag('migration_losses', 'A migration remembers missing messages across restarts')

/** Older members refuse policies that name upstreams. */
export const FEDERATION = stableFlag('federation', 'Exchange and queue federation')

/** Older members would refuse to make a drained node the leader. */
export const RESCUED_MESSAGES = stableFlag(
  'rescued_messages',
  'A drained node can lead a queue if it has the only intact copy of damaged messages',
)

/** Older members would refuse these policies. */
export const NEWER_POLICIES = stableFlag(
  'newer_policies',
  'Policies for one queue type, and the policy key federation-upstream-pattern',
)

/** Older members would refuse these policy values and the exchange type, and would not create the event exchange. */
export const RABBITMQ_4_DEFINITIONS = stableFlag(
  'rabbitmq_4_definitions',
  'Policy values of RabbitMQ 4, exchanges of type x-local-random, and the event exchange',
)

/** Older members would not apply a policy with one of these keys to some queue types. */
export const RABBITMQ_4_POLICY_MATCHING = stableFlag(
  'rabbitmq_4_policy_matching',
  'Policies with queue-leader-locator or stream-filter-size-bytes apply to every queue type',
)

/** Older members would refuse the policy key. */
export const MESSAGE_GROUP_POLICY = stableFlag('message_group_policy', 'Policies can set message-group-key')

/** Older members would not remember a `changeQueue` for a later merge, and would ignore `DeclareQueue.former`. */
export const PORTABLE_QUEUE_CHANGES = stableFlag(
  'portable_queue_changes',
  'In-place queue changes survive partitions and the export and import of definitions',
)

/** Older members would send a content's extension to AMQP 0-9-1 clients, and do not know link credit. */
export const PROTOCOL_EXTENSIONS = stableFlag(
  'protocol_extensions',
  'Messages keep their AMQP 1.0 sections and MQTT properties, and consumers can use link credit',
)

/** Older members do not answer for MQTT sessions and retained messages, and would apply policies to their queues. */
export const MQTT_SESSIONS = stableFlag('mqtt_sessions', 'MQTT sessions, subscriptions and retained messages', [
  'changeBindings',
])

/**
 * Older members route a topic with dots to a node's clean sessions only by its routing key, and would read the id of a
 * QoS 2 message as properties.
 */
export const MQTT_EXACT_ROUTING = stableFlag(
  'mqtt_exact_routing',
  'MQTT subscriptions are routed exactly, and QoS 2 needs no deduplication header',
)

/** Older members cannot read a long topic in a message or a binding, and fetch a retained message in one response. */
export const MQTT_LONG_TOPICS = stableFlag(
  'mqtt_long_topics',
  'MQTT topics and filters above 255 bytes, and retained messages above 4 MiB',
)

/** Older members would read the time of a connection as the properties of its message. */
export const MQTT_WILL_FENCING = stableFlag(
  'mqtt_will_fencing',
  'Queues discard an MQTT will that arrives after a later connection of its client',
)

/**
 * Older members refuse to declare a stream, and cannot host one. RabbitMQ's name, `stream_queue`, is not available,
 * because those members report it as enabled.
 */
export const STREAMS = stableFlag('streams', 'Support queues of type stream')

/** Older members cannot route through this exchange type, and would enqueue a repeated committed message twice. */
export const TRANSACTIONAL_EXCHANGE = stableFlag('transactional_exchange', 'The x-transactional exchange type')

/** Older members would place replicas without regard to zones and machines. */
export const FAILURE_DOMAINS = stableFlag(
  'failure_domains',
  'Replicas are spread over zones and machines, and can be rebuilt on other nodes',
  ['setFailureDomain', 'spreadReplicas', 'rebuildReplica', 'growReplicas'],
)

/** Older members do not answer a backup's requests, and would ignore the progress of a restore. */
export const ONLINE_BACKUP = stableFlag('online_backup', 'Backing up and restoring messages while the cluster runs')

/** Older members would ignore a selector, and would not report the client ids of their connections. */
export const MESSAGE_SELECTORS = stableFlag('message_selectors', 'JMS message selectors, noLocal and unique client ids')
/** An argument of a consumer, or of a queue that accepts only matching messages. */
export const SELECTOR_ARGUMENT = 'x-jms-selector'
/** An argument of a consumer that precedes all others, like ActiveMQ's exclusive consumer. An older leader ignores it. */
export const PREFERRED_ARGUMENT = 'x-preferred-consumer'
/** A queue argument: the container id of the AMQP 1.0 client whose messages the queue does not accept. */
export const NO_LOCAL_ARGUMENT = 'x-jms-no-local'

/** Older members would choose another partition for a key on these super streams. */
export const SUPER_STREAM_BINDINGS = stableFlag(
  'super_stream_bindings',
  'Keys are hashed over all bindings of a super stream, also if it lacks the argument x-super-stream',
)

/** Older members would not answer the requests of a two-phase commit, or continue one from a queue's notes. */
export const ATOMIC_COMMITS = stableFlag('atomic_commits', 'Transactions are atomic across nodes and replicated queues')

/** An older leader of a stream would misread the requests of a commit, and ignore the parts that it finds. */
export const ATOMIC_GROUP_COMMITS = stableFlag(
  'atomic_group_commits',
  'Transactions include the acknowledgements of consumer groups',
)

/** Older members would deliver from a paused queue, and would not finish the move of a queue without replicas. */
export const QUEUE_MAINTENANCE = stableFlag('queue_maintenance', 'Pausing queues, and moving them to another node', [
  'setQueuePaused',
  'moveQueue',
])

/** An older leader would treat `INTERNAL_PUBLISHERS.salvageAs` as any other name, and record no publishing ids. */
export const SALVAGE_DEDUPLICATION = stableFlag(
  'stream_salvage_deduplication',
  'Messages of named stream publishers are deduplicated when they are republished after a partition',
)

/** Older members would ignore `Proposal.countMax`, and would count internal queues towards `max-queues`. */
export const EXACT_LIMITS = stableFlag('exact_limits', 'Simultaneous declarations cannot exceed a cluster limit')

/** Older members would keep the parameter `SHOVEL_PROGRESS` when its shovel is changed or deleted. */
export const SHOVEL_PROGRESS_FLAG = stableFlag(
  'shovel_progress',
  'A restarted dynamic shovel keeps its stream position and src-delete-after count',
)

/** An older member with a full disk would stop applying changes, and would keep the Raft leadership. */
export const FULL_DISK_TOLERANCE = stableFlag(
  'full_disk_tolerance',
  'Definitions can change while a minority of the disc nodes has a full disk',
)

/**
 * One flag for all changes of 0.4.0 that an older member would misread. For example, it would delete the transient
 * queues of an unreachable node, and restart when it is declared down.
 */
export const WARREN_0_4 = stableFlag(
  'warren_0.4.0',
  'The changes of Warren 0.4.0 that every node must support; changelog.md lists them',
  [
    'nodeUnreachable',
    'nodeReturned',
    'standbyUp',
    'setStandbyVhosts',
    'rebalanceStandby',
    'invalidateStandbyLag',
    'beginSwitchover',
    'advanceSwitchover',
  ],
)

/** One flag for all changes of 0.5.0 that an older member would misread. */
export const WARREN_0_5 = stableFlag(
  'warren_0.5.0',
  'The changes of Warren 0.5.0 that every node must support; changelog.md lists them',
  ['finishRestore', 'finishRebalance', 'reportLogLoss', 'restoreStream', 'moveReplica'],
)

/** One flag for all changes of 0.6.0 that an older member would misread. */
export const WARREN_0_6 = stableFlag(
  'warren_0.6.0',
  'The changes of Warren 0.6.0 that every node must support; changelog.md lists them',
  ['reserveIndexes', 'yieldReplica', 'setDemotion'],
)

/** One flag for all changes of 0.7.0 that an older member would misread. */
export const WARREN_0_7 = stableFlag(
  'warren_0.7.0',
  'The changes of Warren 0.7.0 that every node must support; changelog.md lists them',
)

/** One flag for all changes of 0.8.0 that an older member would misread. */
export const WARREN_0_8 = stableFlag(
  'warren_0.8.0',
  'The changes of Warren 0.8.0 that every node must support; changelog.md lists them',
)

/** The queue argument that selects 2 or 32 priorities. It needs `WARREN_0_4`. */
export const QUORUM_PRIORITIES_ARGUMENT = 'x-quorum-priorities'

/** All flags that this version supports. A flag is never removed or renamed, because clusters have it enabled. */
export const FEATURE_FLAGS: readonly FeatureFlag[] = [
  stableFlag('cluster_member_rename', 'Renaming nodes with rename_cluster_node', ['renameMember']),
  FORCED_LINEAGE,
  stableFlag('policies', 'Policies for queues and exchanges', ['setPolicy', 'clearPolicy']),
  MIRRORED_QUEUES,
  MAINTENANCE_MODE,
  OPERATOR_POLICIES,
  LOOK_AROUND,
  REPLICA_SUCCESSION,
  VISIBLE_CHANGES,
  MERGED_DEFINITIONS,
  QUORUM_QUEUES,
  EXCHANGE_TYPES,
  FENCED_DELETIONS,
  DELAYED_EXCHANGE,
  QUEUE_DECLARERS,
  EXCHANGE_DECLARERS,
  SHOVELS,
  AMQP10_SHOVELS,
  MIGRATION_LOSSES,
  FEDERATION,
  DELAYED_RETRY,
  KEEP_DROPPED,
  MESSAGE_GROUPS,
  MESSAGE_GROUP_POLICY,
  DEDUPLICATION_EXCHANGE,
  MESSAGE_TRACES,
  CHANGED_QUEUES,
  RESCUED_MESSAGES,
  NEWER_POLICIES,
  PORTABLE_QUEUE_CHANGES,
  RABBITMQ_4_DEFINITIONS,
  RABBITMQ_4_POLICY_MATCHING,
  PROTOCOL_EXTENSIONS,
  MQTT_SESSIONS,
  MQTT_EXACT_ROUTING,
  MQTT_LONG_TOPICS,
  MQTT_WILL_FENCING,
  STREAMS,
  TRANSACTIONAL_EXCHANGE,
  ONLINE_BACKUP,
  FAILURE_DOMAINS,
  MESSAGE_SELECTORS,
  ATOMIC_COMMITS,
  ATOMIC_GROUP_COMMITS,
  SUPER_STREAM_BINDINGS,
  QUEUE_MAINTENANCE,
  SALVAGE_DEDUPLICATION,
  FULL_DISK_TOLERANCE,
  EXACT_LIMITS,
  SHOVEL_PROGRESS_FLAG,
  WARREN_0_4,
  WARREN_0_5,
  WARREN_0_6,
  WARREN_0_7,
  WARREN_0_8,
  PARAMETERS,
]

export const FEATURE_FLAG_NAMES: readonly string[] = FEATURE_FLAGS.map(({ name }) => name)

/** The oldest release that can be in one cluster with this one. The release procedure moves it. */
export const PREVIOUS_RELEASE = '0.7.0'

/** The flags of `PREVIOUS_RELEASE`. No node serves while one of them is disabled (REQUIRED-1). */
export const REQUIRED_FLAG_NAMES: readonly string[] = FEATURE_FLAG_NAMES.filter((name) => name !== WARREN_0_8.name)

export function missingRequiredFlags(enabled: ReadonlySet<string>): readonly string[] {
  return REQUIRED_FLAG_NAMES.filter((name) => !enabled.has(name))
}

const FLAG_OF_COMMAND: ReadonlyMap<Command['kind'], string> = new Map(
  FEATURE_FLAGS.flatMap(({ name, commands }) => commands.map((command) => [command, name] as const)),
)

/** As `disabledFlagOf`, but only for the kind and the fields of the command, and not for its queue arguments. */
export function disabledFlagOfFields(command: Command, enabled: ReadonlySet<string>): string | undefined {
  const inner = command.kind === 'mergeDefinition' ? command.command : command
  const hasFormer = inner.kind === 'declareQueue' && inner.former !== undefined
  const isMergedChange = inner !== command && inner.kind === 'changeQueue'
  if ((hasFormer || isMergedChange) && !enabled.has(PORTABLE_QUEUE_CHANGES.name)) return PORTABLE_QUEUE_CHANGES.name
  const hasDefaults =
    (inner.kind === 'declareQueue' || inner.kind === 'changeQueue') && inner.quorumDefaults !== undefined
  if (hasDefaults && !enabled.has(WARREN_0_4.name)) return WARREN_0_4.name
  const listsQueues = inner.kind === 'connectionClosed' && inner.queues !== undefined
  if (listsQueues && !enabled.has(WARREN_0_4.name)) return WARREN_0_4.name
  if (inner.kind === 'removeMember' && inner.isReplaced && !enabled.has(WARREN_0_5.name)) return WARREN_0_5.name
  const hasOrigin = (inner.kind === 'setPolicy' || inner.kind === 'setOperatorPolicy') && inner.origin !== undefined
  if (hasOrigin && !enabled.has(WARREN_0_6.name)) return WARREN_0_6.name
  if (hasOrigin && inner.origin?.keepsClassicQueues && !enabled.has(WARREN_0_7.name)) return WARREN_0_7.name
  const hasTags = inner.kind === 'setFailureDomain' && inner.tags !== undefined
  if (hasTags && !enabled.has(WARREN_0_7.name)) return WARREN_0_7.name
  if (inner.kind === 'setQueuePaused' && !enabled.has(QUEUE_MAINTENANCE.name)) return QUEUE_MAINTENANCE.name
  const flag = FLAG_OF_COMMAND.get(command.kind)
  return flag === undefined || enabled.has(flag) ? undefined : flag
}

/** True if a version with the `supported` flags can read commands of this kind. */
export function isReadableWith(kind: Command['kind'], supported: readonly string[]): boolean {
  const flag = FLAG_OF_COMMAND.get(kind)
  return flag === undefined || supported.includes(flag)
}

/** Returns the enabled flags that are not `supported`. */
export function missingFeatureFlags(enabled: Iterable<string>, supported: readonly string[]): readonly string[] {
  return [...enabled].filter((flag) => !supported.includes(flag))
}
