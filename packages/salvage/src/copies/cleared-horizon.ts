/** Asks the leader of a vhost's retained MQTT messages for its time, and since when it knows all cleared topics (RETAINED-5). */
import { answerPeers, askPeer, jsonObject, type MetadataAccess, type RequestType } from '@warren/cluster'
import { type Clock, fail, ok, type QueueUid } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'
import { isCount } from './runs.ts'

/** No message has arrived before it. */
export const NO_HORIZON = Number.NEGATIVE_INFINITY

/** The horizon is an age, because the clocks may differ. It is absent if all topics are known. */
const HORIZON_REQUEST: RequestType<{ readonly uid: QueueUid }, { readonly ageMs?: number; readonly wallMs: number }> = {
  name: 'cleared-horizon',
  question: jsonObject(({ uid }) => isCount(uid)),
  answer: jsonObject(({ ageMs = 0, wallMs }) => [ageMs, wallMs].every(Number.isFinite)),
  timeoutMs: 5_000,
}

interface Dependencies {
  readonly metadata: Pick<MetadataAccess, 'current' | 'request' | 'handle'>
  readonly port: { clearedHorizon(uid: QueueUid): number | undefined }
  readonly clock: Clock
}

export function serveClearedHorizon({ metadata, port, clock }: Dependencies): void {
  answerPeers(metadata, HORIZON_REQUEST, ({ uid }, answer) => {
    const horizonMs = port.clearedHorizon(uid)
    const wallMs = clock.wallMs()
    if (horizonMs === undefined) answer(fail('this node does not lead the queue'))
    else answer(ok(horizonMs === 0 ? { wallMs } : { wallMs, ageMs: wallMs - horizonMs }))
  })
}

interface LeaderTimes {
  /** A wall time of this node. */
  readonly horizonMs: number
  /** How far the leader's clock is ahead of this node's. Absent if the leader was not asked. */
  readonly aheadMs?: number
}

/**
 * Resolves to undefined if the leader does not answer. The estimate `knownAheadMs` stays unless the answer disproves it, so
 * that latency neither reorders the messages of two attempts, nor shifts any time between synchronised clocks.
 */
export async function askClearedHorizon(
  { metadata, clock }: Dependencies,
  queue: QueueRecord,
  knownAheadMs = 0,
): Promise<LeaderTimes | undefined> {
  if (queue.name !== MQTT_RETAINED_QUEUE) return { horizonMs: NO_HORIZON }

  const askedMs = clock.wallMs()
  return new Promise((resolve) => {
    askPeer(metadata, queue.leader, HORIZON_REQUEST, { uid: queue.uid }, (answer) => {
      if (!answer.ok) return resolve(undefined)
      const { ageMs, wallMs } = answer.value
      const [leastMs, mostMs] = [wallMs - clock.wallMs(), wallMs - askedMs]
      const isPossible = leastMs <= knownAheadMs && knownAheadMs <= mostMs
      return resolve({
        horizonMs: ageMs === undefined ? NO_HORIZON : clock.wallMs() - ageMs,
        aheadMs: isPossible ? knownAheadMs : Math.round((leastMs + mostMs) / 2),
      })
    })
  })
}
