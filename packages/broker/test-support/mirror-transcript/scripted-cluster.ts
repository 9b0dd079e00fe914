/** A `QueueCluster` with one replicated queue, `q`, which writes a line for each record, commit and confirm. */
import type { PlainTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import {
  EPOCH_INDEXES,
  type LogIndex,
  type NodeId,
  type PolicyName,
  present,
  type QueueName,
  type QueueUid,
} from '@warren/kernel'
import type { Command, QueueRecord } from '@warren/model'
import { get, QueueCluster, type QueueNode, TestTracker, VHOST } from '../queue-cluster.ts'
import { describeIndex, describeMessage, describeRecords } from './describe-records.ts'

const QUEUE = 'q' as QueueName
/** Timers fire in steps of this length, and the cluster becomes idle after each step. */
const TIME_STEP_MS = 100
/** More than any script publishes under one leader. */
const INDEXES_PER_EPOCH_MAX = 100

export class ScriptedCluster {
  readonly lines: string[] = []
  readonly cluster: QueueCluster
  readonly #crashed = new Set<QueueNode>()
  /** For a node whose disk is held: the files as they were synced. */
  readonly #syncedFiles = new Map<NodeId, Map<string, Buffer>>()
  /** Directions such as `a>b`. They stay held when the lane reconnects. */
  readonly #held = new Set<string>()

  private constructor(cluster: QueueCluster) {
    this.cluster = cluster
    cluster.shared.onCommitted((command, _events, outcome) => {
      if (command.kind === 'settleDefinitions') return // The Raft leader's own upkeep.
      if (command.kind === 'nodeDown' && command.incarnation === 0) return // The first entry of a Raft term.
      const subject = 'node' in command ? `${command.kind} ${command.node}` : command.kind
      const queue = cluster.shared.committed.queue(VHOST, QUEUE)
      if (!outcome.ok) this.lines.push(`commit ${subject}: refused (${outcome.error.kind})`)
      else if (queue !== undefined) this.lines.push(`commit ${subject}: ${describeQueue(queue)}`)
    })
    for (const node of cluster.nodes) this.#watch(node)
  }

  static async open(names: readonly NodeId[]): Promise<ScriptedCluster> {
    return new ScriptedCluster(await QueueCluster.open(...names))
  }

  get record(): QueueRecord {
    return present(this.cluster.shared.committed.queue(VHOST, QUEUE), 'the script has declared its queue')
  }

  async wait(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= TIME_STEP_MS) {
      this.cluster.time.advance(Math.min(leftMs, TIME_STEP_MS))
      await this.cluster.quiet()
    }
  }

  commit(command: Command): void {
    this.cluster.shared.commit(command)
  }

  declare(leader: NodeId, declared: PlainTable): Promise<QueueUid> {
    return this.cluster.declare(QUEUE, leader, { arguments: declared })
  }

  setPolicy(definition: object): void {
    const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '^q$', applyTo: 'queues', priority: 0 } as const
    this.commit({ kind: 'setPolicy', ...policy, definition: JSON.stringify(definition) })
  }

  publish(id: NodeId, text: string, isPersistent: boolean): void {
    const node = this.cluster.node(id)
    const tracker = new ReportingTracker(
      (answer) => this.#crashed.has(node) || this.lines.push(`${id} ${answer} ${text}`),
    )
    this.cluster.publish(id, [this.cluster.handle(id, this.record.uid)], text, { tracker, persistent: isPersistent })
  }

  /** A `basic.get` without acknowledgement. */
  async get(id: NodeId): Promise<void> {
    const got = get(this.cluster.handle(id, this.record.uid), true)
    await this.cluster.quiet()
    const text = got.text?.replace('*', ', redelivered') ?? 'no answer yet'
    this.lines.push(`${id} gets ${text === '' ? 'nothing' : text}`)
  }

  hold(from: NodeId, to: NodeId): void {
    this.#held.add(`${from}>${to}`)
    this.cluster.network.port(from).hold(to)
  }

  release(from: NodeId, to: NodeId): void {
    this.#held.delete(`${from}>${to}`)
    this.cluster.network.port(from).release(to)
  }

  /** Lets the oldest batch with a visible record through a held direction. */
  step(from: NodeId, to: NodeId): void {
    const port = this.cluster.network.port(from)
    const before = this.lines.length
    port.release(to)
    while (this.lines.length === before && port.bytesTo(to) > 0) port.deliverOne()
    port.hold(to)
  }

  /** The greetings get through even if a direction is held. */
  connect(a: NodeId, b: NodeId): void {
    const { network } = this.cluster
    network.connect(a, b)
    const isOpen = (from: NodeId, to: NodeId) => this.cluster.node(from).directory.links.openLane(to) !== undefined
    while (!isOpen(a, b) || !isOpen(b, a)) network.step()
    if (this.#held.has(`${a}>${b}`)) this.hold(a, b)
    if (this.#held.has(`${b}>${a}`)) this.hold(b, a)
  }

  holdDisk(id: NodeId): void {
    const { disk } = this.cluster.node(id)
    this.#syncedFiles.set(id, copyFiles(disk))
    disk.hold()
  }

  releaseDisk(id: NodeId): void {
    this.#syncedFiles.delete(id)
    this.cluster.node(id).disk.proceed()
  }

  /** A power loss: what a held disk has not synced is gone. */
  crash(id: NodeId): void {
    const node = this.cluster.node(id)
    this.#syncedFiles.set(id, this.#syncedFiles.get(id) ?? copyFiles(node.disk))
    this.#crashed.add(node)
    this.cluster.halt(id)
  }

  /** The node runs and connects, but the cluster does not know its new incarnation before `shared.announce`. */
  async start(id: NodeId): Promise<void> {
    const disk = new MemoryDisk()
    for (const [name, bytes] of present(this.#syncedFiles.get(id), 'the node has crashed')) disk.files.set(name, bytes)
    this.#syncedFiles.delete(id)
    this.#watch(await this.cluster.reboot(id, disk, { isAnnounced: false }))
    for (const { id: other } of this.cluster.nodes) if (other !== id && this.#isRunning(other)) this.connect(id, other)
  }

  status(): void {
    for (const { id } of this.cluster.nodes)
      this.lines.push(`${id}: ${this.#isRunning(id) ? this.#describeNode(id) : 'crashed'}`)
  }

  #isRunning(id: NodeId): boolean {
    return !this.#crashed.has(this.cluster.node(id))
  }

  #describeNode(id: NodeId): string {
    const { directory, messageLog } = this.cluster.node(id)
    const local = directory.localQueue(this.record.uid)
    const copy = local ?? directory.replica(this.record.uid)
    if (copy === undefined) return 'no replica'
    const messages: string[] = []
    for (const index of scriptIndexes(copy.epoch)) {
      const position = copy.positionOf(index)
      if (position === undefined) continue
      messageLog.locate(position)
      const { buffer, recordStart, contentEnd } = messageLog.located
      messages.push(`${describeIndex(index)} ${describeMessage(buffer, recordStart, contentEnd)}`)
    }
    return `${local === undefined ? 'mirror' : 'leader'} e${copy.epoch} [${messages.join(', ')}]`
  }

  #watch({ id, lanes, directory }: QueueNode): void {
    const { links } = directory
    lanes.listener = {
      onUp: (peer) => links.onUp(peer),
      onDown: (peer) => links.onDown(peer),
      onWritable: (peer) => links.onWritable(peer),
      onBatch: (peer, batch) => {
        for (const line of describeRecords(batch)) this.lines.push(`${peer} -> ${id} ${line}`)
        links.onBatch(peer, batch)
      },
    }
  }
}

class ReportingTracker extends TestTracker {
  readonly #report: (answer: 'confirms' | 'nacks') => void

  constructor(report: (answer: 'confirms' | 'nacks') => void) {
    super()
    this.#report = report
  }

  override expect(seqNo: number, parts: number): void {
    super.expect(seqNo, parts)
    this.#reportAnswer()
  }

  override partDone(seqNo: number): void {
    super.partDone(seqNo)
    this.#reportAnswer()
  }

  override partFailed(seqNo: number): void {
    super.partFailed(seqNo)
    this.#reportAnswer()
  }

  #reportAnswer(): void {
    if (this.state !== 'w') this.#report(this.state === 'a' ? 'confirms' : 'nacks')
  }
}

function describeQueue({ state, leader, epoch, mirrors, syncSet }: QueueRecord): string {
  if (state === 'down') return `queue is down until ${leader} returns`
  return `e${epoch} leader ${leader}, mirrors [${mirrors.join(' ')}], sync set [${syncSet.join(' ')}]`
}

function copyFiles(disk: MemoryDisk): Map<string, Buffer> {
  return new Map(Array.from(disk.files, ([name, bytes]) => [name, Buffer.from(bytes)]))
}

/** A replica cannot list its indexes, so the status probes all that a script can have used. */
function* scriptIndexes(lastEpoch: number): Iterable<LogIndex> {
  for (let epoch = 0; epoch <= lastEpoch; epoch += 1) {
    for (let number = 1; number <= INDEXES_PER_EPOCH_MAX; number += 1)
      yield (epoch * EPOCH_INDEXES + number) as LogIndex
  }
}
