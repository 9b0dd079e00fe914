/** A node's part in backups and restores: it answers the questions of `questions.ts`, and asks them of other nodes. */

import type { QueueDirectory } from '@warren/broker'
import type { MetadataAccess } from '@warren/cluster'
import { type Clock, type NodeId, type QueueUid, type Timer, type Timers, WorkSource } from '@warren/kernel'
import { type Actor, MQTT_RETAINED_QUEUE } from '@warren/model'
import type { RetainedLeader } from '@warren/mqtt-state'
import { StreamDirectory } from '@warren/streams'
import type { CommitServer, NodeTransactions } from '@warren/transactions'
import { decodeRecord, encodeRecord, NO_DATA } from '../format/records.ts'
import { readEntries } from '../queues/message-entry.ts'
import { NodeSnapshot } from '../queues/node-snapshot.ts'
import { QueueRestore } from '../queues/queue-restore.ts'
import { readStream, sealStream } from '../queues/stream-backup.ts'
import { readChunks, StreamRestore } from '../queues/stream-restore.ts'
import { LargeRequests } from './large-requests.ts'
import type { Answer, Question, QuestionKind } from './questions.ts'

/** A snapshot retains messages, so it is released when the node that runs its backup has not renewed it for this long. */
export const SNAPSHOT_LEASE_MS = 60_000
/** Each snapshot adds work to every acknowledgement. */
const SNAPSHOTS_MAX = 8
/** A commit takes a few syncs. If a part waits longer than this, the backup takes another snapshot. */
const PARTS_WAIT_MS = 2_000
const PARTS_POLL_MS = 2

const DONE = { kind: 'answered', value: true } as const
const NO_LEADER = {
  kind: 'unavailable',
  text: 'it has no leader, too few replicas are in sync, or a disk is full',
} as const
const NO_SNAPSHOT = {
  kind: 'refused',
  text: 'its node has restarted or was unreachable, and has lost the snapshot',
} as const
const UNRELEASED = { kind: 'unavailable', text: 'a queue or stream has yet to accept its messages' } as const
/** The standby site may already have its final copy, and would lack messages that are restored now. */
const SWITCHING_OVER = { kind: 'unavailable', text: 'the cluster is switching over to its other site' } as const
const RESTORING: readonly QuestionKind[] = ['claim', 'write', 'writeStream', 'finishStream']
const MALFORMED = { kind: 'refused', text: 'the backup has a malformed message' } as const

interface BackupDependencies {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly metadata: MetadataAccess
  /** The operator whose restore is running, for the history of changes. */
  readonly currentActor?: () => Actor | undefined
  readonly broker: {
    readonly directory: QueueDirectory
    readonly commits: Pick<CommitServer, 'pendingParts'>
    readonly transactions: NodeTransactions
    isBlocked(vhost: string): boolean
    readonly isStopped: boolean
  }
  /** MQTT's retained messages, which a restore adds to. */
  readonly retained: Pick<RetainedLeader, 'indexOf'>
  readonly clock: Clock
  readonly timers: Timers
}

type Handlers = {
  readonly [Kind in QuestionKind]: (question: Question<Kind>, data: Buffer) => Answer<Kind> | Promise<Answer<Kind>>
}

export class BackupService {
  readonly dependencies: BackupDependencies
  readonly #requests: LargeRequests
  readonly #snapshots = new Map<string, { readonly snapshot: NodeSnapshot; lease: Timer }>()

  constructor(dependencies: BackupDependencies) {
    this.dependencies = dependencies
    this.#requests = new LargeRequests(dependencies, (question) => this.#answer(question))
  }

