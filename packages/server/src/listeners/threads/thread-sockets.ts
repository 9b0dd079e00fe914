/**
 * The main thread's table of the connections of one I/O thread.
 *
 * THREADSOCKETS-1 No byte reaches another connection. An id stays taken until the thread's last message for it, and is
 * used again only after a billion others, when no ring can still hold one of its records.
 */
import type { Socket } from 'node:net'
import { assertNever } from '@warren/kernel'
import type { SocketEvents } from '../sockets/open-socket.ts'
import type { Endpoints } from '../sockets/proxy-header.ts'
import type { SocketFacts } from '../sockets/socket-opener.ts'
import { type RingHost, RingSocket } from './ring-socket.ts'
import { type LinkEnd, type LinkHandler, type LinkTiming, ThreadLink } from './thread-link.ts'
import type { ThreadMemory } from './thread-memory.ts'
import { ADMISSION, type FromThread, PING, READY, type SocketMessage, type ToThread } from './thread-messages.ts'

/** V8 stores integers below this without an allocation. */
const ID_LIMIT = 2 ** 30
/** Most pauses end with the next turn, and the thread should read ahead during those. */
const BRIEF_PAUSE_MS = 10
const LOST = 'the socket was lost on its way to another thread'

/** The main thread's part of a connection whose socket is on an I/O thread. */
export interface ThreadClient extends SocketEvents {
  /** See `SocketOwner`. Returns whether the client may continue. */
  isReadmitted(endpoints: Endpoints, address: string | undefined): boolean
  openedOnThread(socket: RingSocket, facts: SocketFacts): void
  /** Whether the connection could continue on another socket at this moment. */
  readonly canChangeSocket: boolean
  returned(socket: Socket): void
}

export interface ThreadEvents {
  message(message: Exclude<FromThread, SocketMessage>): void
  /** The thread has time for further new sockets. */
  ready(): void
}

type Entry = { readonly socket: RingSocket; readonly client: ThreadClient; readonly listener: number } & {
  /** The client's address, if the socket was passed on before its first byte. */
  readonly endpoints: Endpoints | undefined
}

export class ThreadSockets implements LinkHandler<FromThread>, RingHost {
  readonly link: ThreadLink<FromThread, ToThread>
  readonly memory: ThreadMemory
  readonly waitingForRing = new Set<RingSocket>()
  /** The new sockets for which the thread has not sent `READY` yet. */
  backlog = 0
  readonly #events: ThreadEvents
  readonly #entries = new Map<number, Entry>()
  /** The connections that began on the main thread, and can return to it. */
  readonly #moved = new Set<Entry>()
  /** The sockets that have paused since `#pauseTimer` was set. */
  readonly #paused = new Set<RingSocket>()
  #pauseTimer: NodeJS.Timeout | undefined = undefined
  #lastId = 0

  constructor(end: LinkEnd, timing: LinkTiming, memory: ThreadMemory, events: ThreadEvents) {
    this.link = new ThreadLink(end, this, timing)
    this.memory = memory
    this.#events = events
  }

  get count(): number {
    return this.#entries.size
  }

  /** Passes on a socket that has not been read, or refuses its client. */
  open(listener: number, socket: Socket, endpoints: Endpoints, client: ThreadClient): void {
    const { id } = this.add(listener, client, endpoints)
    const failure = this.link.postSocket({ kind: 'accepted', id, listener, socket, endpoints })
    if (failure === undefined) {
      this.backlog += 1
      return
    }
    socket.destroy()
    this.#refuse(id, listener, endpoints, failure)
  }

  /** Passes on a plain socket that is in use. Returns undefined if the socket stays on the main thread. */
  move(listener: number, socket: Socket, client: ThreadClient): RingSocket | undefined {
    const ringSocket = this.add(listener, client)
    const reason = this.link.postSocket({ kind: 'moved', id: ringSocket.id, listener, socket })
    if (reason === undefined) return ringSocket
    this.#remove(ringSocket.id)
    this.#events.message({ kind: 'transferFailed', reason })
    return undefined
  }

