/** Asks the leader of a vhost's retained MQTT messages since when it knows all cleared topics (RETAINED-5). */
import { answerPeers, askPeer, jsonObject, type MetadataAccess, type RequestType } from '@warren/cluster'
import { type Clock, fail, ok, type QueueUid } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE, type QueueRecord, WARREN_0_5 } from '@warren/model'
import { isCount } from './runs.ts'

/** No message has arrived before it. */
export const NO_HORIZON = Number.NEGATIVE_INFINITY

/** The answer is an age, because the clocks may differ. It has none if all topics are known. Needs `WARREN_0_5`. */
const HORIZON_REQUEST: RequestType<{ readonly uid: QueueUid }, { readonly ageMs?: number }> = {
  name: 'cleared-horizon',
  question: jsonObject(({ uid }) => isCount(uid)),
  answer: jsonObject(({ ageMs = 0 }) => Number.isFinite(ageMs)),
  timeoutMs: 5_000,
}

interface Dependencies {
  readonly metadata: Pick<MetadataAccess, 'metadata' | 'request' | 'handle'>
  readonly port: { clearedHorizon(uid: QueueUid): number | undefined }
  readonly clock: Clock
}

export function serveClearedHorizon({ metadata, port, clock }: Dependencies): void {
  answerPeers(metadata, HORIZON_REQUEST, ({ uid }, answer) => {
    const horizonMs = port.clearedHorizon(uid)
    if (horizonMs === undefined) answer(fail('this node does not lead the queue'))
    else answer(ok(horizonMs === 0 ? {} : { ageMs: clock.wallMs() - horizonMs }))
  })
}

/** Resolves to a wall time of this node, or to undefined if the leader does not answer. */
export async function askClearedHorizon(
  { metadata, clock }: Dependencies,
  queue: QueueRecord,
): Promise<number | undefined> {
  if (queue.name !== MQTT_RETAINED_QUEUE || !metadata.metadata.featureFlags.has(WARREN_0_5.name)) return NO_HORIZON
  return new Promise((resolve) => {
    askPeer(metadata, queue.leader, HORIZON_REQUEST, { uid: queue.uid }, (answer) => {
      if (!answer.ok) resolve(undefined)
      else resolve(answer.value.ageMs === undefined ? NO_HORIZON : clock.wallMs() - answer.value.ageMs)
    })
  })
}
