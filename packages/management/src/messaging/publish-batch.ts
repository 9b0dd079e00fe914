/** Publishes messages with confirms, and reports the outcome of each once all have settled. */
import type { ContentParts } from '@warren/codec'
import { BrokerRefusal, type HttpSession } from './http-session.ts'

/** `refused`: a queue did not accept the message. `unknown`: no confirm arrived, so it may have to be published again. */
type Fate = 'confirmed' | 'unroutable' | 'refused' | 'unknown'

interface PublishedBatch {
  readonly fates: readonly Fate[]
  /** Why the `unknown` messages got no confirm. */
  readonly failure: BrokerRefusal | undefined
  /** The storage or memory limit that a `refused` message has exceeded. */
  readonly limit?: string | undefined
}

export async function publishBatch(session: HttpSession, messages: readonly ContentParts[]): Promise<PublishedBatch> {
  const fates = messages.map((): Fate => 'unknown')
  let left = messages.length
  /** All publishes up to this sequence number have their fate. */
  let settled = 0
  let limit: string | undefined
  const settle = (seqNo: number, fate: Fate): void => {
    if (fates[seqNo - 1] !== 'unknown') return
    fates[seqNo - 1] = fate
    left -= 1
    while (settled < fates.length && fates[settled] !== 'unknown') settled += 1
    session.notify()
  }
  const confirms = {
    confirmed(last: number, isMultiple: boolean): void {
      for (let seqNo = isMultiple ? settled + 1 : last; seqNo <= last; seqNo += 1)
        settle(seqNo, session.returned.has(seqNo) ? 'unroutable' : 'confirmed')
    },
    rejected(seqNo: number, exceeded?: string): void {
      limit ??= exceeded
      settle(seqNo, 'refused')
    },
  }
  await session.request({}, (channel, done) => channel.enableConfirms(confirms, done))
  try {
    for (const message of messages) await session.publish(message)
    // The timeout applies to each confirm, not to the whole batch.
    for (let before = left; before > 0; before = left) await session.until(() => left < before)
  } catch (error) {
    if (!(error instanceof BrokerRefusal)) throw error
    return { fates, failure: error, limit }
  }
  return { fates, failure: undefined, limit }
}
