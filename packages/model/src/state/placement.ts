/**
 * Places the mirrors of a queue. The result depends only on the settings, the members and the current replicas, so
 * every node computes the same. It is recomputed whenever one of them changes. A node group counts as one member
 * (node-groups.ts).
 *
 * PLACE-1 A queue that is down keeps its replicas. The first member of its sync set to return may lead it.
 * PLACE-2 `all` uses every running member. `exactly` N keeps the running mirrors, preferring synchronised and then
 * older ones, and adds the running members with the fewest replicas. `nodes` uses the listed members and ignores
 * unknown names.
 * PLACE-3 A mirror whose node is down stays listed, because it may return with most of the queue. With `exactly`, a
 * running member replaces it if one is available.
 * PLACE-4 A new mirror is empty, so it is in the sync set only if the queue is new too.
 * PLACE-5 A leader that `nodes` does not list stays until a listed mirror is in sync, and then hands over to it.
 * PLACE-6 The leader is always in the sync set, and every member of a running queue's sync set is running.
 * PLACE-7 A drained member gets no new mirrors but keeps those it has. It hands over each queue that it leads as soon
 * as a mirror is in sync.
 * PLACE-8 A quorum queue's group is chosen on declare, preferring running members, and does not change when a node is
 * down.
 * PLACE-9 Wherever PLACE-2 and PLACE-8 leave a choice, the replicas are spread over the values of the queue's placement
 * tag, then over zones and then over machines (spread.ts).
 * PLACE-10 A replica moves by adding one first. The command that puts the new replica in the sync set also removes the
 * old one, so a move never shrinks the sync set. The move is cancelled if the new replica's node goes down, or if the
 * old replica is in sync and at least as well placed.
 * PLACE-11 When a node starts, an `exactly` queue moves a mirror if that improves its spread. This undoes the
 * replacements that PLACE-3 had to make while a zone was down.
 * PLACE-12 An operator can request the move of any queue's leader. The chosen node leads as soon as it is in sync. If
 * it had no replica, it replaces the leader's as in PLACE-10; a queue without a mirroring policy has that one mirror
 * meanwhile. The move is cancelled if the chosen node goes down or is drained, and waits while the queue is down.
 * PLACE-13 Once the primary site has changed, `nodes` that lists no member of that site acts as `exactly` with as many
 * replicas as it lists. The policy was written for the other site, and would otherwise leave the queue without mirrors.
 * PLACE-14 A group that was declared on too few nodes grows to its declared size when nodes become available, unless an
 * operator has removed one of its replicas. It never grows from one replica to two, which either node's failure would stop.
 * PLACE-15 An in-sync replica that `nodes` no longer lists stays while it stands in for a listed member that is not in sync.
 * If it is the leader, it does not hand over meanwhile, because a former leader is out of sync for a moment.
 */
import type { Epoch, NodeId, NodeName } from '@warren/kernel'
import { followsOldRule } from '../formats/old-rules.ts'
import { afterRangesOf } from '../history/index-ranges.ts'
import { begunAt } from '../history/lineage.ts'
import { EPOCHS_BEFORE_PROMOTION, epochsUpToSiteChange, positionOfSiteChange } from '../history/node-life.ts'
import { nodeGroupOf } from '../schema/groups/node-group.ts'
import { isBelowMinimum } from '../schema/quorum.ts'
import type { EpochRecord, MirrorPlaces, QueueRecord, ReplicaMove } from '../schema/record.ts'
import { declaredGroupSize, isReplacing, replicaCount } from '../schema/replica-count.ts'
import {
  mirrorsOnePerGroup,
  onePerFreeGroup,
  siblingReplica,
  targetInGroup,
  withSiblings,
} from './groups/node-groups.ts'
import { bestMove, freeNodes, gain, pickSpread, placementTagOf } from './spread.ts'
import type { MetadataState } from './state.ts'

type QueueGroup = Extract<MirrorPlaces, { mode: 'group' }>

/** The epochs remembered for a mirrored queue: enough for those that one side passes through during a partition. */
const EPOCHS_MAX = 8
/** The smallest group that survives a failure. */
const TOLERANT_GROUP_SIZE = 3

