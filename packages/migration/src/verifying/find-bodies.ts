/** Searches a queue for sampled message bodies, on its leader and without consuming them. */

import { setImmediate as nextTurn } from 'node:timers/promises'
import type { MessagePeek, PeekedMessage } from '@warren/broker'
import { contentBodyBytes, contentBodyOffset, contentHeaderOffset } from '@warren/codec'
import { ok } from '@warren/kernel'
import { defineQueueAction, firstArrivedFrom, peekMessage } from '@warren/operations'
import { type BodySample, fingerprint } from '@warren/shovel'
import { z } from 'zod'

/** One result per sample. Null means that the search ended before the end of the queue. */
export type FoundBodies = readonly (boolean | null)[]

const INDEXES_AT_ONCE = 256
const SLICE_MS = 4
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
  let pauseMs = performance.now() + SLICE_MS
  let scanned = 0
  for (let from = start; ; ) {
    const indexes = peek.near(from, false, INDEXES_AT_ONCE)
    for (const index of indexes) {
      if (scanned === max || (await peekMessage(peek, index, isNext)) === false) return false
      scanned += 1
      if (performance.now() < pauseMs) continue
      await nextTurn() // Lets clients and heartbeats run.
      pauseMs = performance.now() + SLICE_MS
    }
    const last = indexes.at(-1)
    if (last === undefined || indexes.length < INDEXES_AT_ONCE) return true
    from = last + 1
  }
}

function isLike({ source, contentStart, contentEnd }: PeekedMessage, { bytes, hash }: BodySample): boolean {
  if (contentBodyBytes(source, contentStart) !== bytes) return false
  const body = contentBodyOffset(source, contentHeaderOffset(source, contentStart))
  return fingerprint(source, body, contentEnd).hash === hash
}
