/**
 * What changes between versions that work together in one cluster. A command that older software cannot read belongs to a flag:
 * it is proposed only once the flag is enabled, and a flag can be enabled only when every member supports it. From then on
 * software without it can neither join nor start. A newly founded cluster has all the flags that its founder knows.
 */
import type { UserName } from '@warren/kernel'
import type { Command } from './command.ts'

export interface FeatureFlag {
  readonly name: string
  readonly description: string
  readonly stability: 'stable' | 'experimental'
  /** Proposed only while it is enabled. */
  readonly commands: readonly Command['kind'][]
}

function stableFlag(name: string, description: string, commands: FeatureFlag['commands'] = []): FeatureFlag {
  return { name, description, stability: 'stable', commands }
}

/** Without it nobody goes on by itself, not even when an operator says so: older members could not read that it did. */
export const FORCED_LINEAGE_FLAG = 'forced_lineage'

/** Policies with `ha-mode` need it: where a member cannot hold mirrors, no policy promises any. */
export const MIRRORED_QUEUES = stableFlag('mirrored_queues', 'Classic queue mirroring by policy', [
  'growSyncSet',
  'shrinkSyncSet',
  'transferLeader',
])

/** Without it no node can be drained: older members would go on placing replicas on it. */
const MAINTENANCE_MODE = stableFlag('maintenance_mode_status', 'Maintenance mode status', ['setDraining'])

/** Members that decide who leads next have to decide alike: see state/parted.ts and apply/cluster.ts. */
export const REPLICA_SUCCESSION = stableFlag(
  'replica_succession',
  'A queue that has lost all in-sync replicas waits for the last one that was in sync',
)

/** Older members say nothing of what they have applied: nobody can wait for them. */
export const SEEN_CHANGES_FLAG = 'seen_changes'
export const MERGED_DEFINITIONS = stableFlag(
  'merged_definitions',
  'Definitions created on the losing side of a partition are merged afterwards',
  ['mergeDefinition', 'settleDefinitions'],
)

const OPERATOR_POLICIES = stableFlag(
  'operator_policies',
  'Operator policies, which limit queues regardless of other policies',
  ['setOperatorPolicy', 'clearOperatorPolicy'],
)

/** Older members refuse what declares one, and would promote replicas that lack what was confirmed. */
export const QUORUM_QUEUES = stableFlag('quorum_queue', 'Support queues of type quorum', [
  'addReplica',
  'removeReplica',
])

/** Older members would delete the queue whatever the command says beside its name. */
export const FENCED_DELETIONS = stableFlag(
  'fenced_deletions',
  'An unused queue is not deleted if its leader has changed in the meantime',
)

/** Older members do not know where such an exchange sends a message. */
export const EXCHANGE_TYPES = stableFlag('exchange_types', 'Hashing and random exchange types')

/** Likewise, nor that it has to wait. */
export const DELAYED_EXCHANGE = stableFlag('delayed_exchange', 'The x-delayed-message exchange type')

/** Older members would refuse policies that have its keys, and take wrong arguments. */
export const DELAYED_RETRY = stableFlag('delayed_retry', 'Delayed retry of requeued messages, with backoff')

/** Older members would refuse policies that have its keys, and would have their policies apply to the queues that it makes. */
export const DROPPED_RETENTION = stableFlag('dropped_retention', 'Retention of dropped messages')

/** Older members would hand out the messages of a group to several consumers. */
export const MESSAGE_GROUPS = stableFlag('message_groups', 'Message groups, each delivered to one consumer at a time')

/** Older members would refuse policies that have its key. */
export const MESSAGE_TRACES = stableFlag('message_traces', 'Message tracing with OpenTelemetry')

/** Older members would know the queue by its old name, and refuse who declares it as it is. */
const CHANGED_QUEUES = stableFlag('changed_queues', 'Changing the name, type and arguments of an existing queue', [
  'changeQueue',
])

/** Likewise, nor whom it has been sent to before. */
export const DEDUPLICATION_EXCHANGE = stableFlag('deduplication_exchange', 'The x-message-deduplication exchange type')

/** Older members would not keep it. */
const QUEUE_DECLARERS = stableFlag('queue_declarers', 'Queues count against the limits of the user who declared them')

/** What a command that declares a queue says of its user. */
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

/** Without it a pattern that RE2 does not know is refused: older members could not compile it. */
export const LOOK_AROUND = stableFlag('look_around', 'Lookahead and lookbehind in permission and policy patterns')

/** Older members keep the parameters of shovels, and would never run one that is theirs. */
export const SHOVELS = stableFlag('shovels', 'Shovels, which move messages between brokers')

