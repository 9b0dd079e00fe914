/**
 * Nodes that come and go, and what becomes of the queues they led and of transient exchanges.
 *
 * Queues. When a node goes down, each queue it led passes to the oldest running member of its sync set, rather one that is not
 * drained, in a new epoch; or, where its policy says `always`, without one to its oldest running mirror, with the loss of what that
 * does not hold. Without either, an exclusive or transient queue is deleted with its bindings, and a durable one is `down` until the
 * node, or a member of the sync set, returns: then in a new epoch too, for the node may have lost the unsynced tail of its log, and
 * nothing that was numbered in the old epoch may be taken for what gets the same number later. An incarnation is down for good: the
 * node comes back with a newer one, and a `nodeUp` that finds the old one `running` takes that down, too. So whatever a restarted node
 * led and kept in memory only is gone.
 *
 * Transient exchanges live in every node's memory, so they vanish when the whole cluster has been down (RabbitMQ: ram tables).
 * That moment may have no command of its own: the last nodes to crash can no longer report it. Hence a rule that needs none.
 * A running member has an index `upSince`: a node that hears a running incarnation when it announces itself takes the
 * smallest `upSince` of those it hears, any other the index of its own announcement. So an unbroken chain of overlapping nodes has
 * been up since that index. A transient exchange declared at index d lives as long as some running member has upSince <= d.
 * (Their bindings go with them: a binding is as durable as the less durable of its ends.)
 */
import type { NodeId } from '@warren/kernel'
import type { NodeDown, NodeUp, SetDraining } from '../schema/command.ts'
import { missingFeatureFlags, REPLICA_SUCCESSION } from '../schema/feature-flags.ts'
import { faithfulReplicas } from '../schema/quorum.ts'
import type { MemberRecord, QueueRecord } from '../schema/record.ts'
import type { Change } from '../state/change.ts'
import { change, type Decision, keep, refuse } from '../state/decision.ts'
import { nextEpoch, place, promote, without, withoutMirrors } from '../state/placement.ts'
import type { MetadataState } from '../state/state.ts'
import { removeExchange } from './binding.ts'
import { removeQueue } from './queue.ts'

export function decideNodeDown(state: MetadataState, command: NodeDown): Decision {
  const member = state.members.get(command.node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.node })
  if (!member.running || member.incarnation !== command.incarnation) return keep()
  return change((target) => takeDown(target, member, command.planned === true ? 'stopped' : 'failed'))
}

export function decideNodeUp(state: MetadataState, command: NodeUp): Decision {
  const member = state.members.get(command.node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node: command.node })
  const { incarnation: received } = command
  const { incarnation: recorded, running } = member
  if (received === recorded && running) return keep()
  if (received <= recorded) return refuse({ kind: 'staleIncarnation', node: member.name, recorded, received })
  const missing = missingFeatureFlags(state.featureFlags, command.featureFlags ?? [])
  if (missing.length > 0) return refuse({ kind: 'featureFlagsMissing', node: member.name, flags: missing })
  return change((target) => {
    if (running) stopMember(target, member, 'restarted')
    startMember(target, member, command)
    removeUnheldExchanges(target)
    state.proposers.forget(member.id, received)
    restoreQueues(target, member.id)
  })
}

export function decideSetDraining(state: MetadataState, command: SetDraining): Decision {
  const { node, incarnation, isDraining } = command
  const member = state.members.get(node)
  if (member === undefined) return refuse({ kind: 'noSuchMember', node })
  if (!member.running || member.incarnation !== incarnation) {
    return refuse({ kind: 'nodeNotRunning', node: member.name })
  }
  if (member.isDraining === isDraining) return keep()
  return change((target) => {
    target.replaceMember('memberChanged', { ...member, isDraining })
    for (const queue of target.state.queuesNotAlone()) placeAnew(target, queue)
  })
}

/** How it went down, as far as anybody knows. `restarted`: it failed, and is back within the same command. */
type NodeEnd = 'stopped' | 'failed' | 'restarted'

/** Takes a running member down: its queues go, pass to a mirror or wait. */
export function takeDown(target: Change, member: MemberRecord, end: Exclude<NodeEnd, 'restarted'>): void {
  stopMember(target, member, end)
  removeUnheldExchanges(target)
}

/**
 * All but `node`, which goes on alone, or it too, when it only starts. The others come back as new starts, if they do. They are down
 * before anybody inherits: to promote one of them would give its queues to a node that is not there.
 */
