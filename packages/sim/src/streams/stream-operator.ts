import type { Stream } from '@warren/broker'
import { plainToTable } from '@warren/codec'
import { assert, type NodeId, type QueueName, type RoutingKey } from '@warren/kernel'
import { type Command, completeReplicas, type QueueRecord } from '@warren/model'
import { PARENT_END_STATE } from '@warren/streams'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { KEY_HEADER, type StreamContext, SUPER_STREAM, VHOST } from './stream-context.ts'

const PARTITIONS_MAX = 4
const RETRY_MS = 200
/** The last few chunks of a log. */
const END_BYTES = 700
const DURABLE = { vhost: VHOST, durable: true, autoDelete: false }

/** Undefined while the node is not running or does not know the stream. */
type StreamOn = (node: NodeId, name: string) => Stream | undefined

/** Declares the super stream, then moves leaders and replicas, adds partitions, truncates, compacts and corrupts. */
export class StreamOperator {
  readonly counts = { grown: 0, corrupted: 0, lostDirectories: 0 }
  readonly #cluster: SimCluster
  readonly #context: StreamContext
  readonly #streamOn: StreamOn
  /** Only one node's disk corrupts or loses data, so that the other replicas have intact copies. */
  #rottingNode: NodeId | undefined = undefined
  #partitions = 0
  #isGrowing = false

  constructor(cluster: SimCluster, context: StreamContext, streamOn: StreamOn) {
    this.#cluster = cluster
    this.#context = context
    this.#streamOn = streamOn
  }

  declare(): void {
    const { world, ledger } = this.#context
    world.note('plan', ledger.plan)
    const exchange = { name: SUPER_STREAM, type: 'direct', arguments: plainToTable({ 'x-super-stream': true }) }
    this.#propose({ kind: 'declareExchange', ...DURABLE, ...exchange, internal: false })
    this.#growTo(ledger.plan.partitions)
  }

  begin(gapMsMax: number): void {
    const { world } = this.#context
    world.schedule(world.between(0, gapMsMax), () => {
      if (this.#context.isDraining) return
      this.#act()
      this.begin(gapMsMax)
    })
  }

  #act(): void {
    const { world, ledger } = this.#context
    const { plan } = ledger
    const record = world.pick([...this.#cluster.metadata.committed.queues()]) as QueueRecord // There is a partition.
    const { uid, name } = record
    const node = this.#cluster.pickNode()
    const choice = world.random.below(100)
    const stream = this.#streamOn(node, name)
    world.note('operate', choice, name, node)
    if (choice < 25) this.#propose({ kind: 'transferLeader', uid, to: node })
    else if (choice < 30) this.#growTo(this.#partitions * 2)
    else if (choice < 40) this.#propose({ kind: 'addReplica', uid, node })
    else if (choice < 46 && plan.hazard === 'corruption') this.#loseDirectory(record)
    else if (choice < 65 && plan.hazard === 'corruption') this.#corrupt(record)
    else if (choice < 65) this.#propose({ kind: choice < 55 ? 'removeReplica' : 'addReplica', uid, node })
    else if (choice < 75 && plan.isTruncated) this.#truncate(stream)
    else if (plan.isCompacted) stream?.compact(() => {})
  }

  #truncate(stream: Stream | undefined): void {
    if (stream === undefined) return
    const { world, ledger } = this.#context
    const history = ledger.history(stream.record.name)
    const offset = world.random.below(history.messages.length + 2)
    history.requestedHeadOffset = Math.max(history.requestedHeadOffset, offset)
    this.#cluster.choices.choose(VHOST, 'streamRetention')
    stream.truncate(offset, () => {})
  }

  #growTo(count: number): void {
    const { plan } = this.#context.ledger
    const before = this.#partitions
    if (count > PARTITIONS_MAX || this.#isGrowing) return
    this.#isGrowing = true
    const table = plainToTable({
      'x-queue-type': 'stream',
      'x-stream-max-segment-size-bytes': plan.segmentBytes,
      ...(plan.replicas === undefined ? {} : { 'x-initial-cluster-size': plan.replicas }),
      ...(plan.bytesMax === undefined ? {} : { 'x-max-length-bytes': plan.bytesMax }),
      ...(plan.ageMsMax === undefined ? {} : { 'x-max-age': `${plan.ageMsMax / 1000}s` }),
      ...(plan.isCompacted ? { 'x-stream-compaction-key': KEY_HEADER } : {}),
    })
    const growth = before === 0 ? {} : { 'x-stream-partitions-before': before, 'x-stream-partitions-after': count }
    const { metadata } = this.#cluster
    const add = (index: number): void => {
      const name = partitionName(index)
      const queue = { vhost: VHOST, name, durable: true, arguments: table, leader: this.#cluster.pickNode() }
      metadata.declareQueue(queue, (declared) => {
        assert(declared.ok || before > 0, 'the planned arguments are valid')
        this.#isGrowing = declared.ok
        if (!declared.ok) return // The chosen leader is down. A later attempt continues.
        const order = plainToTable({ 'x-stream-partition-order': index, ...growth })
        const binding = {
          vhost: VHOST,
          source: SUPER_STREAM,
          routingKey: String(index) as RoutingKey,
          arguments: order,
        }
        metadata.propose({ kind: 'bind', ...binding, destination: { kind: 'queue', name } }, () =>
          index + 1 < count ? add(index + 1) : this.#grown(before, count),
        )
      })
    }
    add(before)
  }

  #grown(before: number, count: number): void {
    this.#isGrowing = false
    this.#partitions = count
    if (before === 0) return
    this.counts.grown += 1
    for (let index = before; index < count; index += 1) {
      this.#recordParentEnd(
        partitionName(index),
        partitionName(index % before),
        this.#cluster.metadata.committed.appliedIndex,
      )
    }
  }