/**
 * Returns `queue` with its required mirrors, or the same object if nothing changes. `index` is the Raft index of the
 * command.
 */
export function place(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const mirroring = placesOf(state, queue)
  if (queue.state === 'down') return queue // Any member of its sync set may return with the messages.
  if (mirroring === undefined) return queue.move === undefined ? queue : withoutMirrors(state, queue, index)
  const advanced = advanceMove(state, queue, index)
  const spread = withMirrors(advanced, mirrorsOnePerGroup(state, advanced), index)
  const led = handOver(state, spread, { places: mirroring, index })
  const placed = withMirrors(led, mirrorsOf(state, led, mirroring), index)
  // A lower `exactly` count may have dropped one end of the move, and would then leave one mirror too many.
  return placed.move === undefined || hasBothEnds(placed, placed.move) ? placed : place(state, placed, index)
}

/** Where the queue's settings put its replicas in the present primary site (PLACE-13). */
export function placesOf(state: MetadataState, { settings: { mirroring } }: QueueRecord): MirrorPlaces | undefined {
  if (mirroring?.mode !== 'nodes' || state.sites.lastChange === undefined) return mirroring
  const isOfThisSite = state.memberIds('primary').some((node) => isListed(state, node, mirroring.nodes))
  if (isOfThisSite || followsOldRule(state.featureFlags, 'otherSitesGetNoMirrors')) return mirroring
  return { mode: 'exactly', count: Math.max(1, mirroring.nodes.length) }
}

/** Applies the current policy to the replicas, which were left unchanged while the queue was down. */
export function revived(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  return queue.settings.mirroring === undefined ? withoutMirrors(state, queue, index) : place(state, queue, index)
}

/** `place`, followed by PLACE-11. */
export function respread(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const placed = place(state, queue, index)
  if (placed.settings.mirroring?.mode !== 'exactly' || placed.move !== undefined) return placed
  const move = bestMove(state, placed)
  return move === undefined ? placed : startMove(placed, move, index)
}

/** Adds the new replica first, so that a move never shrinks the sync set. */
export function startMove(queue: QueueRecord, move: ReplicaMove, index: number): QueueRecord {
  return withMirrors({ ...queue, move }, [...queue.mirrors, move.to], index)
}

/** PLACE-12. Cancels an earlier move. */
export function requestMove(state: MetadataState, queue: QueueRecord, to: NodeId, index: number): QueueRecord {
  const settled = cancelMove(queue, index)
  const moving = settled.mirrors.includes(to)
    ? { ...settled, move: { from: to, to, isRequested: true } as const }
    : startMove(settled, { from: siblingReplica(state, settled, to) ?? queue.leader, to, isRequested: true }, index)
  return place(state, moving, index)
}

/** Removes the replica that the queue's move has added. */
export function cancelMove(queue: QueueRecord, index: number): QueueRecord {
  const { move, mirrors } = queue
  return withMirrors(withoutMove(queue), isReplacing(move) ? without(mirrors, move.to) : mirrors, index)
}

/** Finishes or cancels the queue's move, or lets it continue (PLACE-10). */
function advanceMove(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const { move, syncSet } = queue
  if (move === undefined) return queue
  if (move.isRequested === true) return advanceRequestedMove(state, queue, move, index)
  const { from, to } = move
  const ended = withoutMove(queue)
  const mode = queue.settings.mirroring?.mode
  const isInGroup = targetInGroup(state, queue) !== undefined
  if (!hasBothEnds(queue, move) || (mode !== 'group' && mode !== 'exactly' && !isInGroup)) return ended
  if (syncSet.includes(to)) {
    // A failover during the move may have made the old replica the leader.
    const led = queue.leader === from ? promote(state, ended, { successor: to, index }) : ended
    return withoutReplaced(led, move, index)
  }
  if (isInGroup) return state.isRunning(from) && state.isRunning(to) ? queue : cancelMove(queue, index)
  const isNeedless = syncSet.includes(from) && gain(state, queue, move) <= 0
  if (isNeedless || !state.isRunning(to)) return cancelMove(queue, index)
  return mode === 'exactly' && !state.isRunning(from) ? ended : queue // PLACE-3 replaces a mirror that is down.
}

