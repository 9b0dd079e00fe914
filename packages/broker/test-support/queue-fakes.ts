/** Records, messages and small fakes for tests of a single part of a queue, without a cluster. */

import { ByteWriter, contentBodyBytes, encodeContent, type PlainTable, plainToTable } from '@warren/codec'
import {
  type Log,
  type LogFields,
  type LogIndex,
  MessageRef,
  NO_TTL,
  type NodeId,
  type NodeName,
  present,
  type QueueName,
  type QueueUid,
  type VhostName,
} from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES as featureFlags, Metadata, type QueueRecord } from '@warren/model'
import { QueueMachine } from '@warren/queue'
import type { LocalRequest } from '../src/queue-operations.ts'
import type { Note } from '../src/queues/records/notes/note-kinds.ts'

export const [A, B, C] = ['a', 'b', 'c'] as [NodeId, NodeId, NodeId]

/** Applies a command as the next entry, and returns its index. */
export function applyTo(metadata: Metadata, command: Command): number {
  const index = metadata.appliedIndex + 1
  metadata.apply(index, { proposer: 'test/1', sequence: index, floor: 0, command })
  return index
}

/** The running nodes `A`, `B` and `C`, and the durable queue `q`, which `A` leads. */
export function metadataWithQueue(declared: PlainTable = {}): { metadata: Metadata; record: QueueRecord } {
  const metadata = new Metadata()
  applyTo(metadata, { kind: 'bootstrap', clusterName: 'test', guestPasswordHash: '', featureFlags })
  for (const id of [A, B, C]) {
    const host = { host: id, clusterPort: 1 }
    applyTo(metadata, { kind: 'addMember', id, name: `n@${id}` as NodeName, role: 'disc', ...host })
    const node = { node: id, incarnation: 1 as never, amqpPort: 2, version: '0', reachableNodes: [], featureFlags }
    applyTo(metadata, { kind: 'nodeUp', ...node, ...host })
  }
  const uid = applyTo(metadata, {
    kind: 'declareQueue',
    vhost: '/' as VhostName,
    name: 'q' as QueueName,
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: false,
    arguments: plainToTable(declared),
    leader: A,
    mirrors: [],
  })
  return { metadata, record: present(metadata.queueByUid(uid as QueueUid)) }
}

export function settingsOf(declared: PlainTable): QueueRecord['settings'] {
  return metadataWithQueue(declared).record.settings
}

const PLAIN_RECORD = metadataWithQueue().record

export type RecordChanges = {
  readonly [Key in Exclude<keyof QueueRecord, 'settings'>]?: Unbranded<QueueRecord[Key]>
} & {
  readonly settings?: Partial<QueueRecord['settings']>
}
type Unbranded<Value> = Value extends number ? number : Value extends string ? string : Value

/** `record`, or the record of `metadataWithQueue`, with some fields and settings replaced. */
export function recordWith(changes: RecordChanges = {}, record = PLAIN_RECORD): QueueRecord {
  const settings = changes.settings === undefined ? record.settings : { ...record.settings, ...changes.settings }
  return { ...record, ...changes, settings } as QueueRecord
}

export class FakeNotes extends Map<string, string> {
  startingWith(prefix: string): [string, string][] {
    return [...this].filter(([key]) => key.startsWith(prefix))
  }
}

/** The notes and messages of a queue, as deduplication sees them. */
export class NotedQueue {
  record: QueueRecord
  nextIndex = 1 as LogIndex
  readonly notes = new FakeNotes()
  /** Each call of `note`. */
  readonly written: Note[] = []
  /** The indexes of the messages in the queue. */
  readonly stored = new Set<number>()

  constructor(record = PLAIN_RECORD) {
    this.record = record
  }

  note(key: string, text: string): void {
    this.written.push([key, text])
    if (text === '') this.notes.delete(key)
    else this.notes.set(key, text)
  }

  holds(index: LogIndex): boolean {
    return this.stored.has(index)
  }

  /** Stores a message at `nextIndex`. */
  append(): void {
    this.stored.add(this.nextIndex)
    this.nextIndex = (this.nextIndex + 1) as LogIndex
  }
}

/** A machine that passes its deliveries to the consumers' sinks, without content. */
export function plainMachine(deliver: (index: LogIndex, request: LocalRequest) => void): QueueMachine<LocalRequest> {
  return new QueueMachine<LocalRequest>({
    host: { deliver: ({ request }, index) => deliver(index, request), gone() {}, returned() {} },
    singleActiveConsumer: false,
  })
}

export function contentOf(headers: PlainTable = {}, exchange = '', bodyBytes = 10): Buffer {
  const writer = new ByteWriter()
  const properties = { headers: plainToTable(headers) }
  encodeContent({ exchange, routingKey: 'key', properties, body: Buffer.alloc(bodyBytes) }, writer)
  return writer.toBuffer()
}

export function messageOf(content = contentOf(), isPersistent = true): MessageRef {
  const message = new MessageRef()
  message.begin(content, 0, content.length, isPersistent, contentBodyBytes(content, 0), 0, NO_TTL)
  return message
}

export function withId(id: string, exchange = ''): MessageRef {
  return messageOf(contentOf({ 'x-deduplication-header': id }, exchange))
}

/** A log that keeps its lines as `[level, text, fields]`. */
export class LineLog implements Log {
  readonly lines: (readonly [string, string, LogFields | undefined])[] = []

  debug(): void {}
  info(text: string, fields?: LogFields): void {
    this.lines.push(['info', text, fields])
  }
  warn(text: string, fields?: LogFields): void {
    this.lines.push(['warn', text, fields])
  }
  error(text: string, fields?: LogFields): void {
    this.lines.push(['error', text, fields])
  }
  scope(): Log {
    return this
  }
}
