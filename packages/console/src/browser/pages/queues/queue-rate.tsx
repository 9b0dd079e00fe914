/** How fast messages come to a queue, or leave it. */
import type { JSX } from 'preact'
import { PerSecond } from '../../parts/amount.tsx'
import { type Queue, rateOrZero } from '../../state/shapes.ts'

/** A queue that tells nothing has no `messages`; one that has counted nothing yet has. */
export function queueRate({ messages, message_stats: stats }: Queue, counter: string): number | undefined {
  return messages === undefined ? undefined : rateOrZero(stats, counter)
}

export function QueueRate({ queue, counter }: { readonly queue: Queue; readonly counter: string }): JSX.Element {
  const whyUnknown = queue.messages === undefined ? 'Not known: the node that leads it does not answer.' : undefined
  return <PerSecond of={queueRate(queue, counter)} whyUnknown={whyUnknown} />
}
