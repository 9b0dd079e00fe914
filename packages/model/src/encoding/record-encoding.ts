/** Converts records to and from protobuf messages. Derived fields (settings, the alternate exchange) are recomputed. */

import type {
  Epoch,
  ExchangeName,
  Incarnation,
  Lineage,
  NodeId,
  NodeName,
  PolicyName,
  QueueName,
  QueueUid,
  RoutingKey,
  UserName,
  VhostName,
} from '@warren/kernel'
import { alternateExchangeOf, exchangeRecord, isExchangeType } from '../arguments/exchange-arguments.ts'
import { ORIGINAL_DEFAULTS, queueSettings, queueTypeOf } from '../arguments/queue-settings.ts'
import { parsePolicyDefinition, policyDefinitionText } from '../policies/policy-definition.ts'
import { policyOrigin } from '../policies/policy-origin.ts'
import type {
  BindingDestination,
  BindingRecord,
  Demotion,
  EpochRecord,
  ExchangeRecord,
  ExtraStandbys,
  FormerQueue,
  LineageRecord,
  MemberRecord,
  NodeIncarnation,
  ParameterRecord,
  PermissionRecord,
  PolicyDefinition,
  PolicyRecord,
  PolicyTarget,
  QueueRecord,
  QuorumDefaults,
  ReplicaMove,
  TopicPermissionRecord,
  UserRecord,
  VhostRecord,
} from '../schema/record.ts'
import { DEFAULT_SITE } from '../schema/sites/site.ts'
import type { MetadataState } from '../state/state.ts'
import { readRestoreCause, writeRestoreCause } from './site-encoding.ts'
import { bytesToTable, embedded, MalformedError, type Read, tableToBytes, type Written, wireInteger } from './wire.ts'

export function writeMember(member: MemberRecord): Written<'Member'> {
  const {
    role,
    featureFlags,
    isDraining,
    mayReturn,
    returns,
    zone = null,
    machine = null,
    tags = [],
    site,
    isStandby,
    hasMissedPromotion = null,
    demotion = null,
    ...rest
  } = member
  // Omitted when false or 0, so that the state hash matches that of versions without these fields.
  const newer = { ...(isDraining && { isDraining }), ...(mayReturn && { mayReturn }), ...(returns > 0 && { returns }) }
  const ofSite = { ...(site !== DEFAULT_SITE && { site }), ...(isStandby && { isStandby }), hasMissedPromotion }
  const labels = { zone, machine, tags: [...tags] }
  return { ...rest, ram: role === 'ram', featureFlags: [...featureFlags], ...labels, demotion, ...newer, ...ofSite }
}

export function readMember(message: Read<'Member'>): MemberRecord {
  return {
    id: message.id as NodeId,
    name: message.name as NodeName,
    role: message.ram ? 'ram' : 'disc',
    host: message.host,
    clusterPort: message.clusterPort,
    amqpPort: message.amqpPort,
    version: message.version,
    running: message.running,
    mayReturn: message.mayReturn,
    returns: wireInteger(message.returns),
    incarnation: wireInteger(message.incarnation) as Incarnation,
    upSince: wireInteger(message.upSince),
    isDraining: message.isDraining,
    featureFlags: message.featureFlags,
    zone: message.zone ?? undefined,
    machine: message.machine ?? undefined,
    ...readTags(message.tags),
    site: message.site ?? DEFAULT_SITE,
    isStandby: message.isStandby,
    ...(wireInteger(message.joinedAt) > 0 && { joinedAt: wireInteger(message.joinedAt) }),
    ...(message.demotion != null && { demotion: readDemotion(message.demotion) }),
    ...(message.firstNode != null && { firstNode: message.firstNode as NodeName }),
    ...(message.hasMissedPromotion === true && { hasMissedPromotion: true }),
  }
}

export function readTags(tags: Read<'Member'>['tags']): Pick<MemberRecord, 'tags'> {
  return tags.length === 0 ? {} : { tags: tags.map(({ name, value }) => ({ name: name ?? '', value: value ?? '' })) }
}

export function readDemotion(text: string | null | undefined): Demotion | undefined {
  if (text == null) return undefined
  if (text === 'slow' || text === 'hung') return text
  throw new MalformedError(`unknown demotion '${text}'`)
}

