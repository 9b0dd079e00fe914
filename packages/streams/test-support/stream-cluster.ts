/** A `QueueCluster` with one stream, and the crashes, reads and raw appends that the tests of streams need. */
import { Sections } from '@warren/amqp10-codec'
import type { ChunkReader, Stream, StreamDone } from '@warren/broker'
import { chunkBytes, EntryCursor, type PlainTable } from '@warren/codec'
import type { MemoryDisk } from '@warren/fakes'
import type { NodeId, QueueUid } from '@warren/kernel'
import { QueueCluster, TestTracker } from '../../broker/test-support/queue-cluster.ts'
import { simpleEntry } from './stream-fakes.ts'

export class StreamCluster {
  readonly queues: QueueCluster
  readonly tracker = new TestTracker()
  uid: QueueUid
  readonly #crashed = new Set<string>()

  private constructor(queues: QueueCluster, uid: QueueUid) {
    this.queues = queues
    this.uid = uid
  }

  /** Each letter of `names` is a node, and the first leads the stream `s`. */
  static async open(names: string, more: PlainTable = {}): Promise<StreamCluster> {
    const queues = await QueueCluster.open(...names)
    const uid = await queues.declare('s', names.charAt(0), { arguments: { 'x-queue-type': 'stream', ...more } })
    return new StreamCluster(queues, uid)
  }

  stream(node: string): Stream {
    return this.queues.node(node).directory.streams.get(this.queues.record(node, this.uid))
  }

  /** Publishes each text over AMQP 0-9-1, in one turn. */
  async publish(node: string, ...texts: string[]): Promise<void> {
    for (const text of texts) this.queues.publish(node, [this.stream(node)], text, { tracker: this.tracker })
    await this.queues.quiet()
  }

  /** Appends one frame of raw entries. Each is an id and a text, or an id and a whole entry. */
  append(node: string, publisher: string, entries: readonly (readonly [bigint | number, string | Buffer])[]): void {
    const stream = this.stream(node)
    for (const [id, content] of entries) {
      const entry = typeof content === 'string' ? simpleEntry(content) : content
      const source = Buffer.concat([Buffer.alloc(8), entry])
      source.writeBigUInt64BE(BigInt(id))
      stream.append(publisher, source, 8, source.length, 0, -1, -1)
    }
    const seqNo = this.tracker.next()
    this.tracker.expect(seqNo, 1)
    stream.confirm(this.tracker, seqNo)
  }

  /** The value of a request, or the kind of its error, or `waiting`. */
  async ask<Value>(request: (done: StreamDone<Value>) => void): Promise<Value | string> {
    let answer: Value | string = 'waiting'
    request((result) => {
      answer = result.ok ? result.value : result.error.kind
    })
    await this.queues.quiet()
    return answer
  }

  tail(node: string, offset = 0): TestReader {
    return new TestReader(this.stream(node), offset)
  }

  /** All committed messages, as `offset:text`. */
  async read(node: string, offset = 0): Promise<string> {
    const reader = this.tail(node, offset)
    await this.queues.quiet()
    reader.close()
    return reader.text
  }

  async seconds(count: number): Promise<void> {
    for (let i = 0; i < count; i += 1) {
      this.queues.time.advance(1000)
      await this.queues.quiet()
    }
  }

  commit(command: object): Promise<void> {
    return this.queues.commit(command as never)
  }

  /** The directory of the node's log. */
  async logDisk(node: string): Promise<MemoryDisk> {
    return (await this.streamsDisk(node)).subdirectory(String(this.uid))
  }

  /** The test may damage the directory, so the node is exempt from the check of STREAM-2 from now on. */
  async streamsDisk(node: string): Promise<MemoryDisk> {
    this.queues.damaged.add(node as NodeId)
    return this.queues.node(node).dataDisk.subdirectory('streams')
  }

  /** Damages the message with this text on the node's disk. */
  async flipByte(node: string, text: string): Promise<void> {
    const file = [...(await this.logDisk(node)).files.values()].find((bytes) => bytes.includes(text))
    if (file === undefined) throw new Error(`no file of ${node} contains ${text}`)
    const at = file.indexOf(text)
    file[at] = file.readUInt8(at) ^ 1
  }

  hold(from: string, to: string): void {
    this.queues.network.port(from as NodeId).hold(to as NodeId)
  }

  async release(from: string, to: string): Promise<void> {
    this.queues.network.port(from as NodeId).release(to as NodeId)
    await this.queues.quiet()
  }

  /** Stops the node without a word to its peers, and declares it down. */
  async crash(name: string): Promise<void> {
    const node = this.queues.node(name)
    this.#crashed.add(name)
    this.queues.halt(name)
    await node.streams.store.close()
    await this.commit({ kind: 'nodeDown', node: name, incarnation: node.incarnation })
  }

  async restart(name: string): Promise<void> {
    this.#crashed.delete(name)
    const peers = this.queues.nodes.map(({ id }) => id).filter((id) => id !== name && !this.#crashed.has(id))
    await this.queues.reboot(name, this.queues.node(name).disk, { peers })
    await this.queues.quiet()
  }

  syncSet(node: string): string {
    return this.queues.record(node, this.uid).syncSet.toSorted().join('')
  }
}

/** Reads whenever there is something to read. */
export class TestReader {
  readonly messages: string[] = []
  readonly filterValues: (string | undefined)[] = []
  /** The number of entries in each chunk. */
  readonly chunks: number[] = []
  isDeleted = false
  readonly #reader: ChunkReader
  readonly #offset: number

  constructor(stream: Stream, offset: number) {
    this.#offset = offset
    const deleted = (): void => {
      this.isDeleted = true
    }
    this.#reader = stream.openReader(offset, { readable: () => this.#read(), deleted })
    this.#read()
  }

  get text(): string {
    return this.messages.join(' ')
  }

  close(): void {
    this.#reader.close()
  }

  #read(): void {
    for (let batch = this.#reader.read(); batch !== undefined; batch = this.#reader.read()) {
      for (let at = 0; at < batch.bytes.length; at += chunkBytes(batch.bytes, at)) this.#take(batch.bytes, at)
      batch.release()
    }
  }

  #take(buffer: Buffer, at: number): void {
    const entry = new EntryCursor().open(buffer, at)
    const sections = new Sections()
    let entries = 0
    while (entry.next()) {
      entries += 1
      if (entry.offset < this.#offset) continue
      const isMessage = sections.scan(buffer, entry.start, entry.end)
      const text = buffer.toString('latin1', isMessage ? entry.end - sections.dataBytes : entry.start, entry.end)
      this.messages.push(`${entry.offset}:${text.trim()}`)
      this.filterValues.push(entry.filterValue())
    }
    if (entries > 0) this.chunks.push(entries)
  }
}
