/** Chunks, and stand-ins for the network and for a stream, for tests of one part of `streams/`. */

import { crc32 } from 'node:zlib'
import type { ChunkListener, Stream } from '@warren/broker'
import { SlowPeers } from '@warren/broker'
import type { ProposeDone } from '@warren/cluster'
import { ChunkBuilder, chunkBytes, chunkEndOffset, EntryCursor, type TrackingEntry } from '@warren/codec'
import { type Fake, fake, ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES, type QueueRecord } from '@warren/model'
import { NodeMemory } from '@warren/resources'
import { vi } from 'vitest'
import type { StreamNetwork } from '../src/protocol/stream-network.ts'
import { DEFAULT_STREAM_LIMITS } from '../src/replica/stream-node.ts'

export { promisesSettled } from '@warren/fakes'

export function simpleEntry(message: string | Buffer): Buffer {
  const entry = Buffer.concat([Buffer.alloc(4), Buffer.from(message)])
  entry.writeUInt32BE(entry.length - 4)
  return entry
}

/** The data is not compressed, whatever `compression` says. */
export function subBatch(texts: readonly string[], compression = 0): Buffer {
  const data = Buffer.concat(texts.map(simpleEntry))
  const header = Buffer.alloc(11, 0x80 | (compression << 4))
  header.writeUInt16BE(texts.length, 1)
  header.writeUInt32BE(data.length, 3)
  header.writeUInt32BE(data.length, 7)
  return Buffer.concat([header, data])
}

export function idsOf(...ids: (number | bigint)[]): Buffer {
  const bytes = Buffer.alloc(8 * ids.length)
  for (const [i, id] of ids.entries()) bytes.writeBigUInt64BE(BigInt(id), 8 * i)
  return bytes
}

/** Each entry is a whole entry, a text, or a text and a filter value with `#` between them. */
export function chunkOf(
  firstOffset: number,
  entries: readonly (string | Buffer)[],
  tracking: readonly TrackingEntry[] = [],
): Buffer {
  const builder = new ChunkBuilder()
  for (const content of entries) {
    const [text, filter] = typeof content === 'string' ? content.split('#') : []
    const entry = typeof content === 'string' ? simpleEntry(text ?? '') : content
    builder.addEntry(entry, 0, entry.length)
    if (filter !== undefined) builder.setFilter(Buffer.from(filter), 0, filter.length)
  }
  for (const entry of tracking) builder.track(entry)
  return builder.seal({ epoch: 1, firstIndex: firstOffset, firstOffset, timeMs: 0 }, crc32)
}

/** The entries of the chunks, written as for `chunkOf`. A sub-batch is its number of messages in brackets. */
export function textsOf(chunks: Buffer): string[] {
  const texts: string[] = []
  for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
    for (const entry = new EntryCursor().open(chunks, at); entry.next();) {
      const text = entry.isSubBatch ? `[${entry.records}]` : chunks.toString('latin1', entry.start, entry.end)
      texts.push(entry.filterStart < 0 ? text : `${text}#${entry.filterValue()}`)
    }
  }
  return texts
}

/** The record of a stream that node a leads, with b and c in sync. */
export function streamRecord(more = {}) {
  return fake<QueueRecord>({
    uid: 7,
    vhost: '/',
    name: 's',
    state: 'running',
    epoch: 2,
    epochs: [],
    leader: 'a',
    mirrors: ['b', 'c'],
    mirrorsChangedAt: 1,
    syncSet: ['a', 'b', 'c'],
    quorum: [],
    parted: [],
    settings: { type: 'stream', stream: { segmentBytes: 1_000_000 }, values: {} },
    ...more,
  })
}

/** Records what a `StreamNetwork` would send. */
class FakeNetwork implements Fake<StreamNetwork> {
  readonly sent: object[] = []
  readonly questions: object[] = []
  readonly unreachable = new Set<string>()
  readonly congested = new Set<string>()
  readonly #tasks: (() => void)[] = []

