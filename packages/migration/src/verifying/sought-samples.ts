/**
 * Searches Warren's queues for the messages that the shovels sampled. RabbitMQ cannot peek without changing a message.
 */

import type { QueueName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { type ActionInput, type Place, queueNumbers, runOnQueue } from '@warren/operations'
import { keyOf } from '../state/name-key.ts'
import type { CarriedSum } from './carried-sums.ts'
import { type FoundBodies, findBodies } from './find-bodies.ts'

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
  const seen = { sought: samples.length, found: samples.length - left.length, missing: 0 }
  if (left.length === 0 || !(await isUntouched(place, record))) return seen
  const again = await search(place, record, { samples: left, isThorough: true })
  // A client may have started consuming meanwhile.
  if (again === null || !(await isUntouched(place, record))) return seen
  const late = again.filter((isThere) => isThere === true).length
  return { ...seen, found: seen.found + late, missing: again.filter((isThere) => isThere === false).length }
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
