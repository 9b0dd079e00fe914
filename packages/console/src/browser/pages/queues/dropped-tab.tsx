/** The tab for browsing and restoring a queue's dropped messages. */
import type { JSX } from 'preact'
import { Loading } from '../../parts/notice.tsx'
import type { Queue } from '../../state/api-types.ts'
import { bytesText } from '../../text/amounts.ts'
import { durationText } from '../../text/times.ts'
import { MessagesTab } from '../messages/messages-tab.tsx'
import { numberSetting, textSetting } from './in-place/queue-settings.ts'

/** Messages retained earlier may still exist when this is false. */
export function keepsDropped(queue: Queue): boolean {
  return (numberSetting(queue, 'retain-dropped') ?? numberSetting(queue, 'retain-dropped-bytes')) !== undefined
}

interface DroppedProps {
  readonly queue: Queue
  /** The storage queue; see `useStorageQueue`. */
  readonly kept: Queue | null | undefined
}

export function DroppedTab({ queue, kept }: DroppedProps): JSX.Element {
  if (kept === undefined) return <Loading />
  return (
    <>
      <p class="lead quiet">{ruleText(queue)}</p>
      {kept === null ? <div class="empty">No dropped messages.</div> : <MessagesTab queue={kept} />}
    </>
  )
}

function ruleText(queue: Queue): string {
  if (!keepsDropped(queue)) return 'Newly dropped messages are not retained. Set retain-dropped to retain them.'
  if (textSetting(queue, 'dead-letter-exchange') !== undefined)
    return 'Newly dropped messages are not retained, because they go to the dead letter exchange.'
  if (queue.durable === false) return 'A transient queue does not retain dropped messages.'
  const [ms, bytes] = [numberSetting(queue, 'retain-dropped'), numberSetting(queue, 'retain-dropped-bytes')]
  const bounds = [
    ...(ms === undefined ? [] : [`for ${durationText(ms)}`]),
    ...(bytes === undefined ? [] : [`up to ${bytesText(bytes)}`]),
  ]
  return `Expired, overflowed and rejected messages are retained ${bounds.join(', ')}.`
}
