/** The metadata's part of queue.declare and queue.delete, with RabbitMQ's order of checks. */

import { bool } from '@warren/codec'
import type { Epoch, ExchangeName, NodeId, QueueUid } from '@warren/kernel'
import { argumentsWithoutSource, isRetaining, mayLackSource } from '../arguments/dropped-queue.ts'
import { isExpiryLossless } from '../arguments/expiry-strategy.ts'
import { type Difference, differentValue } from '../arguments/field-equality.ts'
import { differenceInPlace } from '../arguments/former-queue.ts'
import { checkQueueArguments, queueTypeError } from '../arguments/queue-arguments.ts'
import { queueSettings, queueTypeOf } from '../arguments/queue-settings.ts'
import { quorumDefaultsOf } from '../arguments/quorum-defaults.ts'
import { followsOldRule } from '../formats/old-rules.ts'
import { queueUid } from '../history/lineage.ts'
import { isReplaceable } from '../history/node-life.ts'
import type { ConnectionClosed, DeclareQueue, DeleteQueue, SetQueuePaused } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import type { QueueDeletedReason } from '../schema/metadata-event.ts'
import {
  droppedQueueName,
  isReservedName,
  isTransactionQueue,
  retainedFrom,
  roleOf,
  servedResource,
} from '../schema/names.ts'
import { isStream } from '../schema/queue-types.ts'
import { withQuorum } from '../schema/quorum.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { Change } from '../state/change.ts'
import { change, changeTo, type Decision, homeNodeDown, isLockedFor, keep, locked, refuse } from '../state/decision.ts'
import { spreadInGroup } from '../state/groups/node-groups.ts'
import { isWanted, placeGroup, placeNew, placesOf } from '../state/placement.ts'
import { standbyFor } from '../state/sites/standby-placement.ts'
import type { MetadataState } from '../state/state.ts'
import { removeExchange, removeInbound } from './binding.ts'
import { withHealthyLeader } from './members/demotion.ts'
import { queueLimitReached } from './parameter.ts'

const FIRST_EPOCH = 1 as Epoch
const NOBODY: readonly NodeId[] = []

export function decideDeclareQueue(state: MetadataState, command: DeclareQueue): Decision {
  const { vhost, name } = command
  const topology = state.vhosts.get(vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost })
  if (lacksSource(state, command) || (!command.serverNamed && isReservedName(name))) {
    return refuse({ kind: 'reservedPrefix', entity: 'queue', name })
  }
  const existing = topology.queue(name)?.record
  if (existing !== undefined && !isReplaceable(existing, state.featureFlags)) {
    const error = findRefusal(state, existing, command)
    return error === undefined ? keep({ kind: 'queueDeclared', changed: false, queue: existing }) : refuse(error)
  }
  const taken = command.former?.names.find((former) => topology.queue(former) !== undefined)
  if (taken !== undefined) return refuse({ kind: 'queueExists', queue: taken, vhost })
  const problem = checkQueueArguments(command.arguments, state.featureFlags)
  if (problem !== undefined) return refuse({ ...problem, entity: 'queue', name, vhost })
  const properties = { ...command, exclusive: ownerOf(command) !== undefined }
  const obstacle = queueTypeError(state.featureFlags, queueTypeOf(command.arguments), properties)
  if (obstacle !== undefined) return refuse(obstacle)
  if (state.members.size > 0 && !state.isRunning(command.leader)) {
    // Its node was declared down after the proposer had placed the queue there.
    return refuse({ kind: 'homeNodeDown', node: state.nodeName(command.leader), queue: name, vhost })
  }
  const limit = existing === undefined ? queueLimitReached(state, topology, name) : undefined
  if (limit !== undefined) return refuse(limit)
  return changeTo((target) => {
    if (existing !== undefined) removeReplaced(target, existing)
    return { kind: 'queueDeclared', changed: true, queue: addQueue(target, command) }
  })
}

