import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { type Queue, rateOrZero } from '../../state/api-types.ts'

/** `messages` is absent if the leader did not respond. A missing counter otherwise means zero. */
export function queueRate({ messages, message_stats: stats }: Queue, counter: string): number | undefined {
  return messages === undefined ? undefined : rateOrZero(stats, counter)
}

export function QueueRate({ queue, counter }: { readonly queue: Queue; readonly counter: string }): JSX.Element {
  const whyUnknown = queue.messages === undefined ? 'Unknown: the queue’s leader is not responding.' : undefined
  return <PerSecond of={queueRate(queue, counter)} whyUnknown={whyUnknown} />
}
