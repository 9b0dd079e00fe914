/**
 * Merges the definitions of a partition's losing side, one at a time, unless the winning side has changed them too.
 * Each node of the losing side proposes its own list before it comes up, so a definition may arrive again after it was
 * merged or even deleted.
 */

import { decideBind } from './apply/binding.ts'
import { decideMergeChange } from './apply/change-queue.ts'
import { decideAddReplica, decideRemoveReplica } from './apply/mirroring.ts'
import { decideSetParameter } from './apply/parameter.ts'
import { decideSetOperatorPolicy, decideSetPolicy } from './apply/policy.ts'
import { decideMergeQueue } from './apply/queue.ts'
import { followsOldRule } from './formats/old-rules.ts'
import { historyPointOf, includes } from './history/lineage.ts'
import { revokedBy, revokedByMerge } from './merge/revoked-by.ts'
import { isInUse, waitsFor } from './merge/used-queues.ts'
import type {
  ChangeQueue,
  Command,
  DeclareQueue,
  MergeDefinition,
  Proposal,
  SettleDefinitions,
} from './schema/command.ts'
import { UNREACHABLE_MEMBER } from './schema/parameters.ts'
import type { QueueRecord } from './schema/record.ts'
import { change, changeTo, type Decision, keep } from './state/decision.ts'
import { isLeaderRecord } from './state/pair-roles.ts'
import { definitionKey, keyOf } from './state/partition-rules.ts'
import { isRemoval } from './state/recent-definitions.ts'
import { type MetadataState, parameterKey } from './state/state.ts'
import { hasSameOldPassword, withOldPassword } from './users/old-password.ts'

type Decide = (state: MetadataState, command: Command) => Decision

/** Changes nothing, but is recorded like a change, unlike `keep`. */
const RECORD_ONLY = changeTo(() => ({ kind: 'done', changed: false }))

export function decideMergeDefinition(state: MetadataState, merged: MergeDefinition, decide: Decide): Decision {
  const { command, seen, isRecreated, side } = merged
  if (command.kind === 'changeQueue') return decideMergedChange(state, command, merged, decide)
  if (isChangedHere(state, command, seen) || isInUse(state, command, side)) return keep()
  // The deletion is recorded anyway: a node that left that side earlier may still propose the definition.
  if (isRemoval(command) && !exists(state, command)) return RECORD_ONLY
  const removal = isRecreated ? removalOf(command) : undefined
  if (removal === undefined) return decideMerged(state, command, decide)
  if (isInUse(state, removal, side)) return keep()
  const removed = decide(state, removal)
  if (!removed.ok || removed.kind === 'keep') return decideMerged(state, command, decide)
  return change((target) => {
    removed.perform(target)
    const made = decideMerged(target.state, command, decide)
    if (made.ok && made.kind === 'change') made.perform(target)
  })
}

/** Sets the queue to a state, so merging it again is harmless, and completes a rename whose name has become free. */
function decideMergedChange(
  state: MetadataState,
  command: ChangeQueue,
  { seen, side, isRecreated }: MergeDefinition,
  decide: Decide,
): Decision {
  const { uid, result } = command
  const lastChange = state.recent.get(definitionKey(command) ?? '')?.seen.at(-1)
  if (lastChange !== undefined && !seen.includes(lastChange)) return keep()
  const common = state.queueByUid(uid)
  if (result === undefined) {
    if (common === undefined || !waitsFor(state, common, side)) return keep()
    return decide(state, { kind: 'deleteQueue', vhost: common.vhost, name: common.name, force: true })
  }
  if (common !== undefined) return decideMergeChange(state, common, result)
  if (includes(state.lineages, historyPointOf(state, uid))) return keep() // This side has deleted it.
  // Only that side declared it. Another node of that side may have merged it already, under an earlier name.
  // Or it replaced a queue of that name, which has lost its messages with the deletion and can become the new one.
  const merged = [...(result.former?.names ?? []), result.name]
    .map((name) => state.queue(result.vhost, name))
    .findLast(
      (queue) =>
        queue !== undefined && waitsFor(state, queue, side) && (isRecreated || isDeclaredSince(state, queue, uid)),
    )
  if (merged !== undefined) return decideMergeChange(state, merged, result)
  return lastChange === seen.at(-1) ? keep() : decideMergeQueue(state, result)
}

/** False for a queue that existed before the partition, which cannot be a copy of the queue `uid`. */
function isDeclaredSince(state: MetadataState, queue: QueueRecord, uid: QueueRecord['uid']): boolean {
  const declaredAt = historyPointOf(state, queue.uid).index
  const keys = [keyOf('queue', queue.vhost, queue.name), keyOf('queue change', String(uid))]
  return keys.some((key) => (state.recent.get(key)?.changedAt ?? 0) >= declaredAt)
}