/** The node that an operator has chosen leads as soon as it is in sync. */
function advanceRequestedMove(
  state: MetadataState,
  queue: QueueRecord,
  given: ReplicaMove,
  index: number,
): QueueRecord {
  const { to } = given
  const move = { ...given, from: replacedBy(state, queue, given) }
  const current = move.from === given.from ? queue : { ...queue, move }
  if (!hasBothEnds(queue, move)) return withoutMove(queue)
  const isLeader = queue.leader === to // A policy may promote a mirror that is not in sync.
  if (!isLeader && !state.takesReplicas(to)) return cancelMove(current, index)
  if (!queue.syncSet.includes(to)) return current
  const led = isLeader ? withoutMove(queue) : promote(state, withoutMove(queue), { successor: to, index })
  return isReplacing(move) ? withoutReplaced(led, move, index) : led
}

/** Returns the replica that a requested move replaces under the current policy, or `to` if it replaces none. */
function replacedBy(state: MetadataState, queue: QueueRecord, { from, to }: ReplicaMove): NodeId {
  const { leader, mirrors } = queue
  const mode = placesOf(state, queue)?.mode
  if (mode === undefined) return leader
  const sibling = siblingReplica(state, queue, to)
  if (sibling !== undefined) return sibling // A node group has at most one replica.
  const isReplica = from === leader || mirrors.includes(from)
  // PLACE-3 replaces a mirror that is down, and the modes `all` and `nodes` decide by themselves which replicas remain.
  return isReplica && (mode === 'group' || (mode === 'exactly' && state.isRunning(from))) ? from : to
}

function withoutReplaced(queue: QueueRecord, { from, to }: ReplicaMove, index: number): QueueRecord {
  // Below a majority, `quorum` is not renewed from the sync set, and must remain a majority of the group (QUORUM-3).
  const quorum = queue.quorum.includes(from) ? [...without(queue.quorum, from), to] : queue.quorum
  return withMirrors({ ...queue, quorum }, without(queue.mirrors, from), index)
}

function hasBothEnds({ leader, mirrors }: QueueRecord, { from, to }: ReplicaMove): boolean {
  return [from, to].every((node) => node === leader || mirrors.includes(node))
}

function withoutMove(queue: QueueRecord): QueueRecord {
  return queue.move === undefined ? queue : { ...queue, move: undefined }
}

/** Places a new queue's mirrors. Also replaces a leader that is drained or not listed. */
export function placeNew(state: MetadataState, queue: QueueRecord): QueueRecord {
  const mirroring = placesOf(state, queue)
  if (mirroring === undefined) return queue
  const leader =
    mirroring.mode === 'nodes' ? listedLeader(state, queue.leader, mirroring.nodes) : openLeader(state, queue)
  const alone = { ...queue, leader, mirrors: [], syncSet: [leader] }
  const mirrors = mirroring.mode === 'group' ? newGroup(state, alone, mirroring) : mirrorsOf(state, alone, mirroring)
  // The queue is new, so its empty mirrors are in sync.
  const syncSet = [leader, ...mirrors.filter((node) => state.isRunning(node))]
  return growingIfSmall(state, { ...alone, mirrors, syncSet })
}

/** PLACE-14, for a queue whose group has just been chosen. */
function growingIfSmall(state: MetadataState, queue: QueueRecord): QueueRecord {
  const isSmall = replicaCount(queue) < declaredGroupSize(queue)
  return isSmall && !followsOldRule(state.featureFlags, 'smallGroupsStaySmall') ? { ...queue, isGrowing: true } : queue
}

/** PLACE-14. The size to which the group grows now, or 0. A minority of a group does not change the group. */
function sizeToGrowTo(state: MetadataState, queue: QueueRecord): number {
  if (queue.isGrowing !== true || queue.move !== undefined || isBelowMinimum(queue)) return 0
  const size = Math.min(declaredGroupSize(queue), replicaCount(queue) + freeNodes(state, queue).length)
  return size < TOLERANT_GROUP_SIZE ? 0 : size
}

