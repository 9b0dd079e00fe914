/** The part of a search for one message that runs on the leader of the queues. Nothing is consumed or delayed. */
import type { ContentTest, MessageScan, PeekedMessage, StreamStatus } from '@warren/broker'
import {
  ContentIds,
  contentExchange,
  contentRoutingKey,
  type FieldTable,
  fieldInteger,
  readContentHeader,
  tableLookup,
} from '@warren/codec'
import { errorMessage, type LogIndex, ok } from '@warren/kernel'
import {
  isDelayQueue,
  isStream,
  MQTT_RETAINED_QUEUE,
  NAME_BYTES_MAX,
  type QueueRecord,
  retainedFrom,
} from '@warren/model'
import { z } from 'zod'
import { peekMessage } from '../messages/browse-messages.ts'
import { contentTest, labelOf, MESSAGE_CRITERIA, type MessageLabel } from '../messages/message-criteria.ts'
import type { MessageView } from '../messages/message-view.ts'
import { TimedSlices } from '../node/activity.ts'
import type { Place } from '../node/node-control.ts'
import { actionErrorText, defineAction } from '../registry/action.ts'
import { QUEUE_UID } from '../registry/fields.ts'
import { askStream } from '../streams/stream-access.ts'
import { streamMessages } from '../streams/stream-messages.ts'

/** A client's request may wait for one slice, so a slice is shorter than a round trip. */
export const SLICE_US = 60
/** A search that nobody awaits any more ends this soon. */
const REQUEST_MS = 250
/** A disk read takes far less. */
const READ_WAIT_MS = 5_000
/** A client may have sent a header of any size. */
const DEATHS_MAX = 20

/** An entry of `x-death`. `time` is that of the first such death, in milliseconds since 1970. */
export type MessageDeath = {
  readonly queue: string
  readonly reason: string
  readonly count: number
  readonly time: number | null
}

export type FoundMessage = MessageLabel & {
  readonly queue: string
  readonly index: number
  /** `retained`: an MQTT topic's retained message, or one that a queue has dropped and keeps. */
  readonly state: MessageView['state'] | 'retained'
  /** The arrival in this queue, in milliseconds since 1970. */
  readonly time: number
  /** When a scheduled message is routed, or a retry delay ends. */
  readonly due: number | null
  /** The oldest first. */
  readonly deaths: readonly MessageDeath[]
}

/** The search of one queue has reached its end, has been interrupted before the index `next`, or has failed. */
export type QueueProgress =
  | { readonly kind: 'done' }
  | { readonly kind: 'interrupted'; readonly next: number; readonly end?: number }
  | { readonly kind: 'failed'; readonly text: string }

export interface SearchedQueues {
  /** For the first queues of the request, in its order. There is at least one. */
  readonly progress: readonly QueueProgress[]
  readonly found: readonly FoundMessage[]
  readonly scanned: number
}

/** `end` is the end offset that a stream had when its search began, so that the search does not follow its growth. */
const CURSOR = z.object({ uid: QUEUE_UID, from: z.int().min(0), end: z.int().min(0).optional() })
type Cursor = z.output<typeof CURSOR>

