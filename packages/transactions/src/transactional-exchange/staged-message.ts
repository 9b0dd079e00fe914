/**
 * The entries of a vhost's commit queue. A staged message is wrapped in an entry whose body has the names and uids of its
 * targets as JSON, a line feed, and the message's record.
 */

import type { PeekedMessage } from '@warren/broker'
import { takeContent } from '@warren/broker'
import {
  ByteWriter,
  contentFrontEnd,
  contentRoutingKey,
  encodeContent,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  longstr,
  readU32,
} from '@warren/codec'
import { contentStartOf, isRecord, MessageRef, type QueueName, type QueueUid, type VhostName } from '@warren/kernel'
import {
  type Metadata,
  type QueueRecord,
  TRANSACTION_ID,
  TRANSACTION_OUTCOME,
  type TransactionOutcome,
} from '@warren/model'
import { withBuffer } from './with-buffer.ts'

type BufferSource = Parameters<typeof withBuffer>[0]

/** The routing key of each staged message of a commit but the first. */
const CONTINUATION = 'continued'

/**
 * The targets are an array of names, whose last item is an array of this tag and the uids. The reserved prefix
 * ensures that no queue has the tag as its name.
 */
const UIDS_TAG = 'amq.uids'

/** Entries of earlier versions have no uid. */
export type StagedTarget = readonly [name: QueueName, uid?: QueueUid]

type Content = Pick<PeekedMessage, 'source' | 'contentStart' | 'contentEnd'>
type Unstaged<Entry> = Entry & Pick<HeldMessage, 'recordStart' | 'targets'>

export interface HeldMessage extends PeekedMessage {
  /** Only for a staged message, which was routed when it was published. */
  readonly targets?: readonly StagedTarget[]
}

export function stagedEntry(
  pool: BufferSource,
  head: { readonly id: string; readonly isFirst: boolean; readonly targets: readonly QueueRecord[] },
  message: MessageRef,
): Buffer {
  const names = `${encodeTargets(head.targets)}\n`
  const bytes = Buffer.byteLength(names) + message.recordBytes
  return withBuffer(pool, bytes, (body) => {
    message.write(body, body.write(names))
    return transactionEntry(head.id, undefined, '', head.isFirst ? '' : CONTINUATION, body.subarray(0, bytes))
  })
}

export function decisionEntry(id: string, outcome: TransactionOutcome, exchange = ''): Buffer {
  return transactionEntry(id, outcome, exchange, '', Buffer.alloc(0))
}

function transactionEntry(
  id: string,
  outcome: TransactionOutcome | undefined,
  exchange: string,
  routingKey: string,
  body: Buffer,
): Buffer {
  const headers = [{ name: TRANSACTION_ID, value: longstr(id) }]
  if (outcome !== undefined) headers.push({ name: TRANSACTION_OUTCOME, value: longstr(outcome) })
  const content = new ByteWriter()
  encodeContent({ exchange, routingKey, properties: { headers, deliveryMode: 2 }, body }, content)
  return content.view()
}

export function entryMessage(entry: Buffer): MessageRef {
  const message = new MessageRef()
  takeContent(message, entry, 0, entry.length)
  return message
}

export function isContinuation({ source, contentStart }: MessageRef): boolean {
  return contentRoutingKey(source, contentStart) === CONTINUATION
}

/** Lends the message in an entry. It is undefined if the entry is malformed, as one from an edited backup may be. */
export function withUnstaged<Entry extends Content, Value>(
  pool: BufferSource,
  entry: Entry,
  use: (message: Unstaged<Entry> | undefined) => Value,
): Value {
  const { source, contentStart, contentEnd } = entry
  return withBuffer(pool, contentEnd - contentStart, (body) => {
    let bytes = 0
    for (let frame = contentFrontEnd(source, contentStart); frame < contentEnd;) {
      const payloadBytes = readU32(source, frame + FRAME_HEAD_BYTES - 4)
      bytes += source.copy(body, bytes, frame + FRAME_HEAD_BYTES, frame + FRAME_HEAD_BYTES + payloadBytes)
      frame += payloadBytes + FRAME_OVERHEAD_BYTES
    }
    return use(messageIn(entry, body.subarray(0, bytes)))
  })
}

function messageIn<Entry extends Content>(entry: Entry, source: Buffer): Unstaged<Entry> | undefined {
  const recordStart = source.indexOf('\n') + 1
  const targets = parseTargets(source.toString('utf8', 0, recordStart))
  if (targets === undefined || !isRecord(source, recordStart, source.length)) return undefined
  const contentStart = contentStartOf(source, recordStart)
  return { ...entry, source, recordStart, contentStart, contentEnd: source.length, targets }
}

/**
 * The queues that exist for these targets (`StagedCommit`, STAGED-5). A merge can give a queue a new uid, so the name
 * applies if the uid is unknown. Undefined if a target is unknown, unless the metadata `isFresh`.
 */
export function queuesOf(
  targets: readonly StagedTarget[],
  metadata: Metadata,
  vhost: VhostName,
  isFresh: boolean,
): readonly QueueRecord[] | undefined {
  const queues = new Set<QueueRecord>()
  for (const [name, uid] of targets) {
    const known = uid === undefined ? metadata.queue(vhost, name) : metadata.queueByUid(uid)
    if (known === undefined && !isFresh) return undefined
    const queue = known?.vhost === vhost ? known : metadata.queue(vhost, name)
    if (queue !== undefined) queues.add(queue)
  }
  return [...queues]
}

export function encodeTargets(queues: readonly QueueRecord[]): string {
  return JSON.stringify([...queues.map(({ name }) => name), [UIDS_TAG, ...queues.map(({ uid }) => uid)]])
}

export function parseTargets(text: string): readonly StagedTarget[] | undefined {
  try {
    const targets: unknown = JSON.parse(text)
    if (!Array.isArray(targets)) return undefined
    const [, ...uids]: unknown[] = Array.isArray(targets.at(-1)) ? targets.pop() : []
    // The values are only looked up.
    return targets.map((name, at) =>
      at < uids.length ? [String(name) as QueueName, Number(uids[at]) as QueueUid] : [String(name) as QueueName],
    )
  } catch {
    return undefined
  }
}