/** Chooses the group of a queue that becomes a quorum queue, preferring its current mirrors (PLACE-8). */
export function placeGroup(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  const { mirroring } = queue.settings
  if (mirroring?.mode !== 'group') return queue
  // Only a merge after a partition makes a quorum queue of one that is down. Before this flag it got no group.
  const isDown = queue.state === 'down'
  if (isDown && followsOldRule(state.featureFlags, 'queueChangesAreNotMerged')) return queue
  const count = Math.max(Math.max(mirroring.size, mirroring.target) - 1, isDown ? queue.mirrors.length : 0)
  const settled = targetInGroup(state, queue) === undefined ? withoutMove(queue) : cancelMove(queue, index)
  const remaining = isDown ? grownGroup(state, settled, count + 1) : exactly(state, settled, count)
  return growingIfSmall(state, withMirrors(settled, fillWithAnyMember(state, settled, remaining, count), index))
}

/** Removes all mirrors except the target of a requested move (PLACE-12), unless the queue is down (PLACE-1). */
export function withoutMirrors(state: MetadataState, queue: QueueRecord, index: number): QueueRecord {
  if (queue.state === 'down') return queue
  const advanced = queue.move?.isRequested === true ? advanceMove(state, queue, index) : withoutMove(queue)
  return withMirrors(advanced, advanced.move === undefined ? [] : [advanced.move.to], index)
}

/**
 * Makes the successor the leader in a new epoch. The old leader becomes the newest mirror and must synchronise again.
 * The other mirrors stay in sync only if the successor was.
 */
export function promote(state: MetadataState, queue: QueueRecord, succession: Succession): QueueRecord {
  const { successor, index } = succession
  const isInSync = queue.syncSet.includes(successor)
  const others = isInSync ? queue.syncSet.filter((node) => node !== queue.leader && node !== successor) : []
  const { epoch, epochs } = nextEpoch(state, queue, succession) // A second spread below would be much slower.
  return {
    ...queue,
    leader: successor,
    epoch,
    epochs,
    mirrors: [...without(queue.mirrors, successor), queue.leader],
    mirrorsChangedAt: index,
    syncSet: [successor, ...others.filter((node) => state.isRunning(node))],
    state: 'running',
  }
}

interface Succession {
  readonly successor: NodeId
  readonly index: number
}

/** A queue that is on the same node in every history remembers only its newest epoch, and those of a site change. */
export function nextEpoch(
  state: MetadataState,
  queue: QueueRecord,
  { successor: leader, index }: Succession,
): Pick<QueueRecord, 'epoch' | 'epochs'> {
  const epoch = (queue.epoch + 1) as Epoch
  const newest = { epoch, begunAt: begunAt(state, index), leader }
  // A parted replica may return from another history and lead, so it must find the epochs that it shares with this one.
  const hasParted = queue.parted.length > 0 && !followsOldRule(state.featureFlags, 'partedEpochsAreDropped')
  const hasOneReplica = queue.mirrors.length === 0 && queue.standby === undefined && !hasParted
  const kept = hasOneReplica ? epochsUpToSiteChange(queue, state.sites.lastChange) : epochsToKeep(state, queue)
  const begun = afterRangesOf(queue, newest)
  return { epoch, epochs: kept.length === 0 ? [begun] : [...kept, begun] }
}

/**
 * The site that has lost to a promotion may return after many more epochs, and needs the last ones that it shares with
 * the queue. Those stay, in place of the oldest that followed them.
 */
function epochsToKeep({ sites }: MetadataState, { epochs }: QueueRecord): readonly EpochRecord[] {
  if (epochs.length < EPOCHS_MAX) return epochs
  const changedAt = positionOfSiteChange(epochs, sites.lastChange)
  const isOldestNeeded = changedAt >= 0 && changedAt <= EPOCHS_BEFORE_PROMOTION
  return epochs.toSpliced(isOldestNeeded ? changedAt + 1 : 0, 1)
}

export function without(nodes: readonly NodeId[], node: NodeId): readonly NodeId[] {
  return nodes.filter((other) => other !== node)
}

