/** What a queue has dropped and keeps for a while: to look at, and to bring back. */
import type { JSX } from 'preact'
import { Loading } from '../../../parts/notice.tsx'
import type { Queue } from '../../../state/shapes.ts'
import { bytesText } from '../../../text/amounts.ts'
import { durationText } from '../../../text/times.ts'
import { MessagesTab } from '../../messages/messages-tab.tsx'
import { numberRule, textRule } from '../queue-rules.ts'

/** Whether it is told to; what it has kept before may be there without that. */
export function keepsDropped(queue: Queue): boolean {
  return (numberRule(queue, 'retain-dropped') ?? numberRule(queue, 'retain-dropped-bytes')) !== undefined
}

interface DroppedProps {
  readonly queue: Queue
  /** Where they are; see `useKept`. */
  readonly kept: Queue | null | undefined
}

export function DroppedTab({ queue, kept }: DroppedProps): JSX.Element {
  if (kept === undefined) return <Loading />
  return (
    <>
      <p class="lead quiet">{ruleText(queue)}</p>
      {kept === null ? (
        <div class="empty">Nothing has been dropped and kept so far.</div>
      ) : (
        <MessagesTab queue={kept} />
      )}
    </>
  )
}

function ruleText(queue: Queue): string {
  if (!keepsDropped(queue)) return 'It keeps nothing more of what it drops; the rule for that is retain-dropped.'
  if (textRule(queue, 'dead-letter-exchange') !== undefined)
    return 'It keeps nothing more of what it drops: that goes to its dead letter exchange.'
  if (queue.durable === false) return 'A transient queue keeps nothing of what it drops.'
  const [ms, bytes] = [numberRule(queue, 'retain-dropped'), numberRule(queue, 'retain-dropped-bytes')]
  const bounds = [
    ...(ms === undefined ? [] : [`for ${durationText(ms)}`]),
    ...(bytes === undefined ? [] : [`up to ${bytesText(bytes)}`]),
  ]
  return `What expires, does not fit or is rejected is kept ${bounds.join(', ')}.`
}