  later(task: () => void): void {
    this.#tasks.push(task)
  }

  endTurn(): void {
    while (this.#tasks.length > 0) this.#tasks.shift()?.()
  }

  isSelf(node: string): boolean {
    return node === 'a'
  }

  isOpen(node: string): boolean {
    return !this.unreachable.has(node)
  }

  mustWait(node: string): boolean {
    return this.congested.has(node)
  }

  send(to: string, _address: unknown, message: object, bytes?: Buffer): void {
    this.sent.push({ to, ...message, bytes })
  }

  replyTo(to: string, _uid: number, id: number) {
    return (result: unknown, bytes?: Buffer) => this.sent.push({ to, kind: 'reply', id, result, bytes })
  }

  askNode(node: string, _uid: number, question: object, answer: unknown): void {
    this.questions.push({ node, question, answer })
  }
}

/** For a node whose peers are never late. */
export function healthyPeers(time: ManualTime): SlowPeers {
  return new SlowPeers(
    fake({ clock: time, timers: time, turn: {}, metadata: { current: { member: () => undefined } } }),
  )
}

/** The parts of the `StreamNode` of node a. `proposals` stay open until the test calls their `done`. */
export function fakeNode() {
  const time = new ManualTime()
  const proposals: (Command & { done: ProposeDone })[] = []
  const stopped = new Set<string>()
  return {
    nodeId: 'a',
    incarnation: 5,
    refusals: { record() {} },
    crc32,
    time,
    clock: time,
    timers: time,
    network: new FakeNetwork(),
    slowPeers: healthyPeers(time),
    limits: { ...DEFAULT_STREAM_LIMITS },
    account: new NodeMemory(time).open(),
    log: { ...SILENT_LOG, warn: vi.fn(), error: vi.fn() },
    proposals,
    stopped,
    metadata: {
      propose: (command: Command, done: ProposeDone) => proposals.push({ ...command, done }),
      isStored: () => true,
      reachable: (node: string) => !stopped.has(node),
      current: {
        sites: {},
        featureFlags: new Set(FEATURE_FLAG_NAMES),
        includes: () => true,
        member: (node: string) => ({ running: !stopped.has(node) }),
      },
    },
  }
}

/** A stream to read from. Each element of `batches` is what one `read` returns. */
export class FakeStream implements Fake<Stream> {
  committed = { index: 0, endOffset: 0, chunkOffset: -1 }
  readonly record = streamRecord()
  readonly counts = { delivered: 0, acknowledged: 0 }
  readonly listeners = new Set<ChunkListener>()
  /** The offsets at which readers were opened. */
  readonly opened: number[] = []
  batches: Buffer[]
  /** Readers jump to this offset when they have no batch. */
  firstOffset = 0
  isStalled = false
  isDeleted = false
  unreleased = 0

  constructor(...batches: Buffer[]) {
    this.batches = batches
  }

  openReader(offset: number, listener: ChunkListener) {
    this.opened.push(offset)
    this.listeners.add(listener)
    const reader = {
      nextOffset: offset,
      largeBytes: 0,
      finishBatch() {},
      close: () => this.listeners.delete(listener),
      read: () => {
        if (this.isStalled) return undefined
        const bytes = this.batches.find((batch) => endOf(batch) > reader.nextOffset)
        reader.nextOffset = Math.max(reader.nextOffset, bytes === undefined ? this.firstOffset : endOf(bytes))
        if (bytes === undefined) return undefined
        this.unreleased += 1
        return { bytes, release: () => (this.unreleased -= 1) }
      },
    }
    return reader
  }

  get endOffset(): number {
    return Math.max(this.firstOffset, ...this.batches.map(endOf))
  }

  wakeReaders(): void {
    this.isStalled = false
    for (const listener of [...this.listeners]) listener.readable()
  }
}

function endOf(chunks: Buffer): number {
  let end = 0
  for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) end = chunkEndOffset(chunks, at)
  return end
}
