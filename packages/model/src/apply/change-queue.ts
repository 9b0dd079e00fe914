/**
 * Changes a queue in place: its name, its arguments and thereby its type. The queue keeps its uid, messages, bindings
 * and consumers. Its leader sorts the ready messages into the new delivery order.
 */

import { type FieldTable, tableLookup } from '@warren/codec'
import type { QueueName, QueueUid } from '@warren/kernel'
import { droppedQueueArguments, withoutQuorumPriorities } from '../arguments/dropped-queue.ts'
import { equalFieldValues } from '../arguments/field-equality.ts'
import { formerOf } from '../arguments/former-queue.ts'
import { checkQueueArguments, queueTypeError } from '../arguments/queue-arguments.ts'
import { queueSettings, queueTypeOf } from '../arguments/queue-settings.ts'
import { quorumDefaultsOf } from '../arguments/quorum-defaults.ts'
import { followsOldRule } from '../formats/old-rules.ts'
import type { ChangeQueue, DeclareQueue } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { droppedQueueName, isReservedName } from '../schema/names.ts'
import { isStream, needsMajority } from '../schema/queue-types.ts'
import type { FormerQueue, QueueRecord } from '../schema/record.ts'
import type { Change } from '../state/change.ts'
import { change, changeTo, type Decision, homeNodeDown, keep, refuse } from '../state/decision.ts'
import { keyOf } from '../state/partition-rules.ts'
import { place, placeGroup, withoutMirrors } from '../state/placement.ts'
import type { MetadataState } from '../state/state.ts'

export function decideChangeQueue(state: MetadataState, command: ChangeQueue): Decision {
  const before = state.queueByUid(command.uid)
  if (before === undefined) return refuse({ kind: 'noSuchQueue', uid: command.uid })
  const error = findRefusal(state, before, command)
  if (error !== undefined) return refuse(error)
  const isSame = before.name === command.name && areSameTables(before.arguments, command.arguments)
  const { names = [], declarations = [] } = before.former ?? {}
  if (isSame && (!command.forgets || names.length + declarations.length === 0)) return keep()
  return change((target) => performChange(target, before, command))
}

/**
 * Changes `before`, even if it is down, into `result`, its state on the losing side of a partition. If another queue
 * has the new name, the rename waits but the other changes still apply, because a lifted limit must not drop salvaged
 * messages.
 */
export function decideMergeChange(state: MetadataState, before: QueueRecord, result: DeclareQueue): Decision {
  const { uid, vhost } = before
  const isFree = (name: QueueName): boolean => (state.queue(vhost, name)?.uid ?? uid) === uid
  const name = isFree(result.name) ? result.name : before.name
  const defaults = result.quorumDefaults && { quorumDefaults: result.quorumDefaults }
  const command: ChangeQueue = {
    kind: 'changeQueue',
    uid,
    name,
    arguments: result.arguments,
    forgets: false,
    ...defaults,
  }
  const error = findRefusal(state, { ...before, state: 'running' }, command)
  if (error !== undefined) return refuse(error)
  const isBlocked = name !== result.name
  const renames = isBlocked ? renamesThatFree(state, before, result.name) : undefined
  if (renames !== undefined) return change((target) => performRenames(target, before, result, renames))
  const { names = [], declarations = [] } = result.former ?? {}
  const known = { names: names.filter((former) => former !== name && isFree(former)), declarations }
  const isSame = name === before.name && areSameTables(before.arguments, result.arguments)
  const hasSameNames = JSON.stringify(before.former?.names ?? []) === JSON.stringify(known.names)
  if (isSame && hasSameNames && (before.former?.declarations.length ?? 0) === declarations.length) {
    // Only a change is recorded, and a later merge needs to know that this rename is waiting.
    const isNews = isBlocked && waitingRename(state, before) === undefined
    return isNews ? changeTo(() => ({ kind: 'done', changed: false })) : keep()
  }
  return change((target) => performChange(target, before, command, known))
}

interface Rename {
  readonly queue: QueueRecord
  readonly result: DeclareQueue
}

/** The merged change of `queue` that could not rename it, because another queue had the name. */
function waitingRename(state: MetadataState, queue: QueueRecord): DeclareQueue | undefined {
  const last = state.recent.get(keyOf('queue change', String(queue.uid)))?.command
  return last?.kind === 'changeQueue' && last.result?.name !== queue.name ? last.result : undefined
}

/**
 * The waiting renames that free `name` for `queue`, in the order in which they are possible once `queue` has given up its
 * own name. Undefined if the name stays taken.
 */
function renamesThatFree(state: MetadataState, queue: QueueRecord, name: QueueName): readonly Rename[] | undefined {
  if (state.queue(queue.vhost, spareName(queue)) !== undefined) return undefined
  const renames = new Map<QueueUid, Rename>()
  let wanted = name
  let holder = state.queue(queue.vhost, wanted)
  while (holder !== undefined && holder.uid !== queue.uid) {
    const result = waitingRename(state, holder)
    if (result === undefined || renames.has(holder.uid) || result.former?.names.includes(wanted)) return undefined
    const command = { ...result, kind: 'changeQueue', uid: holder.uid, name: holder.name, forgets: false } as const
    if (findRefusal(state, { ...holder, state: 'running' }, command) !== undefined) return undefined
    renames.set(holder.uid, { queue: holder, result })
    wanted = result.name
    holder = state.queue(queue.vhost, wanted)
  }
  return [...renames.values()].reverse()
}

/**
 * Queues may have swapped their names, so `queue` has a temporary name meanwhile. No policy is applied to that name.
 */