  /** `endpoints` are only for a socket that has not been read. */
  add(listener: number, client: ThreadClient, endpoints?: Endpoints): RingSocket {
    do this.#lastId = (this.#lastId + 1) % ID_LIMIT
    while (this.#entries.has(this.#lastId))
    const entry = { socket: new RingSocket(this, this.#lastId, client), client, listener, endpoints }
    this.#entries.set(this.#lastId, entry)
    if (endpoints === undefined) this.#moved.add(entry)
    return entry.socket
  }

  /** Asks for up to `countMax` of the moved sockets. One that is in use at this moment stays until a later call. */
  recall(countMax: number): void {
    const idle = this.#moved.values().filter(({ socket, client }) => socket.isIdle && client.canChangeSocket)
    for (const { socket } of idle.take(countMax)) socket.recall()
  }

  /** THREADMEMORY-3. The thread reads ahead during a brief pause, unless memory is scarce. */
  paused(socket: RingSocket): void {
    if (this.memory.isScarce) {
      socket.stopReading()
      return
    }
    this.#paused.add(socket)
    this.#pauseTimer ??= setTimeout(() => {
      this.#pauseTimer = undefined
      for (const each of this.#paused) each.stopReading()
      this.#paused.clear()
    }, BRIEF_PAUSE_MS).unref()
  }

  /** Hot path. */
  take(id: number, kind: number, value: number, start: number, bytes: number): void {
    if (kind === PING) this.link.send(0, PING)
    else if (kind !== READY) this.#entries.get(id)?.socket.take(kind, value, start, bytes)
    else {
      this.backlog -= value
      this.#events.ready()
    }
  }

  message(message: FromThread): void {
    if (!('id' in message)) {
      this.#events.message(message)
      return
    }
    const entry = this.#entries.get(message.id)
    if (entry === undefined) return
    const { socket, client } = entry
    switch (message.kind) {
      case 'readmit':
        this.link.send(socket.id, ADMISSION, Number(client.isReadmitted(message.endpoints, message.address)))
        break
      case 'opened':
        client.openedOnThread(socket, message.facts)
        break
      case 'closing':
        client.closing(message.cause, message.detail)
        break
      case 'returned':
        this.#returned(entry, message.socket)
        break
      case 'lost':
        this.#lost(entry)
        break
      case 'closed':
        this.#remove(socket.id)
        socket.closed(message.failure, message.cause)
        break
      default:
        assertNever(message)
    }
  }

  socketLost(id: number): void {
    this.message({ kind: 'lost', id })
  }

  /** The sockets take turns, because one that finds the ring full again goes to the end. */
  drained(): void {
    for (const socket of this.waitingForRing) {
      if (this.link.isFull) return
      this.waitingForRing.delete(socket)
      socket.pump()
    }
  }

  /** The thread has ended, and its sockets with it. */
  close(): void {
    this.link.close()
    for (const [id, { socket }] of this.#entries) {
      socket.destroy()
      this.message({ kind: 'closed', id })
    }
  }

  #returned(entry: Entry, socket: Socket | undefined): void {
    const { socket: ringSocket, client, listener } = entry
    const { id } = ringSocket
    if (socket === undefined) {
      ringSocket.stays(false)
      return
    }
    if (ringSocket.isIdle && client.canChangeSocket) {
      this.#remove(id)
      ringSocket.left()
      client.returned(socket)
      return
    }

    // The connection has become busy during the recall, so it can continue only on the I/O thread.
    const failure = this.link.postSocket({ kind: 'moved', id, listener, socket })
    if (failure === undefined) ringSocket.stays(true)
    else {
      socket.destroy()
      this.#closeEstablished(entry, failure)
    }
  }

  /** LINK-3. Only the connection whose socket has not arrived is closed. */
  #lost(entry: Entry): void {
    const { socket, listener, endpoints } = entry
    if (endpoints === undefined) {
      this.#closeEstablished(entry, LOST)
      return
    }
    this.#refuse(socket.id, listener, endpoints, LOST)
    this.backlog -= 1 // The thread sends no `READY` for this socket.
    this.#events.ready()
  }

  #refuse(id: number, listener: number, { peerHost, peerPort }: Endpoints, reason: string): void {
    const refusal = {
      event: 'connection refused',
      peer: `${peerHost}:${peerPort}`,
      reason,
      cause: 'countLimit',
    } as const
    this.#events.message({ kind: 'refused', listener, refusal })
    this.message({ kind: 'closed', id })
  }

  #closeEstablished({ socket, client }: Entry, reason: string): void {
    client.closing('countLimit', reason)
    this.#events.message({ kind: 'transferFailed', reason })
    this.message({ kind: 'closed', id: socket.id })
  }

  #remove(id: number): void {
    const entry = this.#entries.get(id)
    this.#entries.delete(id)
    if (entry !== undefined) this.#moved.delete(entry)
  }
}