  /** The last step of adding a partition, once every node routes the new way and has flushed its earlier publishes. */
  #recordParentEnd(name: string, parent: string, boundAt: number): void {
    const nodes = [...this.#cluster.nodes.values()].filter(({ process }) => process.isAlive)
    const parents = nodes.flatMap(({ id, metadata }) =>
      (metadata?.appliedIndex ?? 0) < boundAt ? [] : (this.#streamOn(id, parent) ?? []),
    )
    const ends: number[] = []
    let isRecorded = false
    const record = (): void => {
      const entry = { kind: 'state', name: PARENT_END_STATE, value: String(Math.max(...ends)) } as const
      this.#streamOn(this.#cluster.pickNode(), name)?.track([entry], ({ ok }) => {
        isRecorded = ok
      })
    }
    for (const stream of parents.length === nodes.length ? parents : []) {
      stream.resolve({ kind: 'next' }, (end) => end.ok && ends.push(end.value) === nodes.length && record())
    }
    this.#context.world.schedule(RETRY_MS, () => isRecorded || this.#recordParentEnd(name, parent, boundAt))
  }

  /**
   * Flips a bit in a segment. Half of the time it is near the end of the last one, where a recovery cannot tell damage
   * from a torn write, and a crash often follows before the index is written.
   */
  #corrupt(record: QueueRecord): void {
    const { world } = this.#context
    const node = this.#faultyNode(record)
    if (node?.isHealthy !== true) return
    const directory = node.disk.find('streams')?.find(String(record.uid))
    const segments = (directory?.fileSizes() ?? []).filter(([file]) => file.endsWith('.segment'))
    const isAtEnd = world.chance(0.5)
    const [file, bytes = 0] = (isAtEnd ? segments.at(-1) : world.pick(segments)) ?? []
    if (directory === undefined || file === undefined) return
    const position = bytes - 1 - world.random.below(isAtEnd ? Math.min(bytes, END_BYTES) : bytes)
    world.note('corrupt', node.id, file, position)
    this.#cluster.streams.damaged.add(node.id)
    node.hasCorruptData = true
    directory.rot(file, position)
    this.counts.corrupted += 1
    if (isAtEnd && world.chance(0.7))
      this.#cluster.faults.crash(world.chance(0.3) ? [node] : [...this.#cluster.nodes.values()])
  }

  /** Removes the stream's directory while its node is down. The other nodes often crash too, so that it may lead. */
  #loseDirectory(record: QueueRecord): void {
    const { world } = this.#context
    const node = this.#faultyNode(record)
    if (node === undefined) return
    this.#cluster.faults.crash(world.chance(0.3) ? [node] : [...this.#cluster.nodes.values()])
    if (node.process.isAlive) return // This run has no crashes.
    world.note('lose directory', node.id, record.name)
    this.#cluster.streams.damaged.add(node.id)
    node.hasCorruptData = true
    node.disk.find('streams')?.lose(String(record.uid))
    this.counts.lostDirectories += 1
  }

  /** The node whose disk fails. Undefined if no other replica has all confirmed chunks. */
  #faultyNode(record: QueueRecord): SimNode | undefined {
    this.#rottingNode ??= record.leader
    return completeReplicas(record).length < 2 ? undefined : this.#cluster.nodes.get(this.#rottingNode)
  }

  #propose(command: Command): void {
    this.#cluster.metadata.propose(command)
  }
}

export function partitionName(index: number): QueueName {
  return `${SUPER_STREAM}-${index}` as QueueName
}