  async ask<Kind extends QuestionKind>(
    node: NodeId,
    kind: Kind,
    question: Question<Kind>,
    data: Buffer = NO_DATA,
  ): Promise<Answer<Kind>> {
    const { nodeId, broker } = this.dependencies
    if (node === nodeId && kind === 'read') {
      // A request would copy the page three times. Each page still gets a slice of its own.
      await broker.directory.turn.scheduler.nextSlice(this.#work)
      if (!broker.isStopped) return this.#handlers[kind](question, data)
    }
    const response = await this.#requests.ask(node, encodeRecord({ kind, ...question }, data))
    if (!response.ok) return { kind: 'unavailable', text: response.error }
    const answer = decodeRecord(response.value)
    return { ...(answer.head as Answer<Kind>), data: answer.data } as Answer<Kind> // As `#answer` has written it.
  }

  async #answer(bytes: Buffer): Promise<Buffer> {
    if (this.dependencies.broker.isStopped) throw new Error('the node is stopping')
    const { head, data } = decodeRecord(bytes)
    const question = head as { readonly kind: QuestionKind } // Only authenticated members of the cluster ask.
    const isPaused = this.dependencies.metadata.current.sites.switchover?.phase === 'paused'
    if (isPaused && RESTORING.includes(question.kind)) return encodeRecord(SWITCHING_OVER, undefined)

    const answer = await this.#handlers[question.kind](question as never, data)
    return encodeRecord({ ...answer, data: undefined }, 'data' in answer ? answer.data : undefined)
  }

  readonly #work = new WorkSource('broker', 'backup')
  readonly #handlers: Handlers = {
    open: ({ backup }) => this.#open(backup),
    awaitReleases: async ({ uid }) => {
      const { broker } = this.dependencies
      const waiting = await this.#awaitParts(broker.commits.pendingParts(new Set([uid])))
      const transactions = waiting.size > 0 || broker.isStopped ? undefined : broker.transactions.of(uid)
      if (transactions?.isLoaded !== true) return NO_LEADER
      const decisions = [...transactions.table.decisions.values()]
      return (await this.#awaitAll(decisions, ({ unreleased }) => unreleased > 0)).length === 0 ? DONE : UNRELEASED
    },
    seal: async ({ backup, queues }) => {
      const parts = this.dependencies.broker.commits.pendingParts(new Set(queues.map(([uid]) => uid)))
      const waiting = parts.length === 0 ? new Set() : await this.#awaitParts(parts)
      const snapshot = this.#renewed(backup)
      if (snapshot === undefined || this.dependencies.broker.isStopped) return NO_SNAPSHOT
      const value = queues.map(([uid, epoch]) => {
        const record = this.dependencies.metadata.current.queueByUid(uid)
        return record === undefined || waiting.has(uid) ? null : (snapshot.seal(record, epoch) ?? null)
      })
      return { kind: 'answered', value }
    },
    keep: ({ backup }) => {
      this.#renewed(backup)?.endSealing()
      return DONE
    },
    close: ({ backup }) => {
      this.#close(backup)
      return DONE
    },
    read: async ({ backup, uid, after, received }) => {
      const page = await this.#renewed(backup)?.queue(uid)?.read(after, received, this.dependencies.metadata.current)
      if (page === undefined) return NO_SNAPSHOT
      if (!page.ok) return { kind: 'refused', text: page.error }
      const { bytes, ...value } = page.value
      return { kind: 'answered', value, data: bytes }
    },
    sealStream: async ({ uid }) => {
      const service = this.#streamLeader(uid)
      return service === undefined ? NO_LEADER : { kind: 'answered', value: await sealStream(service) }
    },
    readStream: async (question) => {
      const service = this.#streamLeader(question.uid)
      const page = service && (await readStream(service, question, this.dependencies.broker.directory.streams.crc32))
      if (page === undefined) return { kind: 'unavailable', text: 'it has no leader, or is damaged on disk' }
      const { bytes, ...value } = page
      return { kind: 'answered', value, data: bytes }
    },
    inspect: (question) => {
      const restore = this.#streamRestore(question) ?? this.#queueRestore(question)
      return restore === undefined ? NO_LEADER : { kind: 'answered', value: restore.target }
    },
    claim: async (question) => ((await this.#queueRestore(question)?.claim()) === true ? DONE : NO_LEADER),
    write: async (question, data) => {
      const entries = readEntries(data)
      if (entries === undefined) return MALFORMED
      const value = await this.#queueRestore(question)?.write(question.first, entries)
      return value === undefined ? NO_LEADER : { kind: 'answered', value }
    },
    writeStream: async (question, data) => {
      const restore = this.#streamRestore(question)
      if (restore === undefined) return NO_LEADER
      const chunks = readChunks(data, this.dependencies.broker.directory.streams.crc32)
      if (chunks === undefined) return MALFORMED
      const value = await restore.write(chunks, question.mayAppend)
      const text =
        'it has received other messages, so the offsets cannot be kept. Use --append to continue with new offsets.'
      return value === undefined ? { kind: 'refused', text } : { kind: 'answered', value }
    },
    finishStream: async (question) => {
      const value = await this.#streamRestore(question)?.finish(question.state)
      return value === undefined ? NO_LEADER : { kind: 'answered', value }
    },
  }

  /** `NodeSnapshot`, SNAPSHOT-3. Resolves to the queues whose parts are still pending at the deadline. */
  async #awaitParts(pending: ReturnType<CommitServer['pendingParts']>): Promise<ReadonlySet<QueueUid>> {
    const parts = await this.#awaitAll(pending, ({ isPending }) => isPending)
    return new Set(parts.map(({ queue }) => queue.uid))
  }

  /** Resolves to the items that are still pending at the deadline. */
  async #awaitAll<Item>(items: readonly Item[], isPending: (item: Item) => boolean): Promise<readonly Item[]> {
    const { clock, timers } = this.dependencies
    const deadlineMs = clock.nowMs() + PARTS_WAIT_MS
    let pending = items
    while (pending.length > 0 && clock.nowMs() < deadlineMs) {
      await new Promise<void>((resolve) => timers.after(PARTS_POLL_MS, resolve))
      pending = pending.filter(isPending)
    }
    return pending
  }

