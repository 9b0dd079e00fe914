/** The times of a queue’s last publish and last delivery. */

import type { Queue } from '@warren/operations/types'
import type { JSX } from 'preact'
import { At } from '../../parts/time.tsx'
import { isKnown, UNKNOWN } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'

/** Without a known publish or delivery, the queue may have been idle for longer. */
export function idleText({ idle_seconds: seconds, last_publish_at, last_delivery_at }: Queue): string {
  if (!isKnown(seconds)) return UNKNOWN
  return `${isKnown(last_publish_at ?? last_delivery_at) ? '' : 'at least '}${durationText(seconds * 1000)}`
}

export function LastUse({
  queue,
  atMs,
}: {
  readonly queue: Queue
  readonly atMs: number | null | undefined
}): JSX.Element {
  if (atMs !== null) return <At ms={atMs} />
  return (
    <span class="quiet">
      none since <At ms={queue.activity_known_since} />
    </span>
  )
}
