/** The `StandbyReplicas` of node `C`, with one queue that `A` leads. The test plays the leader, the log and the metadata. */

import { fake, ManualTime } from '@warren/fakes'
import type { LogIndex, NodeId } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { IndexRuns } from '@warren/queue'
import type { Note } from '../src/queues/records/notes/note-kinds.ts'
import { readReceived } from '../src/queues/records/notes/standby-notes.ts'
import * as mirror from '../src/queues/records/wire/mirror-codec.ts'
import {
  KIND_STANDBY_MARKED,
  NO_ROUND,
  readMarkAnswer,
  type SentMark,
} from '../src/queues/records/wire/standby-codec.ts'
import { StandbyReplicas } from '../src/queues/standby/standby-replicas.ts'
import { Turn } from '../src/turn.ts'
import { A, C, recordWith } from './queue-fakes.ts'
import { longstr, placed, RecordedLane, ranges, record, u8, u32, u64 } from './wire-records.ts'

export const RECORD_BYTES = 100
export const COPIED = recordWith({ standby: C, epoch: 3 })

class MemoryReplica {
  lastIndex = 0
  aheadMs = 0
  indexes: number[] = []
  readonly texts = new Map<string, string>()
  readonly notes = {
    size: 0,
    get: (key: string) => this.texts.get(key),
    all: () => [...this.texts],
    set: (key: string, text: string): void => {
      if (text === '') this.texts.delete(key)
      else this.texts.set(key, text)
      this.notes.size = this.texts.size
    },
  }

  get size(): number {
    return this.indexes.length
  }
  readonly storedRuns = () => IndexRuns.of(this.indexes as LogIndex[])
  readonly undamagedRuns = this.storedRuns
  readonly positionOf = (index: number) => (this.indexes.includes(index) ? index : undefined)
  flush(): void {}

  storeForStandby(index: number, aheadMs: number): void {
    this.indexes = [...this.indexes, index].sort((a, b) => a - b)
    this.lastIndex = Math.max(this.lastIndex, index)
    this.aheadMs = aheadMs
  }

  settleRun(first: number, count: number): void {
    this.indexes = this.indexes.filter((index) => index < first || index >= first + count)
  }
}

export class StandbyMember {
  readonly time = new ManualTime({ soonIsTimer: true })
  readonly turn = new Turn(this.time)
  readonly lane = new RecordedLane()
  readonly replica = new MemoryReplica()
  readonly replicas: StandbyReplicas
  readonly resources = { hasMemoryAlarm: false, hasDiskAlarm: false, spareDiskBytes: Number.POSITIVE_INFINITY }
  readonly loggedNotes: Note[] = []
  queue: QueueRecord | undefined = COPIED
  /** The sender and the epoch of the records, and how far the sender's clock is behind. */
  from: NodeId = A
  epoch: number = COPIED.epoch
  behindMs = 0
  isStandby = true
  isDormant = false
  isMetadataStored = true
  readonly metadata = {
    appliedIndex: 10,
    sites: { lastChange: { isPlanned: true } },
    member: () => ({ isStandby: this.isStandby }),
    queueByUid: () => this.queue,
    mayBeDeclaredLater: () => false,
  }
  readonly messageLog = {
    appendedSequence: 0,
    durableSequence: 0,
    liveBytes: 0,
    recordBytesOf: () => RECORD_BYTES,
    appendNote: (_uid: number, _epoch: number, _index: number, key: string, text: string) =>
      this.loggedNotes.push([key, text]),
  }
  #round = 0

  constructor(dormantAfterMs = 1_000) {
    const awake = (): MemoryReplica => {
      this.isDormant = false
      return this.replica
    }
    const sleep = (): void => {
      this.isDormant = true
    }
    const replicas = { awake, sleep, findOpen: () => (this.isDormant ? undefined : this.replica) }

    this.replicas = new StandbyReplicas(
      fake({
        nodeId: C,
        metadata: { current: this.metadata, isStored: () => this.isMetadataStored },
        messageLog: this.messageLog,
        turn: this.turn,
        dormantAfterMs,
        openLane: () => this.lane,
        replicas,
        roles: () => ({ openReplica: awake }),
      }),
    )
    this.replicas.capacity.resources = () => ({ ...this.resources })
    this.replicas.reconcile()
  }

  /** A member with an open session, which has received these messages. */
  static with(...indexes: number[]): StandbyMember {
    const member = new StandbyMember()
    member.open()
    member.messages(...indexes)
    member.lane.sent()
    return member
  }

  get received(): ReturnType<typeof readReceived> {
    return readReceived(this.replica.notes, this.replica.lastIndex)
  }

  receive(kind: number, ...fields: Buffer[]): boolean {
    return this.replicas.record(
      this.from,
      kind,
      ...placed(record(kind, u64(COPIED.uid), u32(this.epoch), ...fields)),
      this.behindMs,
    )
  }

  open(alive = ranges(), notes: Note[] = [], session = 1): boolean {
    return this.receive(mirror.KIND_MIRROR_OPEN, ...this.#numbers(session), alive, u32(0), ...noteFields(notes))
  }

  requeues(session: number, ...notes: Note[]): void {
    this.receive(mirror.KIND_MIRROR_REQUEUES, ...this.#numbers(session), ...noteFields(notes))
  }

  messages(...indexes: number[]): void {
    for (const index of indexes) this.receive(mirror.KIND_MIRROR_MESSAGE, u64(index), u8(0))
  }

  filled(): void {
    this.receive(mirror.KIND_MIRROR_SLICE_END, u8(1))
  }

  settle(first: number, count = 1): void {
    this.receive(mirror.KIND_MIRROR_SETTLE, ranges([first, count]))
  }

  note(key: string, text: string): void {
    this.receive(mirror.KIND_MIRROR_NOTE, longstr(key), longstr(text), u64(0))
  }

  /** Receives the mark of the next round. The first round is 1. */
  mark(fields: Partial<SentMark> = {}): void {
    this.#round += 1
    const wallMs = this.time.wallMs()
    this.replicas.marked(this.from, {
      ...NO_ROUND,
      id: this.#round,
      round: this.#round,
      appliedIndex: 10,
      wallMs,
      ...fields,
    })
  }

  /** Releases everything that has been received. */
  release(): void {
    this.mark()
    this.mark({ mayRelease: true, releasedRound: this.#round })
  }

  answers(): ReturnType<typeof readMarkAnswer>[] {
    return this.lane.sent().flatMap(({ kind, body }) => (kind === KIND_STANDBY_MARKED ? [readMarkAnswer(body, 0)] : []))
  }

  /** Sends a mark, and returns the number of lacking queues in its answer. */
  askLacking(appliedIndex = 10): number | undefined {
    this.mark({ appliedIndex })
    return this.answers().at(-1)?.lackingCount
  }

  #numbers(session: number): Buffer[] {
    return [u64(10), u64(session), u64(this.time.wallMs())]
  }
}

function noteFields(notes: readonly Note[]): Buffer[] {
  return [u32(notes.length), ...notes.flatMap(([key, text]) => [longstr(key), longstr(text)])]
}