/** True for a queue of dropped messages whose source was deleted meanwhile, unless it is meant to outlive that. */
function lacksSource(state: MetadataState, { vhost, name, arguments: declared }: DeclareQueue): boolean {
  const source = retainedFrom(name)
  if (source === undefined || state.queue(vhost, source) !== undefined) return false
  return followsOldRule(state.featureFlags, 'retentionNeedsSource') || !mayLackSource(name, declared)
}

/** ABSENCE-4. Auto-delete exchanges stay, because the client has just declared them and is about to bind the new queue. */
function removeReplaced(target: Change, queue: QueueRecord): void {
  const bindings = target.state.queuesByUid.get(queue.uid)?.inbound.values() ?? []
  for (const binding of bindings) target.removeBinding(binding)
  target.removeQueue(queue, 'nodeDown')
}

/** `command` must have passed the checks of `decideDeclareQueue`. */
export function addQueue(target: Change, command: DeclareQueue): QueueRecord {
  const { index, state } = target
  const placed = placeNew(state, withHealthyLeader(state, newQueue(state, command, index)))
  const places = placesOf(state, placed)
  const spread = spreadInGroup(
    state,
    placed,
    (node) => !state.isDemoted(node) && (places === undefined || isWanted(state, node, places)),
  )
  const queue = state.shared.record(withQuorum(spread))
  target.addQueue(queue)
  return queue
}

/**
 * Declares a queue from the losing side of a partition. It waits for its leader on that side, or gets a running leader
 * if that node is not a member of the primary site.
 */
export function decideMergeQueue(state: MetadataState, command: DeclareQueue): Decision {
  const { vhost, name, leader } = command
  const topology = state.vhosts.get(vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost })
  if (topology.queue(name) !== undefined) return keep()
  if (lacksSource(state, command)) return keep()
  const running = [...state.members.values()].find((member) => member.running)?.id
  const home = state.isPrimary(leader) ? leader : (running ?? state.memberIds('primary')[0])
  return change((target) => {
    const queue = newQueue(
      state,
      { ...command, leader: home ?? leader, mirrors: command.mirrors.filter((node) => node !== home) },
      target.index,
    )
    const waiting = placeGroup(state, { ...queue, state: 'down' }, target.index)
    target.addQueue(withQuorum(state.isRunning(queue.leader) ? placeNew(state, queue) : waiting))
  })
}

/**
 * As in RabbitMQ, a missing queue is not an error. The queue's leader has already checked `if-unused` and `if-empty`.
 */
export function decideDeleteQueue(state: MetadataState, command: DeleteQueue): Decision {
  const { vhost, name } = command
  const topology = state.vhosts.get(vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost })
  const queue = topology.queue(name)?.record
  if (queue === undefined || (command.uid !== undefined && command.uid !== queue.uid)) {
    return keep({ kind: 'queueDeleted', changed: false, queue: undefined })
  }
  if (queue.state === 'down' && !command.force) return refuse(homeNodeDown(state, queue))
  if (isLockedFor(queue, command.connection)) return refuse(locked(queue))
  // A delay queue holds undelivered messages, and is deleted only with its exchange.
  if (!roleOf(name).isDeletable) return refuse({ kind: 'reservedPrefix', entity: 'queue', name })
  const { epoch = queue.epoch, unusedMs = Number.POSITIVE_INFINITY } = command
  if (epoch !== queue.epoch) {
    return refuse({ kind: 'staleEpoch', queue: name, vhost, recorded: queue.epoch, received: epoch })
  }
  const { expiresMs = Number.POSITIVE_INFINITY } = queue.settings
  // EXPIRY-4. Only the leader knows whether the queue is empty.
  const mayDropMessages = command.unusedMs !== undefined && command.isEmpty !== true
  const isProtected =
    mayDropMessages && isExpiryLossless(queue) && !followsOldRule(state.featureFlags, 'expiryDiscardsMessages')
  if (unusedMs < expiresMs || isProtected) return keep({ kind: 'queueDeleted', changed: false, queue })
  if (isSparedBySwitchover(state, queue, command)) return keep({ kind: 'queueDeleted', changed: false, queue })
  return changeTo((target) => {
    const retained = topology.queues.get(droppedQueueName(queue.name))?.record
    if (retained !== undefined && keepsRetained(state, queue, command)) detachRetained(target, retained)
    else if (retained !== undefined) removeQueue(target, retained, 'deleted')
    removeQueue(target, queue, 'deleted')
    return { kind: 'queueDeleted', changed: true, queue }
  })
}

