/**
 * FORWARD-8 A leader that stops cannot forward its messages (hand-on.ts), and a mirror that lacks them may succeed it. So
 * it saves those without a confirm as waiting publishes, with their indexes, and forwards them after its next start.
 */
import { type Log, MessageRef, type Position, type QueueUid } from '@warren/kernel'
import { completeReplicas } from '@warren/model'
import { MESSAGE_LOGGED, MESSAGE_REDELIVERED, metaBytes } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import { RepeatedPublish } from '../../../confirm-parts.ts'
import type { LocalQueue } from '../../leader/local-queue.ts'
import { DuplicatePublish } from '../../leader/takeover/duplicate-publish.ts'
import { ProducerIntake } from '../peers/server/producer-intake.ts'
import type { SentToMirrors } from '../waiting/sent-copies.ts'
import type { WaitingPublishes } from '../waiting/waiting-publishes.ts'
import { forEachForwardable } from './hand-on.ts'

/** The messages pass through memory. A stalled mirror blocks publishers earlier, but a disconnected one does not. */
const KEPT_BYTES_MAX = 67_108_864

interface KeepDependencies {
  readonly messageLog: MessageLog
  readonly waiting: Pick<WaitingPublishes, 'keep'>
  readonly log: Log
  readonly wallMs: number
}

interface UnreplicatedMessage {
  readonly uid: QueueUid
  readonly position: Position
  readonly sentAs: SentToMirrors
}

/** Call it while the queues close. Calls `done` once, and during the call if no message is paged out. */
export function keepUnreplicated(queues: Iterable<LocalQueue>, dependencies: KeepDependencies, done: () => void): void {
  const { messageLog, waiting, wallMs } = dependencies
  const remaining = retainUnreplicated(queues, dependencies).reverse()
  const message = new MessageRef()

  const keep = ({ uid, position, sentAs }: UnreplicatedMessage): void => {
    if (!messageLog.damage.has(position)) {
      messageLog.locate(position)
      const { buffer, recordStart, contentEnd } = messageLog.located
      message.read(buffer, recordStart, contentEnd)
      message.depart(wallMs)
      waiting.keep([uid], message, sentAs)
    }
    messageLog.release(position)
  }
  const keepRemaining = (): void => {
    for (let oldest = remaining.pop(); oldest !== undefined; oldest = remaining.pop()) {
      const next = oldest
      if (messageLog.isInMemory(next.position) || messageLog.damage.has(next.position)) {
        keep(next)
        continue
      }
      // The later messages wait for this one, so that the order stays.
      messageLog.fetch(next.position, () => {
        keep(next)
        keepRemaining()
      })
      return
    }
    done()
  }
  keepRemaining()
}

/** The persistent publishes without confirms that a possible successor may lack, in the order of each queue. */
function retainUnreplicated(
  queues: Iterable<LocalQueue>,
  { messageLog, log }: KeepDependencies,
): UnreplicatedMessage[] {
  const messages: UnreplicatedMessage[] = []
  let bytes = 0
  let skippedCount = 0
  for (const queue of queues) {
    const { mirrors, record, uid, epoch } = queue
    if (mirrors === undefined) continue
    const reachedByAll = Math.min(...completeReplicas(record).map((node) => mirrors.reachedBy(node)))
    const replicated = Math.max(mirrors.safe, mirrors.startIndex, reachedByAll)
    if (replicated >= queue.lastIndex) continue

    // A publisher that waits for a confirm has got none, and publishes again. The other waiters are no publishers.
    const withConfirm = new Set<number>()
    mirrors.takeWaiting((index, tracker, seqNo) => {
      const isOther = [ProducerIntake, RepeatedPublish, DuplicatePublish].some((type) => tracker instanceof type)
      if (!isOther && tracker.mayWait?.(seqNo) !== true) withConfirm.add(index)
    })

    forEachForwardable(queue, messageLog, replicated, (index, position, meta) => {
      if (withConfirm.has(index) || (meta & MESSAGE_LOGGED) === 0) return
      if (bytes >= KEPT_BYTES_MAX) {
        skippedCount += 1
        return
      }
      bytes += metaBytes(meta)
      messageLog.retain(position, 1)
      messages.push({ uid, position, sentAs: { epoch, index, wasDelivered: (meta & MESSAGE_REDELIVERED) !== 0 } })
    })
  }

  if (skippedCount > 0)
    log.warn('too many publishes without confirms are not replicated: they are lost if another node takes over', {
      messages: skippedCount,
    })
  return messages
}