export function takeAllDown(target: Change, node: NodeId | undefined): void {
  const stopped = [...target.state.members.values()].filter(({ id, running }) => id !== node && running)
  for (const member of stopped) markDown(target, member)
  for (const queue of remaining(target, target.state.queuesNotAlone())) {
    if (stopped.some(({ id }) => id === queue.leader)) loseLeader(target, queue, 'failed')
    else {
      for (const { id } of stopped.filter((member) => queue.mirrors.includes(member.id))) {
        loseMirror(target, target.state.queueByUid(queue.uid) ?? queue, id)
      }
    }
  }
  removeUnheldExchanges(target)
}

/**
 * It is about to start without the others, of which some may have more of a queue that it once had in step: they publish that again
 * when they come (decision 0013). What it never had in step waits for them.
 */
export function takeOver(target: Change, node: NodeId): void {
  const { index, state } = target
  for (const queue of state.queuesNotAlone()) {
    const isInPart = queue.syncSet.includes(node) || queue.parted.includes(node)
    if (queue.leader === node || queue.state !== 'down' || !isInPart) continue
    const promoted = promote(state, queue, { successor: node, index })
    target.replaceQueue({ ...promoted, syncSet: [node], state: 'down' }) // Until it is announced.
  }
}

function markDown(target: Change, member: MemberRecord): void {
  target.replaceMember('nodeDown', { ...member, running: false, upSince: 0, isDraining: false })
}

function stopMember(target: Change, member: MemberRecord, end: NodeEnd): void {
  markDown(target, member)
  for (const queue of remaining(target, target.state.queuesNotAlone())) {
    if (queue.leader === member.id) loseLeader(target, queue, end)
    else if (queue.mirrors.includes(member.id)) loseMirror(target, queue, member.id)
  }
}

/**
 * Takes a member that is down, and will not come back, out of every queue it led or mirrors. What is led by it passes to the best
 * replica left, be that one down or out of step: nothing better will ever come. Without any, the queue is deleted.
 */
export function leaveQueues(target: Change, node: NodeId): void {
  for (const queue of remaining(target, queuesOn(target.state, node))) {
    const left = {
      ...queue,
      mirrors: without(queue.mirrors, node),
      mirrorsChangedAt: target.index,
      syncSet: without(queue.syncSet, node),
      parted: without(queue.parted, node),
      quorum: without(queue.quorum, node),
    }
    if (queue.leader === node) bequeath(target, queue, left)
    else target.replaceQueue(place(target.state, left, target.index), node)
  }
}

function bequeath(target: Change, queue: QueueRecord, left: QueueRecord): void {
  const { state } = target
  const heir = heirOfGone(state, left)
  if (heir === undefined) {
    removeQueue(target, queue, 'memberRemoved')
    return
  }
  // Whoever leads defines what the queue holds: those in step with the old leader are so with an heir of their set only.
  const { syncSet, parted } = left
  const promoted = promote(state, { ...queue, syncSet, parted }, { successor: heir, index: target.index })
  const inherited = { ...promoted, mirrors: without(promoted.mirrors, queue.leader) }
  target.replaceQueue(
    state.isRunning(heir)
      ? revived(state, inherited, target.index)
      : { ...inherited, syncSet: syncSet.includes(heir) ? syncSet : [heir], state: 'down' },
    queue.leader,
  )
}

/** Who has most of a queue whose leader is no member any more, be that one down: only where nobody was ever in step do others lead. */
function heirOfGone(state: MetadataState, left: QueueRecord): NodeId | undefined {
  const { parted, mirrors, ...queue } = left
  const syncSet = faithfulReplicas(left)
  const running = [...syncSet, ...parted.toReversed(), ...mirrors].find((node) => state.isRunning(node))
  if (!state.featureFlags.has(REPLICA_SUCCESSION.name)) return running ?? syncSet[0] ?? mirrors[0]
  if (!queue.durable) return running // Who is down has nothing of it any more.
  const best = syncSet.find((node) => state.isRunning(node)) ?? syncSet[0] ?? parted.at(-1)
  const mayLose = queue.settings.mirroring?.promoteOnFailure === 'always'
  return (mayLose ? (running ?? best) : (best ?? running)) ?? mirrors[0]
}

function loseLeader(target: Change, queue: QueueRecord, end: NodeEnd): void {
  const { index, state } = target
  const successor = heirOf(state, queue, end)
  if (successor !== undefined) target.replaceQueue(place(state, promote(state, queue, { successor, index }), index))
  else if (queue.durable) {
    if (end !== 'restarted') target.replaceQueue({ ...queue, state: 'down' })
  } else removeQueue(target, queue, 'nodeDown')
}

function heirOf(state: MetadataState, queue: QueueRecord, end: NodeEnd): NodeId | undefined {
  if (queue.mirrors.length === 0) return undefined // Of thousands of queues most.
  const outOfStep = mayLoseMessages(queue, end) ? queue.mirrors : []
  return heirAmong(state, queue, faithfulReplicas(queue)) ?? heirAmong(state, queue, outOfStep)
}