  #open(backup: string): Answer<'open'> {
    const { broker, clock } = this.dependencies
    if (this.#snapshots.has(backup)) return DONE
    if (this.#snapshots.size >= SNAPSHOTS_MAX) return { kind: 'unavailable', text: 'too many backups are running' }
    this.#snapshots.set(backup, { snapshot: new NodeSnapshot(broker.directory, clock), lease: this.#lease(backup) })
    return DONE
  }

  #renewed(backup: string): NodeSnapshot | undefined {
    const leased = this.#snapshots.get(backup)
    leased?.lease.cancel()
    if (leased !== undefined) leased.lease = this.#lease(backup)
    return leased?.snapshot
  }

  #lease(backup: string): Timer {
    return this.dependencies.timers.after(SNAPSHOT_LEASE_MS, () => this.#close(backup))
  }

  #close(backup: string): void {
    const leased = this.#snapshots.get(backup)
    this.#snapshots.delete(backup)
    leased?.lease.cancel()
    if (!this.dependencies.broker.isStopped) leased?.snapshot.close() // A stopped node has closed its message log.
  }

  #streamLeader(uid: QueueUid): ReturnType<StreamDirectory['leaderService']> {
    const { streams } = this.dependencies.broker.directory
    return streams instanceof StreamDirectory ? streams.leaderService(uid) : undefined
  }

  #streamRestore({ uid, restore }: Question<'claim'>): StreamRestore | undefined {
    const service = this.#streamLeader(uid)
    return service?.requestAppend() === true ? new StreamRestore(service, restore) : undefined
  }

  #queueRestore({ uid, restore }: Question<'claim'>): QueueRestore | undefined {
    const { broker, clock, metadata } = this.dependencies
    const { directory } = broker
    const sink = directory.restoreSink(uid)
    // A restart would discard the messages of a queue whose definition is not stored yet.
    if (sink === undefined || !metadata.isStored(uid)) return undefined
    const retained =
      sink.queue.record.name === MQTT_RETAINED_QUEUE ? this.dependencies.retained.indexOf(uid) : undefined
    const transactions = broker.transactions.of(uid)
    return new QueueRestore(sink, restore, { directory, clock, retained, transactions })
  }
}