function decideMerged(state: MetadataState, command: Command, decide: Decide): Decision {
  switch (command.kind) {
    case 'declareQueue':
      return decideMergeQueue(state, command)
    case 'deleteQueue': {
      const { kind, vhost, name, uid } = command // The losing side's epoch has no meaning on this side.
      return decide(state, { kind, vhost, name, force: true, ...(uid === undefined ? {} : { uid }) })
    }
    case 'bind':
      return decideBind(state, command, true)
    case 'addReplica':
      return decideAddReplica(state, command, true)
    case 'removeReplica':
      return decideRemoveReplica(state, command)
    case 'setParameter':
      return decideSetParameter(state, command, true)
    case 'setPolicy':
      return decideSetPolicy(state, command, true)
    case 'setOperatorPolicy':
      return decideSetOperatorPolicy(state, command, true)
    case 'addVhost':
      return state.vhosts.has(command.name) && recordsRevocations(state) ? RECORD_ONLY : decide(state, command)
    case 'addUser': {
      const { name, passwordHash, tags } = command
      const known = state.users.get(name)
      const isSame = known?.passwordHash === passwordHash && known.tags.join() === tags.join()
      if (!isSame || !hasSameOldPassword(known, command))
        return change((target) => target.putUser(withOldPassword(command, command.oldPassword)))
      return recordsRevocations(state) ? RECORD_ONLY : keep()
    }
    default:
      return decide(state, command)
  }
}

/** MERGE-6. Whether a merged user or vhost is recorded although it is as it was, for the sake of a third side. */
function recordsRevocations({ featureFlags }: MetadataState): boolean {
  return !followsOldRule(featureFlags, 'revocationsAreNotCarried')
}

/** Returns the command that deletes the definition, for the kinds that other definitions can depend on. */
function removalOf(command: Command): Command | undefined {
  switch (command.kind) {
    case 'declareQueue':
      return { kind: 'deleteQueue', vhost: command.vhost, name: command.name, force: true }
    case 'declareExchange':
      return { kind: 'deleteExchange', vhost: command.vhost, name: command.name, ifUnused: false }
    case 'addVhost':
      return { kind: 'deleteVhost', name: command.name }
    case 'addUser':
      return { kind: 'deleteUser', name: command.name }
    default:
      return undefined
  }
}

export function decideSettleDefinitions(state: MetadataState, { upTo, sharedUpTo = 0 }: SettleDefinitions): Decision {
  if (state.recent.size === 0) return keep()
  return change(({ state: { recent } }) => {
    recent.settle(upTo)
    recent.sharedUpTo = Math.max(recent.sharedUpTo, sharedUpTo)
  })
}

/**
 * Records a command for a later merge, before it is performed. A cluster with one disc node cannot split into two
 * histories, so it records only that it has forgotten the change: it may be one side of an earlier split.
 */
export function noteDefinition(state: MetadataState, { command, proposer, sequence }: Proposal, index: number): void {
  if (followsOldRule(state.featureFlags, 'definitionsAreNotRemembered')) return
  if (command.kind === 'changeBindings') {
    for (const one of command.changes) noteDefinition(state, { command: one, proposer, sequence, floor: 0 }, index)
    return
  }
  const isMerged = command.kind === 'mergeDefinition'
  const definition = isMerged ? command.command : command
  if (!isDurableChange(state, definition)) return
  if (!maySplit(state)) {
    const isMembership = definition.kind === 'addMember' || definition.kind === 'removeMember'
    if (!isMembership && definitionKey(definition) !== undefined) state.recent.sharedUpTo = index
    return
  }
  const isFleeting = isRemoval(definition) && !exists(state, definition)
  if (isMerged) {
    state.recent.note(definition, index, command.seen, isFleeting, revokedByMerge(state, command))
    return
  }
  const id = `${proposer} ${sequence}`
  state.recent.note(definition, index, [id], isFleeting, revokedBy(state, command, id))
}

/** MERGE-4. A standby site can be promoted, so its disc nodes count too. */
function maySplit({ members, featureFlags }: MetadataState): boolean {
  const countsStandby = !followsOldRule(featureFlags, 'standbysCannotSplit')
  let discs = 0
  for (const { role, isStandby } of members.values()) if (role === 'disc' && (countsStandby || !isStandby)) discs += 1
  return discs > 1
}

/** True if the command affects something durable. The nodes of a losing side restart, which removes everything else. */
function isDurableChange(state: MetadataState, command: Command): boolean {
  switch (command.kind) {
    case 'declareQueue':
      return command.durable && !command.exclusive
    case 'declareExchange':
      return command.durable
    case 'changeQueue':
      return (
        !followsOldRule(state.featureFlags, 'queueChangesAreNotMerged') &&
        state.queueByUid(command.uid)?.durable !== false
      )
    case 'addReplica':
    case 'removeReplica':
      return !followsOldRule(state.featureFlags, 'queueChangesAreNotMerged')
    case 'deleteQueue':
    case 'setQueuePaused':
      return state.queue(command.vhost, command.name)?.durable !== false
    case 'deleteExchange':
      return state.exchange(command.vhost, command.name)?.durable !== false
    case 'bind':
    case 'unbind': {
      const { vhost, source, destination } = command
      const target = state.vhosts.get(vhost)?.target(destination)?.record
      if (command.kind === 'unbind' && !exists(state, command)) return true
      return target?.durable === true && state.exchange(vhost, source)?.durable === true
    }
    default:
      return true
  }
}