/** DROPPED-1. A queue without a dead-letter exchange has retained its messages only because of `retain-dropped`. */
function keepsRetained(state: MetadataState, queue: QueueRecord, { epoch, unusedMs }: DeleteQueue): boolean {
  const isAutomatic = unusedMs !== undefined || (queue.autoDelete && epoch !== undefined)
  return isAutomatic && !isRetaining(queue) && !followsOldRule(state.featureFlags, 'retentionNeedsSource')
}

function detachRetained(target: Change, retained: QueueRecord): void {
  const declared = argumentsWithoutSource(retained.name, retained.arguments)
  if (declared === retained.arguments) return
  const definition = target.state.definitionFor(retained, retained.settings.type)
  const settings = queueSettings(declared, definition, false, retained.quorumDefaults)
  target.changeQueue(retained, { ...retained, arguments: declared, settings })
}

/** SITE-8. The queue's leader has found it unused, but only because the switchover has disconnected its consumers. */
function isSparedBySwitchover(state: MetadataState, { durable }: QueueRecord, { epoch }: DeleteQueue): boolean {
  const isPaused = state.sites.switchover?.phase === 'paused'
  return isPaused && durable && epoch !== undefined && !followsOldRule(state.featureFlags, 'switchoverDeletesQueues')
}

/** A repeated pause keeps the time of the first. A queue that is down can be paused, and then returns paused. */
export function decideSetQueuePaused(state: MetadataState, { vhost, name, pausedAtMs }: SetQueuePaused): Decision {
  const queue = state.queue(vhost, name)
  if (queue === undefined) return refuse({ kind: 'notFound', entity: 'queue', name, vhost })
  if ((queue.pausedAtMs === undefined) === (pausedAtMs === undefined)) return keep()
  const reason = isStream(queue) ? 'stream' : roleOf(queue.name).isInternal ? 'internal' : undefined
  if (reason !== undefined) return refuse({ kind: 'cannotPause', queue: queue.name, vhost, reason })
  return change((target) => target.replaceQueue({ ...queue, pausedAtMs }))
}

/** Deleting this many queues takes a few milliseconds. A binding counts as a queue. */
const DELETED_AT_ONCE_MAX = 256

/** The next command that deletes exclusive queues of a closed connection. It lists them unless it is the last one. */
export function connectionClosedCommand(state: MetadataState, connection: string): ConnectionClosed {
  const command = { kind: 'connectionClosed', connection } as const
  const queues: QueueUid[] = []
  let deletedCount = 0
  for (const uid of state.queuesByOwner.get(connection) ?? []) {
    if (deletedCount >= DELETED_AT_ONCE_MAX) return { ...command, queues }
    const node = state.queuesByUid.get(uid)
    queues.push(uid)
    deletedCount += node?.isBound === true ? 1 + node.inbound.size : 1
  }
  return command
}

/** Deletes the connection's exclusive queues, or the listed ones among them, in the order of their declaration. */
export function decideConnectionClosed(state: MetadataState, command: ConnectionClosed): Decision {
  const owned = state.queuesByOwner.get(command.connection)
  if (owned === undefined) return keep()
  const deleted = command.queues?.filter((uid) => owned.has(uid)) ?? [...owned]
  if (deleted.length === 0) return keep()

  return change((target) => {
    for (const uid of deleted.sort((left, right) => left - right)) {
      const queue = state.queueByUid(uid)
      if (queue !== undefined) removeQueue(target, queue, 'connectionClosed')
    }
  })
}

