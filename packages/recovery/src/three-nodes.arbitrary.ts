/**
 * Three nodes with one replicated queue or stream, for the exhaustive test. Every decision is the product's: the verdicts
 * of this package, and the commands of the real metadata state machine. This file stands in only for disks and messages
 * between nodes, so that a run takes less than a millisecond: Raft commits an entry at once, a replica copies its leader's log
 * in two steps, and a node that rejoins republishes all its messages.
 */
import { completeReplicas, isStream, MARKER_PROPOSER, Metadata, mayConfirm, partedSourcesOf } from '@warren/model'
import { queueWith } from '../../model/src/builders.arbitrary.ts'
import { addMember, currentNodeUp, nodeDown } from '../../model/src/metadata.arbitrary.ts'
import { setPolicy } from '../../model/src/policies/policy.arbitrary.ts'
import { FEATURE_FLAG_NAMES } from '../../model/src/upgrades/flag-table.ts'
import * as recovery from './index.ts'

export const NAMES = ['A', 'B', 'C']
export const QUEUE_TYPES = ['mirrored', 'quorum', 'stream']

/** The phases of a start, in their order. A node answers questions about its logs once it is `recovered`. */
const [DOWN, STARTED, RECOVERED, COMPARED, RUNNING] = [0, 1, 2, 3, 4]
/** Each leader numbers its messages in a range of its own. */
const EPOCH_INDEXES = 1000
const EMPTY_LOG = { messages: [], epoch: 0, lastIndex: 0 }

class Node {
  /** No field of a disk is changed in place, so a shallow copy is a snapshot. */
  disk = { raft: [], incarnation: 1, log: EMPTY_LOG, syncedBlock: 0, peerBlocks: {} }
  phase = RUNNING
  /** The state of the process, which a crash loses. */
  memory = { isCompared: true }

  constructor(id) {
    this.id = id
  }

  get isMember(): boolean {
    return this.phase !== DOWN && this.disk.isEmpty !== true
  }

  get voters() {
    return this.disk.raft.findLast((entry) => entry.voters !== undefined).voters
  }

  has(message): boolean {
    return this.disk.log.messages.some(({ id }) => id === message)
  }

  changeLog(fields): void {
    this.disk.log = { ...this.disk.log, ...fields }
    this.disk.syncedBlock += 1
  }
}

export class ThreeNodes {
  readonly nodes = NAMES.map((id) => new Node(id))
  readonly confirmed = []
  readonly republished = []
  /** The confirmed messages that the older disk lacked when its verdict took effect, while their only disk was stopped. */
  readonly missedWhileStopped = []
  /** The steps so far, for the message of a failure. */
  readonly trace = []
  metadata = new Metadata()
  raftLeader = this.nodes[0]
  /** The entries that `metadata` has applied. */
  #raft = []
  #ids = 0

  constructor(type) {
    for (const { disk } of this.nodes) disk.raft = this.#raft
    this.#append({ voters: NAMES, start: { term: 1, index: 1, id: 0 } })
    this.#propose({ kind: 'bootstrap', clusterName: 'c', guestPasswordHash: 'hash', featureFlags: FEATURE_FLAG_NAMES })
    for (const id of NAMES) for (const command of [addMember(id), currentNodeUp(id, 1)]) this.#propose(command)
    if (type === 'mirrored') this.#propose(setPolicy('ha', '', { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' }))
    this.#propose({ ...queueWith('q', type === 'mirrored' ? {} : { 'x-queue-type': type }), leader: 'A' })
  }

  get record() {
    return this.metadata.queue('/', 'q')
  }

  node(id) {
    return this.nodes[NAMES.indexOf(id)]
  }

  // What clients, operators and failures do.

  /** The node that serves the queue, if any. */
  get leader() {
    const { leader, epoch, state } = this.record
    const isServing = this.raftLeader !== undefined && state === 'running' && this.node(leader).memory.leads === epoch
    return isServing ? this.node(leader) : undefined
  }

  get canConfirm(): boolean {
    const { leader, record } = this
    const isCurrent = (id) => id === record.leader || this.node(id).memory.copied === record.epoch
    return leader !== undefined && mayConfirm(record) && record.syncSet.every(isCurrent)
  }