export function writeVhost(vhost: VhostRecord): Written<'AddVhost'> {
  return { ...vhost, tags: [...vhost.tags] }
}

export function readVhost(message: Read<'AddVhost'>): VhostRecord {
  return { name: message.name as VhostName, description: message.description, tags: message.tags }
}

export function writeExchange(exchange: ExchangeRecord): Written<'Exchange'> {
  const { vhost, name, type, durable, autoDelete, internal, declaredAt } = exchange
  const policy = exchange.policy ?? null
  const declared = tableToBytes(exchange.arguments)
  return { vhost, name, type, durable, autoDelete, internal, declaredAt, arguments: declared, policy }
}

/** `definition` belongs to the policy that the exchange names. */
export function readExchange(message: Read<'Exchange'>, definition: PolicyDefinition | undefined): ExchangeRecord {
  const { type, durable, autoDelete, internal } = message
  const declared = bytesToTable(message.arguments)
  const alternate = alternateExchangeOf(declared)
  if (!isExchangeType(type)) throw new MalformedError('an exchange type is unknown')
  if (!alternate.ok) throw new MalformedError('an alternate exchange is not a string')
  const names = { vhost: message.vhost as VhostName, name: message.name as ExchangeName }
  const exchange = { ...names, type, durable, autoDelete, internal, arguments: declared }
  return exchangeRecord(exchange, policyName(message.policy), definition, wireInteger(message.declaredAt))
}

export function writeQueue(queue: QueueRecord): Written<'Queue'> {
  return {
    uid: queue.uid,
    vhost: queue.vhost,
    name: queue.name,
    durable: queue.durable,
    autoDelete: queue.autoDelete,
    exclusiveOwner: queue.exclusiveOwner ?? null,
    declaredBy: queue.declaredBy ?? null,
    arguments: tableToBytes(queue.arguments),
    leader: queue.leader,
    epoch: queue.epoch,
    epochs: [...queue.epochs],
    extraRanges: queue.extraRanges ?? null,
    mirrors: [...queue.mirrors],
    syncSet: [...queue.syncSet],
    parted: [...queue.parted],
    quorum: [...queue.quorum],
    yielded: [...(queue.yielded ?? [])],
    standby: queue.standby ?? null,
    extraStandbys: queue.extraStandbys === undefined ? null : writeExtraStandbys(queue.extraStandbys),
    isRestoring: queue.isRestoring ?? null,
    restoreCause: queue.restoreCause === undefined ? null : writeRestoreCause(queue.restoreCause),
    down: queue.state === 'down',
    policy: queue.policy ?? null,
    operatorPolicy: queue.operatorPolicy ?? null,
    mirrorsChangedAt: queue.mirrorsChangedAt,
    former: queue.former === undefined ? null : writeFormer(queue.former),
    move: queue.move ?? null,
    pausedAtMs: queue.pausedAtMs ?? null,
    formerGroupSize: queue.formerGroupSize ?? null,
    isGrowing: queue.isGrowing ?? null,
    isForming: queue.isForming ? true : null,
    quorumDefaults: queue.quorumDefaults ?? null,
  }
}

export function readQuorumDefaults({ groupSize, priorities }: Read<'QuorumDefaults'>): Partial<QuorumDefaults> {
  if (priorities !== 0 && priorities !== 2 && priorities !== 32)
    throw new MalformedError('a number of priorities is unknown')
  return { ...(groupSize === 0 ? {} : { groupSize }), ...(priorities === 0 ? {} : { priorities }) }
}

export function writeFormer({ names, declarations, original, reorderedAt }: FormerQueue): Written<'FormerQueue'> {
  const tables = { declarations: declarations.map(tableToBytes), original: tableToBytes(original) }
  return { names: [...names], ...tables, reorderedAt }
}

export function readFormer(message: Read<'FormerQueue'>): FormerQueue {
  return {
    names: message.names as QueueName[],
    declarations: message.declarations.map(bytesToTable),
    original: bytesToTable(message.original),
    reorderedAt: wireInteger(message.reorderedAt),
  }
}