/** The first that runs, rather one that is not drained. */
function heirAmong(state: MetadataState, { leader }: QueueRecord, nodes: readonly NodeId[]): NodeId | undefined {
  const running = nodes.filter((node) => node !== leader && state.isRunning(node))
  return running.find((node) => state.takesReplicas(node)) ?? running[0]
}

/** Whether a mirror that is not in step may lead. */
function mayLoseMessages({ settings: { mirroring } }: QueueRecord, end: NodeEnd): boolean {
  return (end === 'stopped' ? mirroring?.promoteOnShutdown : mirroring?.promoteOnFailure) === 'always'
}

/** A mirror that is down holds nothing back: the queue goes on without it. A queue that is down keeps its set: whoever returns of it may lead. */
function loseMirror(target: Change, queue: QueueRecord, node: NodeId): void {
  if (queue.state === 'down') return
  const { index, state } = target
  const left = { ...queue, syncSet: without(queue.syncSet, node), mirrorsChangedAt: index }
  target.replaceQueue(place(state, left, index))
}

function startMember(target: Change, member: MemberRecord, command: NodeUp): void {
  const { incarnation, host, clusterPort, amqpPort, version } = command
  const upSince = chainStart(target, command)
  target.replaceMember('nodeUp', {
    ...member,
    host,
    clusterPort,
    amqpPort,
    version,
    incarnation,
    running: true,
    upSince,
    isDraining: false,
    featureFlags: command.featureFlags ?? [],
  })
}

function chainStart(target: Change, command: NodeUp): number {
  let start = target.index
  for (const { node, incarnation } of command.hears) {
    const heard = target.state.members.get(node)
    if (heard?.running === true && heard.incarnation === incarnation && heard.upSince < start) start = heard.upSince
  }
  return start
}

/**
 * Queues that waited for this node, as their leader or as a member of the sync set of a leader that is still down; and those that
 * want a mirror on it.
 */
function restoreQueues(target: Change, node: NodeId): void {
  const { index, state } = target
  for (const queue of state.queuesNotAlone()) {
    if (queue.leader === node) target.replaceQueue(resume(state, queue, index))
    else if (queue.state === 'running') {
      if (queue.mirrors.includes(node)) placeAnew(target, withNewMirror(queue, index))
      else if (queue.settings.mirroring !== undefined) placeAnew(target, queue)
    } else if (faithfulReplicas(queue).includes(node)) {
      target.replaceQueue(revived(state, promote(state, queue, { successor: node, index }), index))
    }
  }
}

/** A mirror has restarted. What its leader said of the start before, when it did not know of its end yet, may only come now. */
function withNewMirror(queue: QueueRecord, index: number): QueueRecord {
  return { ...queue, mirrorsChangedAt: index }
}

function placeAnew(target: Change, queue: QueueRecord): void {
  const placed = place(target.state, queue, target.index)
  if (placed !== target.state.queueByUid(queue.uid)) target.replaceQueue(placed)
}

/** Its leader is back: in a new epoch, and without those that are still away. */
function resume(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const epochs = nextEpoch(state, queue, { successor: queue.leader, index })
  const syncSet = queue.syncSet.filter((member) => state.isRunning(member))
  return revived(state, { ...queue, ...epochs, mirrorsChangedAt: index, state: 'running', syncSet }, index)
}

/** While it was down its replicas stayed, whatever became of its policy. */
function revived(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  return queue.settings.mirroring === undefined ? withoutMirrors(queue, index) : place(state, queue, index)
}

function removeUnheldExchanges(target: Change): void {
  let earliest = Number.POSITIVE_INFINITY
  for (const member of target.state.members.values()) {
    if (member.running && member.upSince < earliest) earliest = member.upSince
  }
  for (const topology of target.state.vhosts.values()) {
    for (const exchange of topology.exchanges.values()) {
      if (!exchange.record.durable && exchange.record.declaredAt < earliest) removeExchange(target, exchange)
    }
  }
}

/** Those that this member leads or mirrors, or may have something of, in the order of `queuesWhere`. */
function queuesOn(state: MetadataState, node: NodeId): readonly QueueRecord[] {
  return state.queuesWhere(({ record: { leader, mirrors, parted } }) => {
    return leader === node || mirrors.includes(node) || parted.includes(node)
  })
}

/**
 * Skips the queues that are deleted during the iteration: deleting one queue can delete an auto-delete exchange, and
 * with it that exchange's internal queue.
 */
function* remaining({ state }: Change, queues: readonly QueueRecord[]): Iterable<QueueRecord> {
  for (const queue of queues) if (state.queuesByUid.has(queue.uid)) yield queue
}
