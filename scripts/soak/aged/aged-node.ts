// A node that runs from the sources loads this module first. Its queues then use up a range of indexes every few
// seconds, and its message log reuses the highest page numbers.
import { handleOf, QueueDirectory } from '@warren/broker'
import { EPOCH_INDEXES, type LogIndex, type QueueUid } from '@warren/kernel'
import { lastRangeOf, rangeOf } from '@warren/model'
import { MessageLog } from '@warren/storage'
import { RANGE_PASSED } from './aged-log-line.ts'

const STEP_MS = 500
/** A leader has four steps to reserve its next range. */
const STEP_INDEXES = EPOCH_INDEXES / 8
/** The cycle grows when more than half of it is in use. */
const PAGE_NUMBERS = 16

const openLog = MessageLog.open
MessageLog.open = (options) => openLog({ ...options, pageNumbers: PAGE_NUMBERS })

const openDirectory = QueueDirectory.prototype.open
QueueDirectory.prototype.open = function (this: QueueDirectory): void {
  openDirectory.call(this)
  const publishedAtLastStep = new Map<QueueUid, number>()
  const timer = setInterval(() => (this.isOpen ? step(this, publishedAtLastStep) : clearInterval(timer)), STEP_MS)
  timer.unref()
}

/** Each queue that has taken messages skips indexes, as that many consumed messages would. */
function step(directory: QueueDirectory, publishedAtLastStep: Map<QueueUid, number>): void {
  for (const queue of directory.localQueues()) {
    const { published } = queue.machine.counts
    const isBusy = queue.isClosed || queue.hasPendingChanges || queue.admission.hasReservations
    if (isBusy || published === (publishedAtLastStep.get(queue.uid) ?? 0)) continue
    publishedAtLastStep.set(queue.uid, published)

    const { lastIndex, record } = queue
    const next = lastIndex + STEP_INDEXES
    if (rangeOf(next + STEP_INDEXES) > lastRangeOf(record)) continue // Real traffic would not outrun a reservation.
    queue.machine.skipTo(next as LogIndex)
    handleOf(queue).commits.whenStored(() => {}) // The mirrors acknowledge the skipped indexes with this barrier.
    if (rangeOf(next) > rangeOf(lastIndex)) console.log(`${RANGE_PASSED}${record.name}`)
  }
}