export const searchQueues = defineAction({
  name: 'searchQueues',
  summary: 'Search queues that a node leads for a message',
  input: MESSAGE_CRITERIA.extend({
    queues: z.array(CURSOR),
    limit: z.number(),
  }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'namedNode',
  async run(place, { queues, limit, ...criteria }) {
    const search = new LeaderSearch(place, contentTest(criteria), limit)
    const progress: QueueProgress[] = []
    for (const cursor of queues) {
      const record = place.app.metadata.queueByUid(cursor.uid)
      progress.push(record === undefined ? DONE : await search.through(record, cursor))
      if (search.isOver) break
    }
    return ok<SearchedQueues>({ progress, found: search.found, scanned: search.scanned })
  },
})

const DONE: QueueProgress = { kind: 'done' }
const LEADER_CHANGED: QueueProgress = { kind: 'failed', text: 'its leader changed during the search' }
const DISK_SILENT: QueueProgress = { kind: 'failed', text: "its leader's disk did not respond" }

class LeaderSearch {
  readonly found: FoundMessage[] = []
  scanned = 0
  readonly #place: Place
  readonly #test: ContentTest
  readonly #limit: number
  readonly #endMs = performance.now() + REQUEST_MS
  readonly #slices = new TimedSlices(SLICE_US)

  constructor(place: Place, test: ContentTest, limit: number) {
    this.#place = place
    this.#test = test
    this.#limit = limit
  }

  get isOver(): boolean {
    return this.found.length >= this.#limit || performance.now() > this.#endMs
  }

  async through(record: QueueRecord, cursor: Cursor): Promise<QueueProgress> {
    if (record.leader !== this.#place.node.id) return LEADER_CHANGED
    if (this.#slices.isUsedUp) await this.#slices.next()
    if (isStream(record)) return this.#throughStream(record, cursor)

    const scan = this.#place.app.scanMessages(record)
    if (scan === undefined) return DONE
    scan.next = cursor.from
    const progress = await this.#throughQueue(record, scan)
    this.scanned += scan.scannedCount
    const hasDamage = progress.kind === 'done' && scan.damagedCount > 0
    return hasDamage ? { kind: 'failed', text: 'some of its messages are damaged on disk' } : progress
  }

  async #throughQueue(record: QueueRecord, scan: MessageScan): Promise<QueueProgress> {
    const matches: LogIndex[] = []
    for (;;) {
      const step = scan.step(this.#test, matches)
      if (step === 'gone') return this.#place.app.metadata.queueByUid(record.uid) === undefined ? DONE : LEADER_CHANGED
      // The read must begin in the turn of the step, while the queue is certain to have the message.
      const fetched = step === 'pagedOut' ? inTime(new Promise<void>((arrived) => scan.fetch(arrived))) : undefined

      for (const index of matches.splice(0)) {
        if (this.found.length >= this.#limit) return { kind: 'interrupted', next: index }
        if (!(await inTime(this.#describe(record, index)))) return DISK_SILENT
        if (this.#slices.isUsedUp) await this.#slices.next()
      }
      if (step === 'done') return DONE

      if (fetched !== undefined) {
        if (!(await fetched)) return DISK_SILENT
        scan.pageOutPassed()
        // The page is certain to be in memory only in this turn, so the next step follows at once.
        if (scan.scannedCount === 0 || !this.isOver) continue
      }
      if (this.isOver) return { kind: 'interrupted', next: scan.next }
      if (!this.#slices.isUsedUp) continue
      await this.#slices.next()
      scan.pageOutPassed()
    }
  }

  async #describe(record: QueueRecord, index: LogIndex): Promise<void> {
    const peek = this.#place.app.messages(record.uid)
    const found = peek && (await peekMessage(peek, index, (message) => foundMessage(record, message)))
    if (found !== undefined) this.found.push(found)
  }

  async #throughStream(record: QueueRecord, cursor: Cursor): Promise<QueueProgress> {
    const { streams } = this.#place.app
    const status = await askStream<StreamStatus>(this.#place, record, (stream, done) => stream.status(done))
    if (!status.ok) return { kind: 'failed', text: actionErrorText(status.error) }
    const stream = streams.queue(record)
    if (stream.kind !== 'stream') return DONE // The stream has been deleted.

    const { firstOffset, committed } = status.value
    const from = Math.max(cursor.from, firstOffset)
    // A reader would wait for the offsets beyond the committed end.
    const end = Math.min(cursor.end ?? committed.endOffset, committed.endOffset)
    try {
      for await (const message of streamMessages(stream, { from, end }, streams.decompress)) {
        if (message.index > from && this.isOver) return { kind: 'interrupted', next: message.index, end }
        this.scanned += 1
        if (this.#test(message.source, message.contentStart)) this.found.push(foundMessage(record, message))
        if (this.#slices.isUsedUp) await this.#slices.next()
      }
      return DONE
    } catch (error) {
      return { kind: 'failed', text: errorMessage(error) }
    }
  }
}

/** Resolves to false if the read takes too long. The message log does not answer once it has closed. */
function inTime(read: Promise<void>): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, READ_WAIT_MS, false)
    read.then(() => resolve(true), reject).finally(() => clearTimeout(timer))
  })
}

function foundMessage({ name: queue }: QueueRecord, message: PeekedMessage): FoundMessage {
  const { source, contentStart: start, index, arrivedMs } = message
  const ids = new ContentIds().read(source, start)
  const label = labelOf({
    exchange: contentExchange(source, start),
    routingKey: contentRoutingKey(source, start),
    messageId: source.subarray(ids.messageIdStart, ids.messageIdEnd),
    correlationId: source.subarray(ids.correlationIdStart, ids.correlationIdEnd),
  })

  const header = readContentHeader(source, start, 'x-death')
  const entries = header?.type === 'array' ? header.value.slice(0, DEATHS_MAX) : []
  const deaths = entries.flatMap((entry) => (entry.type === 'table' ? [deathOf(entry.value)] : [])).reverse()

  // A delayed-message exchange stores the due time of a message as its expiry time.
  const isScheduled = isDelayQueue(queue) && message.state === 'ready'
  const isRetained = queue === MQTT_RETAINED_QUEUE || (retainedFrom(queue) !== undefined && message.state === 'ready')
  const state = isScheduled ? 'scheduled' : isRetained ? 'retained' : message.state
  const due = (isScheduled ? message.expiresMs : message.dueMs) ?? null
  return { ...label, queue, index, state, time: arrivedMs, due, deaths }
}

function deathOf(entry: FieldTable): MessageDeath {
  const text = (name: string): string => {
    const value = tableLookup(entry, name)
    return value?.type === 'longstr' ? value.value.slice(0, NAME_BYTES_MAX) : ''
  }
  const [count, time] = [tableLookup(entry, 'count'), tableLookup(entry, 'time')]
  return {
    queue: text('queue'),
    reason: text('reason'),
    count: Number((count && fieldInteger(count)) ?? 1),
    time: time?.type === 'timestamp' ? Number(time.value) * 1000 : null,
  }
}