function performRenames(target: Change, queue: QueueRecord, result: DeclareQueue, renames: readonly Rename[]): void {
  const { state, index } = target
  const name = spareName(queue)
  const droppedQueue = state.queue(queue.vhost, droppedQueueName(queue.name))
  const renamed = { ...queue, name, former: queue.former && { ...queue.former, names: [] } }
  target.changeQueue(queue, renamed)
  if (droppedQueue !== undefined) target.changeQueue(droppedQueue, { ...droppedQueue, name: droppedQueueName(name) })
  state.recent.renameDestination(queue.vhost, queue.name, name, index)
  for (const rename of [...renames, { queue: renamed, result }]) {
    const decision = decideMergeChange(state, rename.queue, rename.result)
    if (decision.ok && decision.kind === 'change') decision.perform(target)
  }
}

function spareName({ uid }: QueueRecord): QueueName {
  return `renaming ${uid}` as QueueName // Far shorter than the limit of a name.
}

/** `known` replaces the former names and declarations that the change would leave. */
function performChange(target: Change, before: QueueRecord, command: ChangeQueue, known?: Partial<FormerQueue>): void {
  const { state, index } = target
  const ownDropped = state.queue(before.vhost, droppedQueueName(before.name))
  // The messages of an earlier queue with the new name may still be retained (DROPPED-1). Both queues then stay as they are.
  const isNameTaken =
    before.name !== command.name && state.queue(before.vhost, droppedQueueName(command.name)) !== undefined
  const droppedQueue = isNameTaken ? undefined : ownDropped
  const changed = changedQueue(state, before, command, index)
  target.changeQueue(before, { ...changed, former: changed.former && { ...changed.former, ...known } })
  if (droppedQueue !== undefined)
    target.changeQueue(
      droppedQueue,
      changedQueue(state, droppedQueue, droppedQueueChange(state, droppedQueue, command), index),
    )
  if (!followsOldRule(state.featureFlags, 'queueChangesAreNotMerged') && before.name !== command.name) {
    state.recent.renameDestination(before.vhost, before.name, command.name, index)
  }
}

/** Returns the corresponding change of the internal queue that stores the dropped messages. */
function droppedQueueChange(
  state: MetadataState,
  { uid }: QueueRecord,
  { name, arguments: declared, quorumDefaults }: ChangeQueue,
): ChangeQueue {
  const groupSize = quorumDefaults?.groupSize
  const shared = followsOldRule(state.featureFlags, 'quorumQueuesLackDefaults')
    ? declared
    : withoutQuorumPriorities(declared)
  const facts = { name: droppedQueueName(name), arguments: droppedQueueArguments(name, shared) }
  return {
    kind: 'changeQueue',
    uid,
    ...facts,
    forgets: true,
    ...(groupSize === undefined ? {} : { quorumDefaults: { groupSize } }),
  }
}

/** Returns the changed record, with the policies of its new name and type and the replicas that they require. */
function changedQueue(state: MetadataState, before: QueueRecord, command: ChangeQueue, index: number): QueueRecord {
  const { vhost } = before
  const type = queueTypeOf(command.arguments)
  const policy = state.policies.get(vhost)?.match(type, command.name)?.record.name
  const operatorPolicy = state.operatorPolicies.get(vhost)?.match(type, command.name)?.record.name
  const definition = state.definitionFor({ vhost, name: command.name, policy, operatorPolicy }, type)
  const quorumDefaults = quorumDefaultsOf(command, state.featureFlags, before)
  const settings = queueSettings(command.arguments, definition, false, quorumDefaults, before.durable)
  const declared = { name: command.name, arguments: command.arguments, quorumDefaults }
  const named = { ...before, ...declared, policy, operatorPolicy, settings }
  const queue = { ...named, former: formerOf(before, named, index, command.forgets, state.featureFlags) }
  if (needsMajority(queue) && needsMajority(before)) return place(state, queue, index)
  // Confirms wait until a majority of the group is in sync.
  if (needsMajority(queue)) return placeGroup(state, { ...queue, isForming: true }, index)
  const free = before.quorum.length === 0 ? queue : { ...queue, quorum: [] }
  return settings.mirroring === undefined ? withoutMirrors(state, free, index) : place(state, free, index)
}

function areSameTables(left: FieldTable, right: FieldTable): boolean {
  return (
    left.length === right.length &&
    right.every(({ name, value }) => {
      const known = tableLookup(left, name)
      return known !== undefined && equalFieldValues(known, value)
    })
  )
}

function findRefusal(state: MetadataState, queue: QueueRecord, command: ChangeQueue): DomainError | undefined {
  const { vhost } = queue
  const { name } = command
  const facts = { entity: 'queue', name: queue.name, vhost } as const
  if (queue.exclusiveOwner !== undefined) return { kind: 'invalidQueueProperty', property: 'exclusive-owner', ...facts }
  if (isReservedName(queue.name) || isReservedName(name)) {
    return { kind: 'reservedPrefix', entity: 'queue', name: isReservedName(name) ? name : queue.name }
  }
  if (queue.state === 'down') return homeNodeDown(state, queue)
  const holder = state.queue(vhost, name)
  if (holder !== undefined && holder.uid !== queue.uid) return { kind: 'queueExists', queue: name, vhost }
  const type = queueTypeOf(command.arguments)
  if (isStream(queue) !== (type === 'stream')) {
    return { kind: 'invalidArgument', argument: 'x-queue-type', detail: { kind: 'streamConversion' }, ...facts }
  }
  const problem = checkQueueArguments(command.arguments, state.featureFlags)
  if (problem !== undefined) return { ...problem, ...facts }
  return queueTypeError(state.featureFlags, type, { ...queue, exclusive: false })
}