/** Older members take no policy that has upstreams. */
export const FEDERATION = stableFlag('federation', 'Exchange and queue federation')

/** Older members would refuse that a drained node leads, while the others agree. */
export const RESCUED_MESSAGES = stableFlag(
  'rescued_messages',
  'A drained node can lead a queue if it has the only intact copy of damaged messages',
)

/** Older members would refuse such policies, while the others take them. */
export const NEWER_POLICIES = stableFlag(
  'newer_policies',
  'Policies for one queue type, federation-upstream-pattern and target-group-size',
)

/** Older members would refuse these policy values and the exchange type, and would not create the event exchange. */
export const RABBITMQ_4_DEFINITIONS = stableFlag(
  'rabbitmq_4_definitions',
  'Policy values of RabbitMQ 4, exchanges of type x-local-random, and the event exchange',
)

/** Older members would refuse a policy that has the key, while the others accept it. */
export const MESSAGE_GROUP_POLICY = stableFlag('message_group_policy', 'Policies can set message-group-key')

/** Older members would not remember a `changeQueue` for a later merge, and would ignore `DeclareQueue.former`. */
export const PORTABLE_QUEUE_CHANGES = stableFlag(
  'portable_queue_changes',
  'In-place queue changes survive partitions and the export and import of definitions',
)

/** All that this software supports. A flag is never removed or renamed: clusters have it enabled. */
export const FEATURE_FLAGS: readonly FeatureFlag[] = [
  stableFlag('cluster_member_rename', 'Renaming nodes with rename_cluster_node', ['renameMember']),
  stableFlag(
    FORCED_LINEAGE_FLAG,
    'A cluster that was forced to continue without a quorum is distinguished from the original',
    ['startLineage'],
  ),
  stableFlag('policies', 'Policies for queues and exchanges', ['setPolicy', 'clearPolicy']),
  MIRRORED_QUEUES,
  MAINTENANCE_MODE,
  OPERATOR_POLICIES,
  LOOK_AROUND,
  REPLICA_SUCCESSION,
  stableFlag(SEEN_CHANGES_FLAG, 'A metadata change is confirmed once every node that serves clients has applied it'),
  MERGED_DEFINITIONS,
  QUORUM_QUEUES,
  EXCHANGE_TYPES,
  FENCED_DELETIONS,
  DELAYED_EXCHANGE,
  QUEUE_DECLARERS,
  EXCHANGE_DECLARERS,
  SHOVELS,
  FEDERATION,
  DELAYED_RETRY,
  DROPPED_RETENTION,
  MESSAGE_GROUPS,
  MESSAGE_GROUP_POLICY,
  DEDUPLICATION_EXCHANGE,
  MESSAGE_TRACES,
  CHANGED_QUEUES,
  RESCUED_MESSAGES,
  NEWER_POLICIES,
  PORTABLE_QUEUE_CHANGES,
  RABBITMQ_4_DEFINITIONS,
  stableFlag('parameters', 'Runtime parameters and limits of vhosts and users', ['setParameter', 'clearParameter']),
]

export const FEATURE_FLAG_NAMES: readonly string[] = FEATURE_FLAGS.map(({ name }) => name)

const FLAG_OF_COMMAND: ReadonlyMap<Command['kind'], string> = new Map(
  FEATURE_FLAGS.flatMap(({ name, commands }) => commands.map((command) => [command, name] as const)),
)

/** The flag that has to be enabled before `command` may be proposed, if it is not. */
export function disabledFlagOf(command: Command, enabled: ReadonlySet<string>): string | undefined {
  const inner = command.kind === 'mergeDefinition' ? command.command : command
  const hasFormer = inner.kind === 'declareQueue' && inner.former !== undefined
  const isMergedChange = inner !== command && inner.kind === 'changeQueue'
  if ((hasFormer || isMergedChange) && !enabled.has(PORTABLE_QUEUE_CHANGES.name)) return PORTABLE_QUEUE_CHANGES.name
  const flag = FLAG_OF_COMMAND.get(command.kind)
  return flag === undefined || enabled.has(flag) ? undefined : flag
}

/** Software with `supported` can read commands of this kind. */
export function isReadableWith(kind: Command['kind'], supported: readonly string[]): boolean {
  const flag = FLAG_OF_COMMAND.get(kind)
  return flag === undefined || supported.includes(flag)
}

/** Those of the enabled flags that software with `supported` does not know. */
export function missingFeatureFlags(enabled: Iterable<string>, supported: readonly string[]): readonly string[] {
  return [...enabled].filter((flag) => !supported.includes(flag))
}
