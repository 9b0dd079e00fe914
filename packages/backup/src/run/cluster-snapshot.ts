/** The snapshots of all nodes for one backup. `NodeSnapshot` in the broker has the invariants. */

import type { NodeId, QueueUid, Timer } from '@warren/kernel'
import { COMMIT_QUEUE, isStream, type QueueRecord } from '@warren/model'
import { listed, queueLabel, UnavailableError } from '../backup-error.ts'
import { SNAPSHOT_LEASE_MS } from '../node/backup-service.ts'
import type { SealedQueue } from '../queues/queue-snapshot.ts'
import type { ReceivedByTargets } from '../queues/released-messages.ts'
import { type SealedStream, type StreamState, withProgressOf } from '../queues/stream-backup.ts'
import { type ClusterAccess, inGroups, Setback } from './cluster-access.ts'

/** Sealing this many queues takes a few milliseconds. */
const SEALED_AT_ONCE = 512
export const SKIP_ADVICE = 'Use --skip-unavailable to back up the other queues.'
const NO_STREAM_LEADER = 'it has no leader, or too few replicas are in sync'
/** Queue leaders may have moved during the long wait, so another snapshot must be taken at once, without that stream. */
export const STREAM_TIMED_OUT = new Setback('a stream did not respond in time')

export class ClusterSnapshot {
  readonly id: string
  /** The queues and streams that have any content. A queue's `record` names the node that has its snapshot. */
  readonly queues = new Map<QueueUid, { readonly record: QueueRecord; readonly sealed: SealedQueue }>()
  readonly streams = new Map<QueueUid, { readonly record: QueueRecord; readonly sealed: SealedStream }>()
  /** The transactional messages that each target has received, including the targets without content. */
  readonly received: Record<number, ReceivedByTargets[number]> = {}
  /** The selected queues that have no snapshot, each with the reason. */
  readonly unavailable = new Map<QueueRecord, string>()
  /** The commit queues that may still have staged messages of earlier commits (SNAPSHOT-4). */
  readonly unreleased: QueueRecord[] = []
  readonly #cluster: ClusterAccess
  readonly #nodes: readonly NodeId[]
  /** The state of each stream at its first seal (SNAPSHOT-5). */
  readonly #firstStates = new Map<QueueUid, StreamState>()
  readonly #timedOutStreams: Set<QueueUid>
  #renewal: Timer | undefined = undefined

  /** All snapshots of one backup share `timedOutStreams`, so that the backup waits for a stream only once. */
  constructor(cluster: ClusterAccess, id: string, timedOutStreams: Set<QueueUid>) {
    this.#cluster = cluster
    this.#timedOutStreams = timedOutStreams
    this.id = id
    this.#nodes = [...cluster.metadata.members()].filter(({ running }) => running).map((member) => member.id)
  }

