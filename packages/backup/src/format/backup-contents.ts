/** Lists the contents of a backup without a node. This is the package's entry point for ctl. */
import { CHUNK_HEADER_BYTES, chunkBytes, chunkRecords } from '@warren/codec'
import type { Result } from '@warren/kernel'
import { z } from 'zod'
import { asResult } from '../backup-error.ts'
import { listOf, parseJson } from './bounded-json.ts'
import { type ByteSource, RecordReader, type SkippedQueue } from './records.ts'

/** The upper limit of `max_message_size`. */
const MESSAGE_BYTES_MAX = 512 * 1024 ** 2
/** The two lengths, the flag and the TTL that begin an entry. */
const ENTRY_FIXED_BYTES = 17

const NAMED = z.object({ name: z.string() })
const DEFINITIONS = z.looseObject({
  users: listOf(NAMED).default([]),
  vhosts: listOf(NAMED).default([]),
  queues: listOf(
    NAMED.extend({ vhost: z.string(), arguments: z.object({ 'x-queue-type': z.string().default('classic') }) }),
  ).default([]),
})

type ListedQueue = {
  readonly vhost: string
  readonly name: string
  /** A queue type, or `internal` for a queue that the broker declares. */
  type: string
  messages: number
  /** The size of its messages in the backup, before compression. */
  bytes: number
}

export type BackupContents = {
  readonly id: string
  readonly createdMs: number
  readonly messages: number
  readonly users: readonly string[]
  readonly vhosts: readonly string[]
  /** The number of objects in each section of the definitions. */
  readonly definitions: Readonly<Record<string, number>>
  readonly queues: readonly Readonly<ListedQueue>[]
  readonly skipped: readonly SkippedQueue[]
}

export function listBackup(read: ByteSource): Promise<Result<BackupContents, string>> {
  return asResult(contentsOf(new RecordReader(read, MESSAGE_BYTES_MAX)))
}

async function contentsOf(reader: RecordReader): Promise<BackupContents> {
  const { head: header } = await reader.next()
  if (header.kind !== 'header') throw reader.invalid('the header is missing')
  const list = new ContentList()
  const numbered: { readonly queue: ListedQueue; readonly isStream: boolean }[] = []
  for (;;) {
    const { head, data } = await reader.next()
    if (head.kind === 'queue') numbered.push({ queue: list.queue(head), isStream: head.isStream })
    else if (head.kind === 'definitions') {
      if (!list.addDefinitions(data)) throw reader.invalid('its definitions are malformed')
    } else if (head.kind === 'messages') {
      const section = numbered[head.queue]
      if (section === undefined) throw reader.invalid('it is out of order')
      section.queue.messages += section.isStream ? messagesInChunks(data) : messagesInEntries(data)
      section.queue.bytes += data.length
    } else if (head.kind === 'end') {
      const { users, vhosts, definitions } = list
      const queues = [...list.queues].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, queue]) => queue)
      const skipped = [...(header.skipped ?? []), ...(head.skipped ?? [])]
      const { id, createdMs } = header
      return { id, createdMs, messages: head.messages, users, vhosts, definitions, queues, skipped }
    }
  }
}

class ContentList {
  readonly users: string[] = []
  readonly vhosts: string[] = []
  readonly definitions: Record<string, number> = {}
  readonly queues = new Map<string, ListedQueue>()

  queue({ vhost, name }: { readonly vhost: string; readonly name: string }): ListedQueue {
    const key = `${vhost}\0${name}`
    const queue = this.queues.get(key) ?? { vhost, name, type: 'internal', messages: 0, bytes: 0 }
    this.queues.set(key, queue)
    return queue
  }

  /** Returns false if the document is malformed. */
  addDefinitions(bytes: Buffer): boolean {
    const document = DEFINITIONS.safeParse(parseJson(bytes.toString())).data
    if (document === undefined) return false
    for (const [section, items] of Object.entries(document)) {
      if (Array.isArray(items) && items.length > 0)
        this.definitions[section] = (this.definitions[section] ?? 0) + items.length
    }
    for (const { name } of document.users) this.users.push(name)
    for (const { name } of document.vhosts) this.vhosts.push(name)
    for (const queue of document.queues) this.queue(queue).type = queue.arguments['x-queue-type']
    return true
  }
}

function messagesInEntries(data: Buffer): number {
  let messages = 0
  for (let at = 0; at + ENTRY_FIXED_BYTES <= data.length;) {
    const recordBytes = data.readUInt32BE(at)
    if (recordBytes > 0) messages += 1
    at += ENTRY_FIXED_BYTES + recordBytes + data.readUInt32BE(at + 4)
  }
  return messages
}

function messagesInChunks(data: Buffer): number {
  let messages = 0
  for (let at = 0; at + CHUNK_HEADER_BYTES <= data.length; at += chunkBytes(data, at))
    messages += chunkRecords(data, at)
  return messages
}