function withMirrors(queue: QueueRecord, mirrors: readonly NodeId[], index: number): QueueRecord {
  const before = queue.mirrors
  if (mirrors.length === 0 && before.length === 0) return queue
  if (mirrors.length === before.length && mirrors.every((node, i) => node === before[i])) return queue
  const syncSet = queue.syncSet.filter((node) => node === queue.leader || mirrors.includes(node))
  return { ...queue, mirrors, mirrorsChangedAt: index, syncSet }
}

/** A leader that is drained, or that the policy does not list, hands over once a suitable mirror is in sync. */
function handOver(
  state: MetadataState,
  queue: QueueRecord,
  { places, index }: { readonly places: MirrorPlaces; readonly index: number },
): QueueRecord {
  const mayLead = (node: NodeId): boolean => state.takesReplicas(node) && isWanted(state, node, places)
  if (mayLead(queue.leader)) return queue
  const unlistedCount = queue.syncSet.filter((node) => !isWanted(state, node, places)).length
  const isStandIn = state.takesReplicas(queue.leader) && unlistedCount <= missingInSync(state, queue, places)
  const successor = state.healthiest(queue.syncSet.filter((node) => mayLead(node) && !state.isHung(node)))
  if (successor !== undefined && !isStandIn) return promote(state, queue, { successor, index })
  if (queue.move !== undefined || isWanted(state, queue.leader, places)) return queue

  // A listed node of the leader's own group cannot get a mirror (SIBLING-1), so the leader moves there.
  const to = withSiblings(state, queue.leader).find(mayLead)
  return to === undefined ? queue : startMove(queue, { from: queue.leader, to }, index)
}

function mirrorsOf(state: MetadataState, queue: QueueRecord, places: MirrorPlaces): readonly NodeId[] {
  const moving = isReplacing(queue.move) ? 1 : 0
  if (places.mode === 'exactly') return exactly(state, queue, places.count - 1 + moving)
  if (places.mode === 'group') return grownGroup(state, queue, Math.max(places.target, sizeToGrowTo(state, queue)))
  const kept = standIns(state, queue, places)
  const remaining = queue.mirrors.filter((node) => isWanted(state, node, places) || kept.includes(node))
  const added: NodeId[] = []
  for (const id of state.members.keys()) {
    if (id === queue.leader || remaining.includes(id)) continue
    if (state.takesReplicas(id) && isWanted(state, id, places)) added.push(id)
  }
  return added.length === 0 ? remaining : [...remaining, ...onePerFreeGroup(state, [queue.leader, ...remaining], added)]
}

/** PLACE-15. The number of listed members that have no replica in sync. A node group counts once. */
function missingInSync(state: MetadataState, { syncSet }: QueueRecord, places: MirrorPlaces): number {
  if (places.mode !== 'nodes' || followsOldRule(state.featureFlags, 'unlistedMirrorsLeaveAtOnce')) return 0
  const listed = [...state.members.values()].filter(({ id, isStandby }) => !isStandby && isWanted(state, id, places))
  return new Set(listed.map(nodeGroupOf)).size - listed.filter(({ id }) => syncSet.includes(id)).length
}

/** PLACE-15. The unlisted mirrors that stay. A former member of the sync set counts too, because it is about to rejoin. */
function standIns(state: MetadataState, queue: QueueRecord, places: MirrorPlaces): readonly NodeId[] {
  const isAllowed = (node: NodeId): boolean => isWanted(state, node, places)
  const count = missingInSync(state, queue, places) - (isAllowed(queue.leader) ? 0 : 1)
  if (count <= 0) return []

  // `parted` does not have the replicas yet that this command takes out of the sync set.
  const known = new Set([...queue.syncSet, ...(state.queueByUid(queue.uid)?.syncSet ?? []), ...queue.parted])
  // A mirror would keep a listed node of its own group from getting one (SIBLING-1).
  const mayStay = (node: NodeId): boolean => state.isRunning(node) && !withSiblings(state, node).some(isAllowed)
  return [...known].filter((node) => queue.mirrors.includes(node) && mayStay(node)).slice(0, count)
}