  /** After a setback this snapshot must be closed. An unavailable queue is a setback unless `maySkip` accepts it. */
  async take(
    isSelected: (queue: QueueRecord) => boolean,
    maySkip: ((queue: QueueRecord) => boolean) | undefined,
  ): Promise<undefined | Setback> {
    const cluster = this.#cluster
    // A node that does not answer matters only if it leads a queue, and then it refuses the seal.
    const answers = await Promise.all(this.#nodes.map((node) => cluster.service.ask(node, 'open', { backup: this.id })))
    const setback = await cluster.barrier() // SNAPSHOT-1: these are the leaders while all nodes are open.
    if (setback !== undefined) return setback
    const reachable: QueueRecord[] = []
    for (const queue of [...cluster.metadata.queues()].filter(isSelected)) {
      const answer = answers[this.#nodes.indexOf(queue.leader)]
      if (this.#timedOutStreams.has(queue.uid)) this.unavailable.set(queue, NO_STREAM_LEADER)
      else if (answer?.kind === 'answered') reachable.push(queue)
      else this.#miss(queue, queue.leader, answer?.text ?? 'the node is down')
    }
    const unopened = this.#refusal(maySkip)
    if (unopened !== undefined) return unopened
    this.#renewLater('seal')
    const streams = reachable.filter(isStream)
    // Sealing the streams again includes the results of every acknowledged stream message.
    await this.#sealStreams(streams, maySkip !== undefined)
    if (streams.some(({ uid }) => this.#timedOutStreams.has(uid))) return STREAM_TIMED_OUT
    await inGroups([...new Set(reachable.map(({ vhost }) => vhost))], async (vhost) => {
      const commits = cluster.metadata.queue(vhost, COMMIT_QUEUE)
      if (commits === undefined) return
      const { uid, leader } = commits
      const isOpen = answers[this.#nodes.indexOf(leader)]?.kind === 'answered'
      const answer = isOpen ? await cluster.service.ask(leader, 'awaitReleases', { uid }) : undefined
      if (answer?.kind !== 'answered') this.unreleased.push(commits)
    })
    const queues = Map.groupBy(
      reachable.filter((queue) => !isStream(queue)),
      ({ leader }) => leader,
    )
    await Promise.all(Array.from(queues, ([node, led]) => this.#seal(node, led)))
    const unsealed = this.#refusal(maySkip)
    if (unsealed !== undefined) return unsealed
    this.#renew('keep')
    await this.#sealStreams(streams, maySkip !== undefined)
    return undefined
  }

  /** Sealing a stream again moves its end, but not the progress of its consumers. Undefined if it was deleted. */
  async sealStream(record: QueueRecord): Promise<SealedStream | undefined> {
    const latest = (await this.#cluster.askLeader(record, 'sealStream', { uid: record.uid }))?.value
    if (latest === undefined) return undefined
    const first = this.#firstStates.get(record.uid)
    if (first === undefined) this.#firstStates.set(record.uid, latest.state)
    if (latest.endIndex === 0) return undefined
    const sealed = first === undefined ? latest : { ...latest, state: withProgressOf(first, latest.state) }
    this.streams.set(record.uid, { record, sealed })
    if (Object.keys(sealed.received).length > 0) this.received[record.uid] = sealed.received
    return sealed
  }

  /** A node that misses this releases its snapshot when the lease ends. */
  close(): void {
    this.#renewal?.cancel()
    for (const node of this.#nodes) void this.#cluster.service.ask(node, 'close', { backup: this.id })
  }

  async #sealStreams(streams: readonly QueueRecord[], maySkip: boolean): Promise<void> {
    await inGroups(streams, async (stream) => {
      this.streams.delete(stream.uid) // The stream may have been deleted, or have become unavailable, since its first seal.
      delete this.received[stream.uid]
      try {
        await this.sealStream(stream)
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error
        this.unavailable.set(stream, NO_STREAM_LEADER)
        this.#timedOutStreams.add(stream.uid)
      }
    })
    // Each stream was retried until its deadline, so another attempt would only double the wait.
    const late = maySkip ? undefined : this.#refusal(undefined)
    if (late !== undefined) throw new UnavailableError(late.text)
  }

  async #seal(node: NodeId, led: readonly QueueRecord[]): Promise<void> {
    for (let at = 0; at < led.length; at += SEALED_AT_ONCE) {
      const records = led.slice(at, at + SEALED_AT_ONCE)
      const queues = records.map(({ uid, epoch }) => [uid, epoch] as const)
      const answer = await this.#cluster.service.ask(node, 'seal', { backup: this.id, queues })
      if (answer.kind !== 'answered') {
        for (const record of led.slice(at)) this.#miss(record, node, answer.text)
        return
      }
      for (const [ordinal, record] of records.entries()) {
        const sealed = answer.value[ordinal] ?? undefined
        if (sealed === undefined) {
          if (!(await this.#isDeleted(record))) this.unavailable.set(record, 'it has no leader, or waits for a commit')
          continue
        }
        if (!sealed.isEmpty) this.queues.set(record.uid, { record, sealed })
        if (Object.keys(sealed.received).length > 0) this.received[record.uid] = sealed.received
      }
    }
  }

  #miss(queue: QueueRecord, node: NodeId, reason: string): void {
    this.unavailable.set(queue, `node ${this.#cluster.nodeName(node)}: ${reason}`)
  }

  #refusal(maySkip: ((queue: QueueRecord) => boolean) | undefined): Setback | undefined {
    if ([...this.unavailable.keys()].every((queue) => maySkip?.(queue))) return undefined
    const lines = Array.from(this.unavailable, ([queue, reason]) => `${queueLabel(queue)}: ${reason}`)
    return new Setback(`${listed('these queues are unavailable:', lines)}\n${SKIP_ADVICE}`)
  }

  /** Temporary queues come and go all the time. One that dead-letters may have moved messages just before, though. */
  async #isDeleted({ uid, settings }: QueueRecord): Promise<boolean> {
    if (settings.deadLetterExchange !== undefined) return false
    await this.#cluster.barrier()
    return this.#cluster.metadata.queueByUid(uid) === undefined
  }

  /** `keep` also ends the sealing. Until then, a `seal` without queues renews the lease. */
  #renew(kind: 'seal' | 'keep'): void {
    const { service } = this.#cluster
    const backup = this.id
    for (const node of this.#nodes)
      void (kind === 'keep' ? service.ask(node, kind, { backup }) : service.ask(node, kind, { backup, queues: [] }))
    this.#renewLater(kind)
  }

  #renewLater(kind: 'seal' | 'keep'): void {
    this.#renewal?.cancel()
    this.#renewal = this.#cluster.service.dependencies.timers.after(SNAPSHOT_LEASE_MS / 6, () => this.#renew(kind))
  }
}