/** `state` must already contain the queue's vhost and policies, and the members. */
export function readQueue(message: Read<'Queue'>, state: MetadataState): QueueRecord {
  const vhost = state.sharedVhost(message.vhost as VhostName)
  const [policy, operatorPolicy] = [policyName(message.policy), policyName(message.operatorPolicy)]
  const declared = bytesToTable(message.arguments)
  const named = { vhost, name: message.name as QueueName, policy, operatorPolicy }
  const definition = state.definitionFor(named, queueTypeOf(declared))
  const exclusiveOwner = message.exclusiveOwner ?? undefined
  const quorumDefaults =
    message.quorumDefaults == null
      ? undefined
      : { ...ORIGINAL_DEFAULTS, ...readQuorumDefaults(embedded<'QuorumDefaults'>(message.quorumDefaults)) }
  return {
    uid: wireInteger(message.uid) as QueueUid,
    vhost,
    name: message.name as QueueName,
    durable: message.durable,
    autoDelete: message.autoDelete,
    exclusiveOwner,
    declaredBy: (message.declaredBy ?? undefined) as UserName | undefined,
    arguments: declared,
    policy,
    operatorPolicy,
    settings: queueSettings(declared, definition, exclusiveOwner !== undefined, quorumDefaults, message.durable),
    leader: state.sharedId(message.leader as NodeId),
    epoch: wireInteger(message.epoch) as Epoch,
    epochs: message.epochs.map((epoch) => readEpoch(embedded<'QueueEpoch'>(epoch), state)),
    extraRanges: message.extraRanges ?? undefined,
    mirrors: state.sharedIds(message.mirrors as NodeId[]),
    mirrorsChangedAt: wireInteger(message.mirrorsChangedAt),
    syncSet: state.sharedIds(message.syncSet as NodeId[]),
    parted: state.sharedIds(message.parted as NodeId[]),
    quorum: state.sharedIds(message.quorum as NodeId[]),
    yielded: message.yielded.length === 0 ? undefined : state.sharedIds(message.yielded as NodeId[]),
    standby: message.standby == null ? undefined : state.sharedId(message.standby as NodeId),
    extraStandbys:
      message.extraStandbys == null
        ? undefined
        : readExtraStandbys(embedded<'ExtraStandbys'>(message.extraStandbys), state),
    isRestoring: message.isRestoring === true ? true : undefined,
    restoreCause:
      message.restoreCause == null ? undefined : readRestoreCause(embedded<'RestoreCause'>(message.restoreCause)),
    state: message.down ? 'down' : 'running',
    former: message.former == null ? undefined : readFormer(embedded<'FormerQueue'>(message.former)),
    move: message.move == null ? undefined : readMove(embedded<'ReplicaMove'>(message.move), state),
    pausedAtMs: message.pausedAtMs == null ? undefined : wireInteger(message.pausedAtMs),
    formerGroupSize: message.formerGroupSize ?? undefined,
    isGrowing: message.isGrowing === true ? true : undefined,
    isForming: message.isForming === true,
    quorumDefaults,
  }
}

function writeExtraStandbys({ nodes, diskCount, movingTo }: ExtraStandbys): Written<'ExtraStandbys'> {
  return { nodes: [...nodes], diskCount, movingTo: movingTo ?? null }
}

function readExtraStandbys({ nodes, diskCount, movingTo }: Read<'ExtraStandbys'>, state: MetadataState): ExtraStandbys {
  const target = movingTo == null ? undefined : state.sharedId(movingTo as NodeId)
  return { nodes: state.sharedIds(nodes as NodeId[]), diskCount, movingTo: target }
}

function readMove({ from, to, isRequested }: Read<'ReplicaMove'>, state: MetadataState): ReplicaMove {
  const ends = { from: state.sharedId(from as NodeId), to: state.sharedId(to as NodeId) }
  return isRequested === true ? { ...ends, isRequested } : ends
}

function readEpoch(message: Read<'QueueEpoch'>, state: MetadataState): EpochRecord {
  return {
    epoch: wireInteger(message.epoch) as Epoch,
    begunAt: wireInteger(message.begunAt),
    leader: state.sharedId(message.leader as NodeId),
    ...(message.extraRanges == null ? {} : { extraRanges: message.extraRanges }),
  }
}