/** Keeps the running mirrors, and adds the least loaded members, spread over tags, zones and machines. */
function exactly(state: MetadataState, queue: QueueRecord, count: number): readonly NodeId[] {
  const up = queue.mirrors.filter((node) => state.isRunning(node))
  const inSync = up.filter((node) => queue.syncSet.includes(node))
  const lagging = up.filter((node) => !queue.syncSet.includes(node))
  const remaining = up.length <= count ? up : fill(state, queue, fill(state, queue, [], inSync, count), lagging, count)
  const running = remaining.length < count ? fill(state, queue, remaining, freeNodes(state, queue), count) : remaining
  const down = queue.mirrors.filter((node) => !up.includes(node) && state.members.has(node))
  const chosen = fill(state, queue, running, down, count)
  return [...queue.mirrors.filter((node) => chosen.includes(node)), ...running.slice(remaining.length)]
}

/** Chooses a quorum queue's group, preferring running members. */
function newGroup(state: MetadataState, queue: QueueRecord, { size, target }: QueueGroup): readonly NodeId[] {
  const count = Math.max(size, target) - 1
  return fillWithAnyMember(state, queue, fill(state, queue, [], freeNodes(state, queue), count), count)
}

/** Returns the mirrors of a group that has grown to `target` replicas, as far as nodes are free. */
export function grownGroup(state: MetadataState, queue: QueueRecord, target: number): readonly NodeId[] {
  const remaining = queue.mirrors.filter((node) => state.members.has(node))
  return remaining.length + 1 >= target ? remaining : fill(state, queue, remaining, freeNodes(state, queue), target - 1)
}

/**
 * Extends `mirrors` to `count` with the best spread candidates (PLACE-9). A replica that is moving away does not count.
 */
function fill(
  state: MetadataState,
  queue: QueueRecord,
  mirrors: readonly NodeId[],
  candidates: readonly NodeId[],
  count: number,
): readonly NodeId[] {
  if (candidates.length === 0 || mirrors.length >= count) return mirrors
  const { leader, move } = queue
  const placed = [leader, ...mirrors].filter((node) => !isReplacing(move) || node !== move.from)
  return [...mirrors, ...pickSpread(state, placed, candidates, count - mirrors.length, placementTagOf(state, queue))]
}

/** Completes a new group with members of the primary site that are down or drained. */
export function fillWithAnyMember(
  state: MetadataState,
  queue: QueueRecord,
  mirrors: readonly NodeId[],
  count: number,
): readonly NodeId[] {
  const others = state.memberIds('primary').filter((id) => id !== queue.leader && !mirrors.includes(id))
  return fill(state, queue, mirrors, onePerFreeGroup(state, [queue.leader, ...mirrors], others), count)
}

/** A drained member leads no new queue. */
function openLeader(state: MetadataState, queue: QueueRecord): NodeId {
  if (state.members.get(queue.leader)?.isDraining !== true) return queue.leader
  return state.healthiest(freeNodes(state, queue).filter((node) => !state.isHung(node))) ?? queue.leader
}

/**
 * As in RabbitMQ, returns the first listed node that is running and not drained, unless `suggested` is such a node or
 * none is.
 */
function listedLeader(state: MetadataState, suggested: NodeId, nodes: readonly NodeName[]): NodeId {
  if (isListed(state, suggested, nodes) && state.takesReplicas(suggested)) return suggested
  const open = [...state.members.values()].filter(({ id }) => state.takesReplicas(id))
  for (const name of nodes) {
    const member = open.find((candidate) => candidate.name === name)
    if (member !== undefined) return member.id
  }
  return suggested
}

/** True if the policy allows a replica on the node. */
export function isWanted(state: MetadataState, node: NodeId, places: MirrorPlaces): boolean {
  return places.mode === 'nodes' ? isListed(state, node, places.nodes) : state.members.has(node)
}

function isListed(state: MetadataState, node: NodeId, nodes: readonly NodeName[]): boolean {
  const member = state.members.get(node)
  return member !== undefined && (nodes.includes(member.name) || nodes.includes(nodeGroupOf(member)))
}
