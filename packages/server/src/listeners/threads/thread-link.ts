/**
 * One end of the link between the main thread and an I/O thread: a ring in each direction, and a port for messages.
 *
 * LINK-1 Records and messages arrive in the order in which they were sent. Each message has a record, at which the
 * receiver takes it from the port.
 * LINK-2 The main thread never waits for an I/O thread, and always empties its incoming ring. So an I/O thread can
 * block at a full ring, which stops all its reading at once, without a deadlock.
 * LINK-3 A transfer counts only when its receiver has the socket. If the socket's message is missing or unreadable, the
 * receiver reports that connection as lost, and the later messages keep their places.
 */
import type { Socket } from 'node:net'
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import { Fifo, present } from '@warren/kernel'
import { transferSocket } from '../sockets/socket-internals.ts'
import { createRing, type RecordTaker, type RingMemory, RingReader, RingWriter } from './ring.ts'
import { MESSAGE, SOCKET } from './thread-messages.ts'

/** The most that one iteration of the event loop takes from a ring, so that timers and other nodes are served too. */
const READ_RECORDS_MAX = 256
const READ_BYTES_MAX = 524_288

export interface LinkEnd {
  readonly incoming: RingMemory
  readonly outgoing: RingMemory
  readonly port: MessagePort
}

export interface LinkHandler<Incoming> extends RecordTaker {
  message(message: Incoming): void
  /** LINK-3. Called in place of `message`. */
  socketLost(id: number): void
  /** The ring has space again, after `trySend` has returned false. */
  drained?(): void
}

export interface LinkTiming {
  /** Chooses the moment at which the other thread sees a batch of records. */
  readonly later: (publish: () => void) => void
  /** Only an I/O thread has it. Returns when the other end has read from the full ring. */
  readonly block?: (writer: RingWriter) => void
}

export function createLinkEnds(newRing: () => RingMemory = createRing): readonly [LinkEnd, LinkEnd] {
  const [first, second] = [newRing(), newRing()]
  const { port1, port2 } = new MessageChannel()
  return [
    { incoming: first, outgoing: second, port: port1 },
    { incoming: second, outgoing: first, port: port2 },
  ]
}

export class ThreadLink<Incoming extends object, Outgoing> implements RecordTaker {
  /** The memory to which `start` of an incoming record refers. */
  readonly incomingBytes: Buffer
  readonly recordBytesMax: number
  readonly #reader: RingReader
  readonly #writer: RingWriter
  readonly #port: MessagePort
  readonly #handler: LinkHandler<Incoming>
  readonly #timing: LinkTiming
  /** The main thread's records without bytes for which the ring had no space. */
  readonly #unsent = new Fifo<readonly [id: number, kind: number, value: number]>()
  /** LINK-3. The message that was found in the place of a missing one. Its own record is still to come. */
  #early: Incoming | undefined = undefined
  #isFull = false
  #isPublishScheduled = false
  #isClosed = false

  constructor({ incoming, outgoing, port }: LinkEnd, handler: LinkHandler<Incoming>, timing: LinkTiming) {
    this.#reader = new RingReader(incoming)
    this.#writer = new RingWriter(outgoing)
    this.incomingBytes = this.#reader.bytes
    this.recordBytesMax = this.#writer.recordBytesMax
    this.#port = port
    this.#handler = handler
    this.#timing = timing
  }

  /** `trySend` would return false. */
  get isFull(): boolean {
    return this.#isFull
  }

  /** Reads the incoming ring from now on. After a batch it looks once more before it sleeps, because a wake-up is slow. */
  readonly listen = (): void => {
    if (this.#isClosed) return
    if (this.read(READ_RECORDS_MAX)) setImmediate(this.listen)
    else this.#reader.whenReadable(this.listen)
  }

  /** Returns false if there was no record. */
  read(recordsMax: number): boolean {
    return this.#reader.read(this, recordsMax, READ_BYTES_MAX)
  }

  /** For `RingReader`. */
  take(id: number, kind: number, value: number, start: number, bytes: number): void {
    if (kind === MESSAGE) this.#handler.message(present(this.#nextMessage(), 'LINK-1: a message precedes its record'))
    else if (kind === SOCKET) this.#takeSocket(id)
    else this.#handler.take(id, kind, value, start, bytes)
  }

  #nextMessage(): Incoming | undefined {
    const message = this.#early ?? receiveMessageOnPort(this.#port)?.message
    this.#early = undefined
    return message
  }

  #takeSocket(id: number): void {
    let message: Incoming | undefined
    try {
      message = this.#nextMessage()
    } catch {
      message = undefined // Node.js could not rebuild a socket. If it was a later one, its record finds it missing too.
    }
    if (message !== undefined && 'socket' in message && 'id' in message && message.id === id) {
      this.#handler.message(message)
      return
    }
    this.#early = message
    this.#handler.socketLost(id)
  }

  /** Hot path. Sends a record without bytes. */
  send(id: number, kind: number, value = 0): void {
    const { block } = this.#timing
    while (this.#isFull || !this.#writer.put(id, kind, value)) {
      if (block === undefined) {
        this.#unsent.push([id, kind, value])
        this.#awaitSpace()
        return
      }
      block(this.#writer)
    }
    this.#publishSoon()
  }

  /** Hot path. Sends at most `recordBytesMax`. Returns false if the ring is full, but never on an I/O thread. */
  trySend(id: number, kind: number, value: number, source: Buffer, start: number, bytes: number): boolean {
    const { block } = this.#timing
    while (this.#isFull || !this.#writer.putBytes(id, kind, value, source, start, bytes)) {
      if (block === undefined) {
        this.#awaitSpace()
        return false
      }
      block(this.#writer)
    }
    // The other thread can begin with a large batch while this one continues.
    if (this.#writer.unpublishedBytes >= this.recordBytesMax) this.#writer.publish()
    else this.#publishSoon()
    return true
  }

  post(message: Outgoing): void {
    this.#port.postMessage(message)
    this.send(0, MESSAGE)
  }

  /** Returns the reason if the socket stays on this thread. */
  postSocket(message: Outgoing & { readonly id: number; readonly socket: Socket }): string | undefined {
    const failure = transferSocket(this.#port, message)
    if (failure === undefined) this.send(message.id, SOCKET)
    return failure
  }

  close(): void {
    this.#isClosed = true
    this.#port.close()
    this.#reader.endWait()
    this.#writer.endWait()
  }

  #publishSoon(): void {
    if (this.#isPublishScheduled) return
    this.#isPublishScheduled = true
    this.#timing.later(this.#publish)
  }

  readonly #publish = (): void => {
    this.#isPublishScheduled = false
    this.#writer.publish()
  }

  #awaitSpace(): void {
    if (this.#isFull) return
    this.#isFull = true
    this.#writer.whenSpace(this.#sendUnsent)
  }

  readonly #sendUnsent = (): void => {
    if (this.#isClosed) return
    for (let record = this.#unsent.peek(); record !== undefined; record = this.#unsent.peek()) {
      if (!this.#writer.put(...record)) {
        this.#writer.whenSpace(this.#sendUnsent)
        return
      }
      this.#unsent.shift()
    }
    this.#isFull = false
    this.#publishSoon()
    this.#handler.drained?.()
  }
}
