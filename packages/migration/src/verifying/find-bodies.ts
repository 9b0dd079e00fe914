/**
 * Searches Warren's queues for the messages that the shovels sampled, on their leaders and without consuming them.
 * RabbitMQ cannot peek without changing a message.
 */

import type { MessagePeek, PeekedMessage } from '@warren/broker'
import { contentBodyBytes, contentBodyOffset, contentFramesEnd, contentHeaderOffset } from '@warren/codec'
import { ok, type QueueName, type VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  type ActionInput,
  defineQueueAction,
  firstArrivedFrom,
  type Place,
  peekMessage,
  queueNumbers,
  runOnQueue,
  TimedSlices,
} from '@warren/operations'
import { type BodySample, fingerprint } from '@warren/shovel'
import { z } from 'zod'
import { keyOf } from '../state/migration-exchanges.ts'
import type { CarriedSum } from './carried-sums.ts'

/** One result per sample. Null means that the search ended before the end of the queue. */
type FoundBodies = readonly (boolean | null)[]

const INDEXES_AT_ONCE = 256
/** How many messages are examined from a sample's send time on. A message arrives at that time or soon after. */
const NEAR_MAX = 5_000
const CLOCK_MS = 50
const THOROUGH_MS = 5_000

/** The result is null if the node does not lead the queue. */
export const findBodies = defineQueueAction({
  name: 'bodies',
  summary: 'Search a queue for messages by their content',
  input: z.object({
    samples: z.array(z.object({ atMs: z.number(), bytes: z.number(), hash: z.number() })).readonly(),
    /** Search from the oldest message, not only around the time of arrival. */
    isThorough: z.boolean(),
  }),
  destroys: false,
  permission: { tag: 'administrator' },
  runsOn: 'queueLeader',
  async run({ app }, { samples, isThorough }, uid) {
    const peek = app.messages(uid)
    return ok(peek === undefined ? null : await ledBodies(peek, samples, isThorough))
  },
})

async function ledBodies(peek: MessagePeek, samples: readonly BodySample[], isThorough: boolean): Promise<FoundBodies> {
  if (isThorough) return findAll(peek, samples)
  const found: boolean[] = []
  for (const sample of samples) {
    const from = await firstArrivedFrom(peek, sample.atMs - CLOCK_MS)
    const isThere = { value: false }
    await walk(peek, from, NEAR_MAX, (message) => {
      isThere.value = isLike(message, sample)
      return !isThere.value
    })
    found.push(isThere.value)
  }
  return found
}

async function findAll(peek: MessagePeek, samples: readonly BodySample[]): Promise<FoundBodies> {
  const left = new Set(samples)
  const endMs = performance.now() + THOROUGH_MS
  const isWhole = await walk(peek, 0, Number.POSITIVE_INFINITY, (message) => {
    for (const sample of left) if (isLike(message, sample)) left.delete(sample)
    return left.size > 0 && performance.now() < endMs
  })
  return samples.map((sample) => !left.has(sample) || (isWhole ? false : null))
}

/** Visits messages while `isNext` returns true. Returns true if it reached the end of the queue. */
async function walk(
  peek: MessagePeek,
  start: number,
  max: number,
  isNext: (message: PeekedMessage) => boolean,
): Promise<boolean> {
  const slices = new TimedSlices()
  let scanned = 0
  for (let from = start; ;) {
    const indexes = peek.near(from, false, INDEXES_AT_ONCE)
    for (const index of indexes) {
      if (scanned === max || (await peekMessage(peek, index, isNext)) === false) return false
      scanned += 1
      if (slices.isUsedUp) await slices.next()
    }
    const last = indexes.at(-1)
    if (last === undefined || indexes.length < INDEXES_AT_ONCE) return true
    from = last + 1
  }
}

function isLike({ source, contentStart, contentEnd }: PeekedMessage, { bytes, hash }: BodySample): boolean {
  if (contentBodyBytes(source, contentStart) !== bytes) return false
  const body = contentBodyOffset(source, contentHeaderOffset(source, contentStart))
  return fingerprint(source, body, contentFramesEnd(source, contentEnd)).hash === hash
}

export interface SoughtSamples {
  readonly sought: number
  readonly found: number
  /** Samples that are not in the queue, although nothing was consumed from it. */
  readonly missing: number
}

const NOTHING: SoughtSamples = { sought: 0, found: 0, missing: 0 }
const AT_ONCE = 8

/** The results are keyed by `keyOf` vhost and queue. */
export async function soughtSamples(
  place: Place,
  sums: readonly CarriedSum[],
): Promise<ReadonlyMap<string, SoughtSamples>> {
  const { metadata } = place.app
  const asked = sums.flatMap(({ vhost, queue, to, samples }) => {
    const record = metadata.queue(vhost as VhostName, queue as QueueName) // The casts are only for a lookup.
    return to === 'here' && record !== undefined && samples.length > 0 ? [{ record, samples }] : []
  })
  const found = new Map<string, SoughtSamples>()
  for (let at = 0; at < asked.length; at += AT_ONCE) {
    const batch = asked.slice(at, at + AT_ONCE)
    const answers = await Promise.all(batch.map(({ record, samples }) => seek(place, record, samples)))
    batch.forEach(({ record }, index) => {
      found.set(keyOf(record.vhost, record.name), answers[index] ?? NOTHING)
    })
  }
  return found
}

async function seek(place: Place, record: QueueRecord, samples: CarriedSum['samples']): Promise<SoughtSamples> {
  const answer = await search(place, record, { samples, isThorough: false })
  if (answer === null) return NOTHING
  const left = samples.filter((_sample, index) => answer[index] !== true)
  const counts = { sought: samples.length, found: samples.length - left.length, missing: 0 }
  if (left.length === 0 || !(await isUntouched(place, record))) return counts
  const again = await search(place, record, { samples: left, isThorough: true })
  // A client may have started consuming meanwhile.
  if (again === null || !(await isUntouched(place, record))) return counts
  const late = again.filter((isThere) => isThere === true).length
  return { ...counts, found: counts.found + late, missing: again.filter((isThere) => isThere === false).length }
}

/** Whether the queue holds exactly the messages published since its leader opened it, with none delivered. */
async function isUntouched(place: Place, record: QueueRecord): Promise<boolean> {
  const numbers = (await queueNumbers(place, [record], { contents: false, warnings: [] })).get(record.uid)
  if (numbers === undefined) return false
  const { messagesReady, messagesUnacknowledged, messagesDelayed = 0, published, delivered, got } = numbers
  return delivered + got === 0 && published === messagesReady + messagesUnacknowledged + messagesDelayed
}

/** Null if the leader does not respond. */
async function search(
  place: Place,
  queue: QueueRecord,
  query: ActionInput<typeof findBodies>,
): Promise<FoundBodies | null> {
  const found = await runOnQueue(place, findBodies, queue, query)
  return found.ok ? found.value : null
}