/** Removes a queue, its bindings and the auto-delete exchanges that were bound only to it. */
export function removeQueue(target: Change, queue: QueueRecord, reason: QueueDeletedReason): void {
  const node = target.state.vhosts.get(queue.vhost)?.queues.get(queue.name)
  if (node !== undefined) removeInbound(target, node)
  // One of those exchanges may have had this queue as its internal queue, and deleted it.
  if (target.state.queuesByUid.has(queue.uid)) target.removeQueue(queue, reason)
  if (!isTransactionQueue(queue.name)) return
  // Without its queue, a transactional exchange would confirm every publish as unroutable.
  const served = servedResource(queue.name)?.name as ExchangeName // Only looked up.
  const exchange = target.state.vhosts.get(queue.vhost)?.exchanges.get(served)
  if (exchange !== undefined) removeExchange(target, exchange)
}

/** Checks a redeclare against the existing queue: availability first, then owner, flags and arguments. */
function findRefusal(state: MetadataState, existing: QueueRecord, command: DeclareQueue): DomainError | undefined {
  if (existing.state === 'down') return homeNodeDown(state, existing)
  if (existing.exclusiveOwner !== ownerOf(command)) return locked(existing)
  const difference: Difference | undefined =
    differentValue('durable', bool(isDurable(command)), bool(existing.durable)) ??
    differentValue('auto_delete', bool(command.autoDelete), bool(existing.autoDelete)) ??
    differenceInPlace(command.arguments, existing, state.featureFlags)
  if (difference === undefined) return undefined
  return { kind: 'inequivalentArgument', ...difference, entity: 'queue', name: existing.name, vhost: existing.vhost }
}

export function newQueue(state: MetadataState, command: DeclareQueue, index: number): QueueRecord {
  const owner = ownerOf(command)
  // SITE-1. The mirrors may have been chosen before the primary site changed, or on the losing side of a promotion.
  const isStandby = (node: NodeId): boolean => state.members.get(node)?.isStandby === true
  const chosen = command.mirrors.some(isStandby) ? command.mirrors.filter((node) => !isStandby(node)) : command.mirrors
  const mirrors = owner === undefined ? chosen : []
  const { name, vhost } = command
  const type = queueTypeOf(command.arguments)
  const policy = state.policies.get(vhost)?.match(type, name)?.record.name
  const operatorPolicy = state.operatorPolicies.get(vhost)?.match(type, name)?.record.name
  const definition = state.definitionFor({ vhost, name, policy, operatorPolicy }, type)
  const leader = state.sharedId(command.leader)
  const quorumDefaults = quorumDefaultsOf(command, state.featureFlags)
  return {
    uid: queueUid(state, index),
    vhost: state.sharedVhost(vhost),
    name,
    durable: isDurable(command),
    autoDelete: command.autoDelete,
    exclusiveOwner: owner,
    declaredBy: command.user,
    arguments: command.arguments,
    policy,
    operatorPolicy,
    settings: queueSettings(command.arguments, definition, owner !== undefined, quorumDefaults, isDurable(command)),
    leader,
    epoch: FIRST_EPOCH,
    epochs: [],
    extraRanges: undefined,
    mirrors,
    mirrorsChangedAt: index,
    // The queue is empty, so every running replica is in sync. A replica that is down does not know the queue yet.
    syncSet: [leader, ...mirrors.filter((node) => state.members.size === 0 || state.isRunning(node))],
    parted: NOBODY,
    quorum: NOBODY,
    yielded: undefined,
    standby: standbyFor(state, { vhost, name, durable: isDurable(command) }),
    extraStandbys: undefined,
    isRestoring: undefined,
    restoreCause: undefined,
    state: 'running',
    former: command.former && {
      ...command.former,
      names: command.former.names.filter((former) => state.queue(vhost, former) === undefined),
      reorderedAt: 0,
    },
    move: undefined,
    pausedAtMs: undefined,
    formerGroupSize: undefined,
    isGrowing: undefined,
    isForming: false,
    quorumDefaults,
  }
}

/** A queue that is declared without a connection cannot be exclusive. */
function ownerOf(command: DeclareQueue): string | undefined {
  return command.exclusive ? command.connection : undefined
}

/** An exclusive queue is never durable, whatever the client asked. */
function isDurable(command: DeclareQueue): boolean {
  return command.durable && ownerOf(command) === undefined
}
