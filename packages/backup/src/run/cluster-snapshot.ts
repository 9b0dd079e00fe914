/** The snapshots of all nodes for one backup. `NodeSnapshot` in the broker has the invariants. */
import type { ReceivedByTargets, SealedQueue, SealedStream } from '@warren/broker'
import { grouped, type NodeId, type QueueUid, type Timer } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { queueLabel } from '../backup-error.ts'
import { SNAPSHOT_LEASE_MS } from '../node/backup-service.ts'
import { type ClusterAccess, inGroups, Setback } from './cluster-access.ts'

/** Sealing this many queues takes a few milliseconds. */
const SEALED_AT_ONCE = 512

export class ClusterSnapshot {
  readonly id: string
  /** The queues and streams that have any content. A queue's `record` names the node that has its snapshot. */
  readonly queues = new Map<QueueUid, { readonly record: QueueRecord; readonly sealed: SealedQueue }>()
  readonly streams = new Map<QueueUid, { readonly record: QueueRecord; readonly sealed: SealedStream }>()
  /** The transactional messages that each target has received, including the targets without content. */
  readonly received: Record<number, ReceivedByTargets[number]> = {}
  readonly #cluster: ClusterAccess
  readonly #nodes: readonly NodeId[]
  #renewal: Timer | undefined = undefined

  constructor(cluster: ClusterAccess, id: string) {
    this.#cluster = cluster
    this.id = id
    this.#nodes = [...cluster.metadata.members()].filter(({ running }) => running).map((member) => member.id)
  }

  /** After a setback this snapshot must be closed. */
  async take(isSelected: (queue: QueueRecord) => boolean): Promise<undefined | Setback> {
    const cluster = this.#cluster
    // A node that does not answer matters only if it leads a queue, and then it refuses the seal.
    const answers = await Promise.all(this.#nodes.map((node) => cluster.service.ask(node, 'open', { backup: this.id })))
    const setback = await cluster.barrier() // B1: the leaders are those of a moment at which all nodes are open.
    if (setback !== undefined) return setback
    const selected = [...cluster.metadata.queues()].filter(isSelected)
    const queues = selected.filter((queue) => !isStream(queue))
    for (const queue of queues) {
      const answer = answers[this.#nodes.indexOf(queue.leader)] ?? { kind: 'unavailable', text: 'the node is down' }
      const outcome = cluster.outcomeOf(queue, queue.leader, answer)
      if (outcome instanceof Setback) return outcome
    }
    const sealing = Array.from(
      grouped(queues, ({ leader }) => leader),
      ([node, led]) => this.#seal(node, led),
    )
    const setbacks = await Promise.all(sealing)
    const first = setbacks.find((each) => each !== undefined)
    if (first !== undefined) return first
    this.#renew()
    await inGroups(selected.filter(isStream), (stream) => this.sealStream(stream))
    return undefined
  }

  /** Sealing a stream again moves its end. Undefined if it was deleted. */
  async sealStream(record: QueueRecord): Promise<SealedStream | undefined> {
    const sealed = (await this.#cluster.askLeader(record, 'sealStream', { uid: record.uid }))?.value
    if (sealed === undefined || sealed.endIndex === 0) return undefined
    this.streams.set(record.uid, { record, sealed })
    if (Object.keys(sealed.received).length > 0) this.received[record.uid] = sealed.received
    return sealed
  }

  /** A node that misses this releases its snapshot when the lease ends. */
  close(): void {
    this.#renewal?.cancel()
    for (const node of this.#nodes) void this.#cluster.service.ask(node, 'close', { backup: this.id })
  }

  async #seal(node: NodeId, led: readonly QueueRecord[]): Promise<undefined | Setback> {
    const cluster = this.#cluster
    for (let at = 0; at < led.length; at += SEALED_AT_ONCE) {
      const records = led.slice(at, at + SEALED_AT_ONCE)
      const queues = records.map(({ uid, epoch }) => [uid, epoch] as const)
      const answer = await cluster.service.ask(node, 'seal', { backup: this.id, queues })
      if (answer.kind !== 'answered') return new Setback(`node ${cluster.nodeName(node)}: ${answer.text}`)
      for (const [place, record] of records.entries()) {
        const sealed = answer.value[place] ?? undefined
        if (sealed === undefined && (await this.#isDeleted(record))) continue
        if (sealed === undefined) return new Setback(`${queueLabel(record)} has no leader`)
        if (!sealed.isEmpty) this.queues.set(record.uid, { record, sealed })
        if (Object.keys(sealed.received).length > 0) this.received[record.uid] = sealed.received
      }
    }
    return undefined
  }

  /** Temporary queues come and go all the time. One that dead-letters may have moved messages just before, though. */
  async #isDeleted({ uid, settings }: QueueRecord): Promise<boolean> {
    if (settings.deadLetterExchange !== undefined) return false
    await this.#cluster.barrier()
    return this.#cluster.metadata.queueByUid(uid) === undefined
  }

  #renew(): void {
    const { service } = this.#cluster
    for (const node of this.#nodes) void service.ask(node, 'keep', { backup: this.id })
    this.#renewal = service.dependencies.timers.after(SNAPSHOT_LEASE_MS / 6, () => this.#renew())
  }
}
