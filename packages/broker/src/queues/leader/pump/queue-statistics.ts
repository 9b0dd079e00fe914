/** The figures that a local queue reports to clients and operators. */
import { readContentProperties } from '@warren/codec'
import type { Position } from '@warren/kernel'
import { noCounts, type QueueCounts, type QueueMachine } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { LocalRequest, QueueStatistics } from '../../../queue-operations.ts'
import type { QueuePump } from './queue-pump.ts'

/** The statistics of a queue on its leader. */
export type LocalStatistics = QueueStatistics & Readonly<QueueCounts>

export function statisticsOf(
  machine: QueueMachine<LocalRequest>,
  { blockedDeadLetterCount: blocked }: QueuePump,
): LocalStatistics {
  // V8 copies a leading spread several times faster than any other.
  const statistics = {
    ...machine.counts,
    messagesReady: machine.readyCount,
    messagesUnacknowledged: machine.unackedCount,
    messagesDelayed: machine.delayed.size,
    messageBytesReady: machine.readyBytes + machine.delayed.bytes,
    messageBytesUnacknowledged: machine.unackedBytes,
    consumers: machine.consumerCount,
  }
  return Object.assign(
    statistics,
    blocked === 0 ? undefined : { messagesDeadLettered: blocked },
    machine.groups === undefined ? undefined : { messageGroups: machine.groups.groupCount },
  )
}

/** As `statisticsOf`, for a dormant or unused queue, which has only ready messages. */
export function statisticsAtRest(
  messagesReady: number,
  messageBytesReady: number,
  counts: Readonly<QueueCounts>,
): LocalStatistics {
  return {
    ...counts,
    messagesReady,
    messagesUnacknowledged: 0,
    messagesDelayed: 0,
    messageBytesReady,
    messageBytesUnacknowledged: 0,
    consumers: 0,
  }
}

/** The figures that require inspecting the messages, and so are computed only on request. */
export interface QueueContents {
  /** The messages that are in the log for this queue, and their body bytes. */
  readonly messagesPersistent: number
  readonly messageBytesPersistent: number
  /** The first message's `timestamp` property, in seconds since 1970. Absent if it is paged out, as in RabbitMQ. */
  readonly headTimestamp?: number
}

/** The figures of an idle queue (`QueueDirectory.isIdle`), so that it need not be opened to report them. */
export const IDLE_STATISTICS: LocalStatistics & QueueContents = {
  ...statisticsAtRest(0, 0, noCounts()),
  messagesPersistent: 0,
  messageBytesPersistent: 0,
}

/** As expensive as `inLog`. */
export function contentsOf(machine: QueueMachine<LocalRequest>, messageLog: MessageLog): QueueContents {
  const { messages, bytes } = machine.stored.inLog()
  const counts = { messagesPersistent: messages, messageBytesPersistent: bytes }
  const first = machine.stored.first()
  if (first === undefined || !machine.stored.find(first)) return counts
  const headTimestamp = headTimestampAt(machine.stored.foundPosition, messageLog)
  return headTimestamp === undefined ? counts : { ...counts, headTimestamp }
}

/** As `QueueContents.headTimestamp`, for a queue whose first message is at `position`. */
export function headTimestampAt(position: Position | undefined, messageLog: MessageLog): number | undefined {
  if (position === undefined || !messageLog.isInMemory(position)) return undefined
  messageLog.locate(position)
  const { buffer, contentStart } = messageLog.located
  const properties = readContentProperties(buffer, contentStart)
  const timestamp = properties.ok ? properties.value.timestamp : undefined
  return timestamp === undefined ? undefined : Number(timestamp)
}