  /** The message is confirmed if it reaches the whole sync set. */
  publish(replicas = this.record.syncSet): void {
    const { epoch, syncSet } = this.record
    this.#ids += 1
    const message = { id: `m${this.#ids}`, epoch, index: epoch * EPOCH_INDEXES + this.#ids }
    for (const node of replicas.map((id) => this.node(id)))
      node.changeLog({ messages: [...node.disk.log.messages, message], epoch, lastIndex: message.index })
    if (syncSet.every((id) => replicas.includes(id))) this.confirmed.push(message.id)
    this.trace.push(`${replicas.join('')} store ${message.id}`)
  }

  /** The second marker names an index beyond the end that the log had at the last message. */
  appendMarkers(): void {
    if (!recovery.needsMarkers(this.metadata)) return
    const markedNodes = NAMES.filter((id) => this.metadata.member(id).running)
    for (const floor of [this.#raft.length, this.#raft.length + 1])
      this.#append({
        proposal: { proposer: MARKER_PROPOSER, sequence: 0, floor, command: nodeDown('A', 0), markedNodes },
      })
  }

  storePeerRecords(): void {
    const running = this.nodes.filter(({ phase }) => phase === RUNNING)
    const records = running.map(({ id, disk }) => [id, { incarnation: disk.incarnation, block: disk.syncedBlock }])
    for (const { disk } of running) disk.peerBlocks = { ...disk.peerBlocks, ...Object.fromEntries(records) }
  }

  /** A node that stops in order gives up its vote, unless it is the last. */
  stop(node): void {
    this.#propose({ ...nodeDown(node.id, node.disk.incarnation), planned: true })
    if (node.voters.length > 1) this.#append({ voters: node.voters.filter((id) => id !== node.id) })
    this.crash(node)
  }

  crash(node): void {
    this.trace.push(`${node.id} is down`)
    node.phase = DOWN
    node.memory = {}
    const leader = this.raftLeader
    if (leader === node || (leader !== undefined && !this.#hasMajority(leader, () => true))) this.raftLeader = undefined
  }

  start(node): void {
    const { disk } = node
    this.trace.push(`${node.id} starts`)
    node.phase = STARTED
    disk.incarnation += 1
    disk.firstUnannounced ??= disk.incarnation

    const lastIndex = disk.raft.length
    const isChecked = recovery.canCheckMarkers({
      contactCount: 2,
      lastIndex,
      isRejoining: disk.hasLostHistory === true,
    })
    disk.firstStart = isChecked ? (disk.firstStart ?? { index: lastIndex, incarnation: disk.incarnation }) : undefined
    node.memory = { lastIndex }
  }

  // What the nodes do. Each method takes at most one step, and returns whether it has.

  /** Step 1 of a start, and the Raft leader's replication. */
  runRaft(): boolean {
    const members = this.nodes.filter(({ isMember }) => isMember)
    if (members.some((node) => this.#rejoinIfDiverged(node))) return true
    if (this.raftLeader === undefined) return members.some((node) => this.#campaign(node))

    const lagging = this.#peersOf(this.raftLeader).find(({ disk }) => disk.raft !== this.#raft)
    if (lagging !== undefined) lagging.disk.raft = this.#raft
    return lagging !== undefined
  }

  /** The Raft leader declares one failed or restarted member down. */
  detectFailure(): boolean {
    if (this.raftLeader === undefined) return false
    const reachable = [this.raftLeader, ...this.#peersOf(this.raftLeader)]
    const ended = this.nodes.flatMap((node) => {
      const { running, incarnation } = this.metadata.member(node.id)
      const isReachable = reachable.includes(node)
      const hasEnded = running && !(isReachable && node.phase === RUNNING)
      return hasEnded
        ? { node: node.id, incarnation, isRestarted: isReachable && node.disk.incarnation > incarnation }
        : []
    })
    const [first, ...others] = ended
    if (first === undefined) return false
    this.#propose({ ...nodeDown(first.node, first.incarnation), restarted: others.filter((each) => each.isRestarted) })
    return this.#did(`${first.node} is declared down`)
  }

  /** Steps 2 to 5. */
  recover(node): boolean {
    if (node.phase !== STARTED || !this.#hasRaftLeader(node)) return false
    const { metadata } = this
    const { id: self, disk, memory } = node
    const { incarnation, firstUnannounced, firstStart } = disk
    const verdict = recovery.decideIncarnation({ metadata, self: { id: self, incarnation }, firstUnannounced })
    disk.firstUnannounced = undefined
    if (verdict.kind === 'restart') {
      Object.assign(disk, { incarnation: verdict.incarnation, isOutdated: true })
      this.start(node)
      return true
    }

    if (firstStart) this.#carryOut(node, recovery.decideMarkers({ metadata, self, firstStart, ...memory }))
    if (disk.lacksFiles) this.#carryOut(node, recovery.decideLogLoss(metadata, self, 'files'))
    else if (recovery.needsPeerRecords(metadata, self) && this.#isShorterThanRecorded(node))
      this.#carryOut(node, recovery.decideLogLoss(metadata, self, 'end'))

    const evidence = { metadata, self, isOfOtherRun: disk.isOutdated === true, hasHoles: memory.hasHoles === true }
    const { kind, lostEpoch } = recovery.decideQueueLog(evidence, this.record.uid, disk.log.epoch)
    if (kind === 'partial') node.changeLog({ partial: { lostEpoch } })
    if (disk.isOutdated) this.#carryOut(node, recovery.decideLogLoss(metadata, self, 'end'))

    Object.assign(disk, { firstStart: undefined, lacksFiles: false, isOutdated: false, hasLostHistory: false })
    node.phase = RECOVERED
    return this.#did(`${self} has recovered its disk`)
  }

  /** Step 6. The comparison needs no Raft leader, but its command does. */
  compare(node): boolean {
    const { memory } = node
    if (node.phase !== RECOVERED) return false
    if (memory.command !== undefined) {
      if (!this.#hasRaftLeader(node)) return false
      const before = this.record
      this.#propose(memory.command)
      this.#noteMissedMessages(node)
      memory.command = undefined
      if (this.record === before) this.detectFailure() // YIELD-2. The node retries until a failure has been detected.
      return this.#did(`${node.id} has proposed to yield`)
    }

    const verdict = this.#decide(node, recovery.decideQueue)
    if (verdict === undefined) return false
    memory.command = verdict.command
    memory.comparedWith = this.#incarnationsFor(node)
    if (verdict.kind !== 'yield') node.phase = COMPARED
    return this.#did(`${node.id} compares: ${verdict.kind} ${verdict.command?.to ?? ''}`)
  }

  announce(node): boolean {
    if (node.phase !== COMPARED || !this.#hasRaftLeader(node)) return false
    const { hasAsked, comparedWith } = node.memory
    if (hasAsked && recovery.mustCompareAgain(comparedWith, this.#incarnationsFor(node))) {
      node.phase = RECOVERED
      return this.#did(`${node.id} must compare again`)
    }
    this.#propose({ ...currentNodeUp(node.id, node.disk.incarnation), reachableNodes: this.#incarnationsFor(node) })
    if (!node.voters.includes(node.id)) this.#append({ voters: [...node.voters, node.id] })
    node.phase = RUNNING
    this.#noteMissedMessages(node)
    return this.#did(`${node.id} is running`)
  }

  /** Steps 7 and 8, a restore, and the replication. */
  serve(node): boolean {
    if (node.phase !== RUNNING || !this.#hasRaftLeader(node)) return false
    const { leader, state, epoch, isRestoring } = this.record
    if (leader === node.id && isRestoring) return this.#restore(node)
    if (state === 'down') return this.#takeOver(node)
    if (leader === node.id) return node.memory.leads !== epoch && this.#lead(node)
    return this.leader !== undefined && this.#follow(node, this.leader)
  }

  #rejoinIfDiverged(node): boolean {
    const diverged = this.nodes.filter((other) => other.isMember && this.#haveDiverged(node, other))
    if (diverged.length === 0) return false
    const histories = diverged.map((other) => this.#historyOf(other))
    const { kind, divergedAt } = recovery.decideDivergence(this.#historyOf(node), histories, NAMES.length)
    if (kind === 'keep') return false

    const { messages } = node.disk.log
    this.republished.push(...messages.map(({ id }) => id))
    node.changeLog({ messages: messages.filter(({ epoch }) => epoch < divergedAt) })
    this.crash(node)
    Object.assign(node.disk, { raft: diverged[0].disk.raft.slice(0, 1), isOutdated: true, hasLostHistory: true })
    this.start(node)
    return this.#did(`${node.id} has diverged, and rejoins`)
  }

  #campaign(node): boolean {
    const own = this.#historyOf(node)
    const reachable = this.#peersOf(node)
    const peers = this.nodes.flatMap((other) => {
      const isReachable = reachable.includes(other)
      return other === node ? [] : { id: other.id, isReachable, log: isReachable ? this.#historyOf(other) : undefined }
    })
    const { voters } = node
    const evidence = { self: node.id, isDisc: true, own: { ...own, lastTerm: own.term }, voters, isWhole: true, peers }

    const isStarting = node.phase === STARTED
    const candidacy = isStarting ? recovery.decideCandidacy(evidence, 'never', false) : 'asVoter'
    const campaigns = candidacy === 'always' || (candidacy === 'asVoter' && voters.includes(node.id))
    const getsVote = (voter) => {
      const { term, lastIndex } = this.#historyOf(voter)
      return term < own.term || (term === own.term && lastIndex <= own.lastIndex) // Raft §5.4.1
    }
    if (campaigns && this.#hasMajority(node, getsVote)) return this.#elect(node, voters)

    const { voter } = isStarting ? recovery.decideAbsentVoter(evidence) : {}
    if (voter === undefined) return false
    const { phase, disk } = this.node(voter)
    const answer = { kind: phase !== DOWN && disk.isEmpty ? 'blank' : 'unreachable' }
    const { kind } = recovery.decideAbsentVoter(evidence, { voter, answer })
    return kind === 'continueAlone' && this.#elect(node, [node.id])
  }

  #elect(node, voters): boolean {
    if (node.disk.raft !== this.#raft) {
      this.metadata = new Metadata()
      for (const [at, { proposal }] of node.disk.raft.entries()) if (proposal) this.metadata.apply(at + 1, proposal)
      this.#raft = node.disk.raft
    }
    const terms = [node, ...this.#peersOf(node)].map((each) => this.#historyOf(each).term)
    this.#ids += 1
    this.raftLeader = node
    this.#append({ voters, start: { term: Math.max(...terms) + 1, index: this.#raft.length + 1, id: this.#ids } })
    if (!voters.includes(node.id)) this.raftLeader = undefined // A learner passes its log on, and steps down.
    return this.#did(`${node.id} is elected`)
  }

  #carryOut(node, actions): void {
    const { id, disk, memory } = node
    for (const { kind, as, lacksFiles } of actions) {
      if (kind === 'assumeHoles') memory.hasHoles = true
      if (kind === 'reportLoss')
        this.#propose({ kind: 'reportLogLoss', node: id, incarnation: disk.incarnation, lacksFiles })
      const isAffected = kind === 'unverifyStreams' && recovery.completeStreams(this.metadata, id).length > 0
      if (isAffected && disk.log.unverified !== 'lost') node.changeLog({ unverified: as })
      this.trace.push(`${id}: ${kind}`)
    }
  }

  #isShorterThanRecorded(node): boolean {
    const announced = this.metadata.member(node.id).incarnation
    return this.#peersOf(node).some(({ disk }) => {
      const { incarnation, block } = disk.peerBlocks[node.id] ?? {}
      return incarnation >= announced && block > node.disk.syncedBlock
    })
  }

  /** Returns undefined while a replica that the verdict asks is still recovering. */
  #decide(node, decide) {
    const view = this.#viewOf(node)
    const [queue] = recovery.comparedQueues(view)
    const verdict = queue === undefined ? { kind: 'follow' } : decide(view, queue)
    node.memory.hasAsked = verdict.kind === 'compare' // A start that needs no comparison does not repeat it.
    if (verdict.kind !== 'compare') return verdict
    if (verdict.replicas.some((id) => this.node(id).phase < RECOVERED)) return undefined

    const answers = verdict.replicas.map((id) => ({ node: id, position: this.#positionOf(this.node(id)) }))
    return decide(view, queue, { own: this.#positionOf(node), answers, peers: this.#incarnationsFor(node) })
  }

  #viewOf(node) {
    const peers = this.#peersOf(node)
    const running = peers.filter(({ id, phase }) => phase === RUNNING && this.metadata.member(id).running)
    const [reachableIds, runningIds] = [peers, running].map((nodes) => new Set(nodes.map(({ id }) => id)))
    return { metadata: this.metadata, self: node.id, isStandby: false, reachable: reachableIds, running: runningIds }
  }

  #takeOver(node): boolean {
    const { command } = this.#decide(node, recovery.decideYieldedQueue) ?? {}
    if (command !== undefined) this.#propose(command)
    return command !== undefined && this.#did(`${node.id} takes over`)
  }

  #restore(node): boolean {
    const { uid, epoch } = this.record
    const sources = partedSourcesOf(this.record).map((id) => this.node(id))
    if (!sources.every((source) => source.phase >= RECOVERED)) return false
    const messages = new Set([node, ...sources].flatMap(({ disk }) => disk.log.messages))
    const sorted = [...messages].sort((a, b) => a.index - b.index)
    node.changeLog({ messages: sorted, epoch, lastIndex: Math.max(node.disk.log.lastIndex, sorted.at(-1)?.index ?? 0) })
    this.#propose({ kind: 'finishRestore', uid, epoch })
    return this.#did(`${node.id} has restored the queue`)
  }

  #lead(node): boolean {
    const { record } = this
    const { kind, command } = isStream(record) ? recovery.decideStream(this.#streamEvidence(node)) : { kind: 'lead' }
    if (kind === 'wait') return false
    this.#noteMissedMessages(node)
    if (kind !== 'lead') {
      this.#propose(command)
      return this.record !== record && this.#did(`${node.id}: ${kind} ${command.to}`)
    }

    Object.assign(node.memory, { leads: record.epoch, isCompared: true })
    this.#becomeWhole(node)
    return this.#did(`${node.id} leads`)
  }

  /** Call it when a verdict on the node's replica takes effect. */
  #noteMissedMessages(node): void {
    for (const message of node.disk.isOlder ? this.confirmed : []) {
      const [holder, ...others] = this.nodes.filter((other) => other.has(message))
      if (holder?.phase === DOWN && others.length === 0) this.missedWhileStopped.push(message)
    }
  }

  #streamEvidence(node) {
    const summaryOf = ({ messages, unverified }) => ({
      epochs: messages.map(({ epoch }, firstIndex) => ({ epoch, firstIndex })),
      endIndex: messages.length,
      isUnverified: unverified !== undefined,
      isOnlyCut: unverified === 'cut',
    })
    const answerOf = ({ id, disk }) => [
      id,
      { ...summaryOf(disk.log), commonIndex: commonPrefix(disk, node.disk).length },
    ]
    const answering = this.#peersOf(node).filter(({ phase }) => phase >= RECOVERED)
    return {
      ...this.#viewOf(node),
      record: this.record,
      own: summaryOf(node.disk.log),
      isCompared: node.memory.isCompared === true,
      answers: new Map(answering.map(answerOf)),
      refusals: new Map(),
      waitedMs: 0,
    }
  }

  /** First the replica drops the messages that its leader lacks. Then it gets the missing ones, and joins the sync set. */
  #follow(node, leader): boolean {
    const { metadata, record } = this
    const { uid, epoch, mirrorsChangedAt } = record
    const { id, disk, memory } = node
    const { messages, lastIndex } = leader.disk.log

    if (memory.follows !== epoch) {
      memory.follows = epoch
      const kept = isStream(record)
        ? commonPrefix(disk, leader.disk)
        : disk.log.messages.filter((message) => messages.includes(message))
      if (kept.length < messages.length && disk.log.partial === undefined)
        node.changeLog({ partial: { lostEpoch: 0, lastWhole: this.#positionOf(node) } })
      if (kept.length < disk.log.messages.length) node.changeLog({ messages: kept, epoch })

      const ends = { endIndex: kept.length, confirmableIndex: messages.length }
      const isCut = recovery.mustUnverifyFollower({
        metadata,
        record,
        self: id,
        isCompared: memory.isCompared,
        ...ends,
      })
      if (isCut && disk.log.unverified === undefined) node.changeLog({ unverified: 'cut' })
      return this.#did(`${id} begins to copy`)
    }

    if (memory.copied === epoch && record.syncSet.includes(id)) return false
    Object.assign(memory, { copied: epoch, isCompared: true })
    if (disk.log.messages.length < messages.length)
      node.changeLog({ messages, epoch, lastIndex: Math.max(lastIndex, disk.log.lastIndex) })
    this.#becomeWhole(node)
    this.#propose({ kind: 'growSyncSet', uid, epoch, node: id, mirrorsChangedAt })
    return this.#did(`${id} is in sync`)
  }

  /** The log is whole once its leader has passed the entry that may be from another history. */
  #becomeWhole(node): void {
    const { partial } = node.disk.log
    node.changeLog({ unverified: undefined, partial: partial?.lostEpoch >= this.record.epoch ? partial : undefined })
  }

  #positionOf(node) {
    const { messages, epoch, lastIndex, partial } = node.disk.log
    const end = { epoch, lastIndex, newestIndex: messages.at(-1)?.index ?? 0, count: messages.length }
    const asLeader = node === this.leader ? { newestIndex: lastIndex, count: Number.MAX_SAFE_INTEGER } : {}
    return { ...end, ...asLeader, isWhole: partial === undefined, lastWhole: partial?.lastWhole }
  }

  #historyOf(node) {
    const { raft } = node.disk
    const starts = raft.flatMap(({ start }) => start ?? [])
    const indexes = { commitIndex: raft.length, lastIndex: raft.length }
    return { starts, ...indexes, term: starts.at(-1).term, isLeader: node === this.raftLeader, isWhole: true }
  }

  #haveDiverged(one, other): boolean {
    if (one.disk.raft === other.disk.raft) return false // The common case.
    return recovery.haveDiverged(this.#historyOf(one), this.#historyOf(other), true)
  }

  /** The other members that the node can reach (DIVERGENCE-3). */
  #peersOf(node) {
    return this.nodes.filter((other) => other !== node && other.isMember && !this.#haveDiverged(node, other))
  }

  #incarnationsFor(node) {
    return this.#peersOf(node).map(({ id, disk }) => ({ node: id, incarnation: disk.incarnation }))
  }

  #hasMajority(node, agrees): boolean {
    const { voters } = node
    return (
      [node, ...this.#peersOf(node)].filter((each) => voters.includes(each.id) && agrees(each)).length * 2 >
      voters.length
    )
  }

  #hasRaftLeader(node): boolean {
    return this.raftLeader !== undefined && node.isMember && node.disk.raft === this.#raft
  }

  #propose(command): void {
    const index = this.#raft.length + 1
    this.#append({ proposal: { proposer: 'test', sequence: index, floor: index - 1, command } })
  }

  #append(entry): void {
    const receivers = [this.raftLeader, ...this.#peersOf(this.raftLeader)]
    this.#raft = [...this.#raft, entry]
    for (const { disk } of receivers) disk.raft = this.#raft
    if (entry.proposal !== undefined) this.metadata.apply(this.#raft.length, entry.proposal)
  }

  #did(step: string): true {
    this.trace.push(step)
    return true
  }

  /** True if no replica that could lead has a disk. */
  get hasOnlyEmptyCompleteReplicas(): boolean {
    return completeReplicas(this.record).every((id) => this.node(id).disk.isEmpty)
  }
}

/** The faults of a stopped node's disk. `snapshot` is an earlier copy of it. */
export const DISK_FAULTS = {
  older: (_disk, snapshot) => ({ ...snapshot, isOlder: true }),
  empty: (disk) => ({ ...disk, log: EMPTY_LOG, isEmpty: true }),
  'without log files': (disk) => ({ ...disk, log: { ...EMPTY_LOG, unverified: 'lost' }, lacksFiles: true }),
}

function commonPrefix({ log: one }, { log: other }) {
  const end = one.messages.findIndex((message, at) => message !== other.messages[at])
  return end < 0 ? one.messages : one.messages.slice(0, end)
}