/**
 * Returns a command that recreates the definition in its current state, or undefined if it was deleted together with
 * its parent. A user may be the result of several commands.
 */
export function currentDefinition(state: MetadataState, command: Command): Command | undefined {
  switch (command.kind) {
    case 'changeQueue':
      return currentChange(state, command)
    case 'declareQueue': {
      // A recorded change of the queue contains its whole declaration.
      const queue = state.queue(command.vhost, command.name)
      return queue === undefined || state.recent.get(keyOf('queue change', String(queue.uid))) ? undefined : command
    }
    case 'setQueuePaused': {
      const queue = state.queue(command.vhost, command.name)
      return queue && { ...command, pausedAtMs: queue.pausedAtMs }
    }
    case 'addUser':
    case 'changePassword':
    case 'endPasswordOverlap':
    case 'setUserTags': {
      const user = state.users.get(command.name)
      return user === undefined ? undefined : { kind: 'addUser', ...user }
    }
    case 'setPolicy':
    case 'setOperatorPolicy': {
      // The last command may have been a rewrite, which does not state the origin that the policy has kept.
      const tables = command.kind === 'setPolicy' ? state.policies : state.operatorPolicies
      const policy = tables.get(command.vhost)?.get(command.name)?.record
      if (policy === undefined) return undefined
      return policy.origin === undefined ? command : { ...command, origin: policy.origin }
    }
    case 'setParameter':
      if (command.component === UNREACHABLE_MEMBER || isLeaderRecord(command)) return undefined
      return exists(state, command) ? command : undefined
    case 'addMember': // A node that joined that side asks the winning side itself.
    case 'removeMember': // A node that has returned since is a member.
      return undefined
    default:
      return isRemoval(command) || exists(state, command) ? command : undefined
  }
}

function currentChange(state: MetadataState, { result: merged, ...command }: ChangeQueue): ChangeQueue {
  // A queue that was merged from a third side has another uid on this one.
  const queue = state.queueByUid(command.uid) ?? (merged && state.queue(merged.vhost, merged.name))
  return queue === undefined ? command : { ...command, result: declarationOf(queue) }
}

/** True for a change of a queue that was declared after another one of its first name was deleted. */
export function changesReplacement({ recent }: MetadataState, command: Command): boolean {
  if (command.kind !== 'changeQueue' || command.result === undefined) return false
  const { vhost, name, former } = command.result
  return recent.get(keyOf('queue', vhost, former?.names[0] ?? name))?.isRecreated === true
}

function declarationOf(queue: QueueRecord): DeclareQueue {
  const { vhost, name, durable, autoDelete, leader, declaredBy, former, quorumDefaults } = queue
  return {
    kind: 'declareQueue',
    vhost,
    name,
    durable,
    autoDelete,
    exclusive: false,
    serverNamed: false,
    arguments: queue.arguments,
    leader,
    mirrors: [],
    ...(declaredBy === undefined ? {} : { user: declaredBy }),
    ...(former === undefined ? {} : { former }),
    ...(quorumDefaults === undefined ? {} : { quorumDefaults }),
  }
}

/** True if the command's subject exists. Always true for a subject that cannot be absent. */
function exists(state: MetadataState, command: Command): boolean {
  switch (command.kind) {
    case 'declareQueue':
    case 'deleteQueue':
      return state.queue(command.vhost, command.name) !== undefined
    case 'declareExchange':
    case 'deleteExchange':
      return state.exchange(command.vhost, command.name) !== undefined
    case 'bind':
    case 'unbind': {
      const target = state.vhosts.get(command.vhost)?.target(command.destination)
      return target?.inbound.find(command) !== undefined
    }
    case 'addReplica':
    case 'removeReplica':
      return state.queueByUid(command.uid) !== undefined
    case 'deleteVhost':
      return state.vhosts.has(command.name)
    case 'deleteUser':
      return state.users.has(command.name)
    case 'setPermissions':
    case 'clearPermissions':
      return state.permission(command.user, command.vhost) !== undefined
    case 'setTopicPermissions':
      return state.topicPermission(command.user, command.vhost, command.exchange) !== undefined
    case 'setPolicy':
    case 'clearPolicy':
      return state.policies.get(command.vhost)?.get(command.name) !== undefined
    case 'setOperatorPolicy':
    case 'clearOperatorPolicy':
      return state.operatorPolicies.get(command.vhost)?.get(command.name) !== undefined
    case 'setParameter':
    case 'clearParameter':
      return state.parameters.has(parameterKey(command))
    default:
      return true
  }
}

/** True if the losing side does not know this side's last change, or has made no change after it. */
function isChangedHere({ recent }: MetadataState, command: Command, seen: readonly string[]): boolean {
  const key = definitionKey(command)
  if (key === undefined) return true
  if (recent.get(key)?.seen.at(-1) === seen.at(-1)) return true
  for (const change of recent.lastChanges(key)) if (!seen.includes(change)) return true
  return false
}