export function writePolicy(policy: PolicyRecord): Written<'Policy'> {
  return { ...policy, definition: policyDefinitionText(policy.definition), origin: policy.origin ?? null }
}

export function readPolicyOrigin(message: Read<'Policy'>): Pick<PolicyRecord, 'origin'> {
  if (message.origin == null) return {}
  const { rabbitmqVersion, hasForeignNodes, keepsClassicQueues } = embedded<'PolicyOrigin'>(message.origin)
  const origin = policyOrigin(rabbitmqVersion === '' ? undefined : rabbitmqVersion, hasForeignNodes, keepsClassicQueues)
  return origin === undefined ? {} : { origin }
}

export function readPolicy(message: Read<'Policy'>): PolicyRecord {
  const definition = parsePolicyDefinition(message.definition)
  if (!definition.ok) throw new MalformedError('a policy is malformed')
  return {
    vhost: message.vhost as VhostName,
    name: message.name as PolicyName,
    pattern: message.pattern,
    applyTo: message.applyTo as PolicyTarget, // Validated before it was stored.
    definition: definition.value,
    priority: wireInteger(message.priority),
    ...readPolicyOrigin(message),
  }
}

export function writeBinding(binding: BindingRecord): Written<'Binding'> {
  return {
    vhost: binding.vhost,
    source: binding.source,
    toExchange: binding.destination.kind === 'exchange',
    destination: binding.destination.name,
    routingKey: binding.routingKey,
    arguments: tableToBytes(binding.arguments),
  }
}

export function readBinding(message: Read<'Binding'>): BindingRecord {
  return {
    vhost: message.vhost as VhostName,
    source: message.source as ExchangeName,
    destination: readDestination(message),
    routingKey: message.routingKey as RoutingKey,
    arguments: bytesToTable(message.arguments),
  }
}

export function writeUser(user: UserRecord): Written<'AddUser'> {
  return { ...user, tags: [...user.tags] }
}

export function readUser(message: Read<'AddUser'>): UserRecord {
  const user = { name: message.name as UserName, passwordHash: message.passwordHash, tags: message.tags }
  if (message.oldPassword == null) return user
  const { hash, expiresAtMs } = embedded<'OldPassword'>(message.oldPassword)
  return { ...user, oldPassword: { hash, expiresAtMs: wireInteger(expiresAtMs) } }
}

export function readPermission(message: Read<'Permission'>): PermissionRecord {
  const { configure, write, read } = message
  return { user: message.user as UserName, vhost: message.vhost as VhostName, configure, write, read }
}

export function readTopicPermission(message: Read<'TopicPermission'>): TopicPermissionRecord {
  const { write, read } = message
  return {
    user: message.user as UserName,
    vhost: message.vhost as VhostName,
    exchange: message.exchange as ExchangeName,
    write,
    read,
  }
}

function policyName(name: string | null | undefined): PolicyName | undefined {
  return name == null ? undefined : (name as PolicyName)
}

function readDestination(message: Read<'Binding'>): BindingDestination {
  return message.toExchange
    ? { kind: 'exchange', name: message.destination as ExchangeName }
    : { kind: 'queue', name: message.destination as QueueName }
}

export function readLineage(message: Read<'Lineage'>): LineageRecord {
  const { lineage, since, node, apart } = message
  return {
    lineage: wireInteger(lineage) as Lineage,
    since: wireInteger(since),
    node: node as NodeId,
    ...readApart(apart),
    ...(message.isExclusive === true && { isExclusive: true }),
  }
}

/** Omits the field if the list is empty. */
export function readApart(apart: Read<'Lineage'>['apart']): Pick<LineageRecord, 'apart'> {
  return apart.length === 0 ? {} : { apart: apart.map((node) => readNode(embedded<'NodeIncarnation'>(node))) }
}

export function readParameter({ component, vhost, name, value }: Read<'Parameter'>): ParameterRecord {
  return { component, vhost: vhost as VhostName, name, value }
}

export function readNode(message: Read<'NodeIncarnation'> | Read<'NodeUp'>): NodeIncarnation {
  return { node: message.node as NodeId, incarnation: wireInteger(message.incarnation) as Incarnation }
}
