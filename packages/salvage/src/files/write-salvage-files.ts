/** Copies the messages of one queue from the log to files, for save-for-salvage.ts. */
import { preparedRecords } from '@warren/broker'
import type { Log, Position, QueueUid } from '@warren/kernel'
import { IndexRuns } from '@warren/queue'
import type { Crc32, MessageLog, RecoveredQueue } from '@warren/storage'
import { countOf, type Runs, runsBelow, toIndexRuns, toRuns } from '../copies/runs.ts'
import type { EnqueuedPart } from '../copies/saved-copy.ts'
import { SalvageFileWriter } from './salvage-file.ts'
import { SALVAGE_FORMAT, type SalvageFileFacts } from './salvage-file-facts.ts'
import type { SalvageStore } from './salvage-store.ts'

/** A queue with more runs gets several files, so that the facts stay small enough to rewrite and to send. */
const RUNS_MAX = 5_000

export interface FileDependencies {
  readonly store: SalvageStore
  readonly crc32: Crc32
  readonly messageLog: MessageLog
  readonly log: Log
}

/** The facts that all files of a queue share. */
export type QueueFacts = Omit<SalvageFileFacts, 'formatVersion' | 'messages' | 'file' | 'compared' | 'held' | 'offset'>

type StoredMessages = Pick<RecoveredQueue, 'indexes' | 'positions'>

export interface QueueToSave<Queue = RecoveredQueue> {
  readonly title: string
  readonly facts: QueueFacts
  readonly queue: Queue
}

/** Saves the messages from the offset `first` in `queue` on. `comparedBelow` is as in `SalvagePlan`. */
export async function saveMessages(
  dependencies: FileDependencies,
  { title, facts, queue }: QueueToSave<StoredMessages>,
  first: number,
  comparedBelow: number,
): Promise<void> {
  const all = toRuns(IndexRuns.of(queue.indexes.subarray(first)))
  let from = first
  for (let part = 0; part * RUNS_MAX < all.length; part += 1) {
    const end = from + countOf(all.slice(part * RUNS_MAX, (part + 1) * RUNS_MAX))
    const name = part === 0 ? title : `${title}_${String(part).padStart(6, '0')}`
    const written = await writeFile(dependencies, name, (writer) => copy(dependencies, writer, facts, queue, from, end))
    await writeFacts(dependencies, name, { ...facts, ...written }, runsBelow(written.runs, comparedBelow))
    from = end
  }
}

/** Saves this node's copies of the messages that the new site has lost to disk damage. All of them are compared later. */
export async function saveDamagedMessages(
  dependencies: FileDependencies,
  { title, facts, queue }: QueueToSave,
  damaged: Runs,
): Promise<void> {
  if (damaged.length === 0) return
  const wanted = toIndexRuns(damaged)
  const isWanted = (_: number, i: number): boolean => wanted.has(queue.indexes[i] as number) // The arrays have one length.
  const [indexes, positions] = [queue.indexes.filter(isWanted), queue.positions.filter(isWanted)]

  const toSave = { title: `${title}_damaged`, facts, queue: { indexes, positions } }
  await saveMessages(dependencies, toSave, 0, Number.POSITIVE_INFINITY)
}

/**
 * Saves the messages that two-phase commits have prepared in the queue's notes, but not enqueued. Such a commit may have
 * been decided, and have removed its consumed messages from another queue. `isUndecided` rules that out for a part.
 */
export async function savePreparedParts(
  dependencies: FileDependencies,
  { title, facts, queue }: QueueToSave,
  isUndecided: (id: string, coordinator: QueueUid) => boolean,
): Promise<void> {
  for (const [at, { id, head, records }] of preparedRecords(queue.notes).entries()) {
    if (isUndecided(id, head.coordinator)) continue
    const enqueued = IndexRuns.of(queue.indexes)
    const missing = [...records].filter(([ordinal]) => !enqueued.has(head.indexes?.[ordinal] ?? 0))
    if (missing.length === 0) continue

    const name = `${title}_commit${at}`
    const written = await writeFile(dependencies, name, async (writer) => {
      for (const [ordinal, record] of missing) await writer.add(ordinal, record, 0, record.length)
      return toRuns(IndexRuns.of(missing.map(([ordinal]) => ordinal)))
    })
    await writeFacts(dependencies, name, { ...facts, ...written, commit: id }, [])
  }
}

/** SAVED-5. Undefined if there are none. Only a leader change during the writing leaves indexes that are not consecutive. */
export function enqueuedPartsOf({ notes }: RecoveredQueue): readonly EnqueuedPart[] | undefined {
  const parts = preparedRecords(notes).flatMap(({ id, head: { indexes = [] } }) => {
    const [firstIndex] = indexes
    const areConsecutive = firstIndex !== undefined && indexes.every((index, ordinal) => index === firstIndex + ordinal)
    return areConsecutive ? { commit: id, firstIndex, count: indexes.length } : []
  })
  return parts.length > 0 ? parts : undefined
}

/** Returns the indexes of the copied messages. */
async function copy(
  { messageLog, log }: FileDependencies,
  writer: SalvageFileWriter,
  facts: QueueFacts,
  { positions, indexes }: StoredMessages,
  from: number,
  end: number,
): Promise<Runs> {
  const damaged: number[] = []
  for (let i = from; i < end; i += 1) {
    const position = positions[i] as Position // i < length, as below.
    const index = indexes[i] as number
    const isPagedOut = !messageLog.isInMemory(position) && !messageLog.damage.has(position)
    if (isPagedOut) await new Promise<void>((resolve) => messageLog.fetch(position, resolve))
    if (messageLog.damage.has(position)) {
      const fields = { uid: facts.uid, queue: facts.queue, index }
      log.error('salvage: a message from the losing side of a partition is damaged on disk and lost', fields)
      damaged.push(index)
      continue
    }

    messageLog.locate(position)
    const { buffer, recordStart, contentEnd } = messageLog.located
    await writer.add(index, buffer, recordStart, contentEnd)
  }
  return toRuns(IndexRuns.of(indexes.subarray(from, end)).without(IndexRuns.of(damaged)))
}

async function writeFile(
  { store, crc32 }: FileDependencies,
  title: string,
  fill: (writer: SalvageFileWriter) => Promise<Runs>,
): Promise<{ readonly runs: Runs; readonly bytes: number }> {
  const file = await store.create(title)
  try {
    const writer = new SalvageFileWriter(file, crc32)
    const runs = await fill(writer)
    await writer.end()
    return { runs, bytes: await file.size() }
  } finally {
    await file.close()
  }
}

/** SAVE-1. The facts are written last, because they mark the message file as whole. */
async function writeFacts(
  { store, log }: FileDependencies,
  title: string,
  known: QueueFacts & { readonly runs: Runs },
  compared: Runs,
): Promise<void> {
  const { vhost, queue, runs } = known
  const shown = { vhost, queue, messages: countOf(runs), file: store.messagesFile(title) }
  const progress = { compared, held: undefined, offset: 0 }
  await store.write({ title, facts: { formatVersion: SALVAGE_FORMAT, ...known, ...shown, ...progress } })

  if (known.promotion === 'oldSite') log.warn('salvage: saved messages that the promoted site may lack', shown)
  else log.warn('salvage: saved messages from the losing side of a partition for republishing', shown)
}
