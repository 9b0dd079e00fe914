/** The sockets of one I/O thread, from their arrival to their close. */
import type { Socket } from 'node:net'
import { assertNever, Fifo, type LogFields, present } from '@warren/kernel'
import { CertificateCopy, TrustedProxies } from '@warren/platform/client-sockets'
import { OpenSocket, type ReadOptions } from '../sockets/open-socket.ts'
import type { Endpoints } from '../sockets/proxy-header.ts'
import { SocketOpener } from '../sockets/socket-opener.ts'
import { type RelayHost, SocketRelay } from './socket-relay.ts'
import { type LinkEnd, type LinkHandler, type LinkTiming, ThreadLink } from './thread-link.ts'
import { ADMISSION, type FromThread, PING, READY, type ThreadListener, type ToThread } from './thread-messages.ts'

/** A connection can exceed its window by one read. The ring joins successive reads. */
const READ_BYTES = 65_536
/** Well below the second after which the main thread takes a client for stalled. */
const PROGRESS_MS = 200
/** Handshakes pause while the main thread is further behind, because their logins would only outlast the clients' timeouts. */
const MAIN_LAG_MS_MAX = 5

interface RelayThread {
  /** Hot path. See `ThreadHeap`. */
  allocated(bytes: number): void
  /** The node is short of memory. */
  collect(): void
  /** Called after `stop`, when all sockets have closed. */
  stopped(): void
}

interface Listener {
  readonly opener: Promise<SocketOpener>
  readonly certificates: CertificateCopy | undefined
  readonly readOptions: ReadOptions
}

/** A socket before the end of its handshakes. */
type Opening = { readonly socket: Socket; admitted: ((isAdmitted: boolean) => void) | undefined }

export class RelayServer implements LinkHandler<ToThread>, RelayHost {
  readonly link: ThreadLink<ToThread, FromThread>
  readonly inputWindow: Int32Array
  readonly #thread: RelayThread
  readonly #readBuffer = Buffer.allocUnsafeSlow(READ_BYTES)
  readonly #listeners = new Map<number, Listener>()
  readonly #openings = new Map<number, Opening>()
  readonly #relays = new Map<number, SocketRelay>()
  readonly #watched = new Set<SocketRelay>()
  #progressTimer: NodeJS.Timeout | undefined = undefined
  /** The TLS handshakes that wait. One begins in each iteration, so that established clients are served between them. */
  readonly #tasks = new Fifo<() => void>()
  #isTaskScheduled = false
  /** When the unanswered `PING` was sent. */
  #pingAtMs: number | undefined = undefined
  /** The new sockets since the last `READY`. */
  #arrivals = 0
  #isStopping = false

  constructor(end: LinkEnd, timing: LinkTiming, inputWindow: Int32Array, thread: RelayThread) {
    this.link = new ThreadLink(end, this, timing)
    this.inputWindow = inputWindow
    this.#thread = thread
  }

  /** Hot path. A late record finds no connection, because the main thread does not reuse an id soon. */
  take(id: number, kind: number, value: number, start: number, bytes: number): void {
    if (kind === ADMISSION) this.#openings.get(id)?.admitted?.(value === 1)
    else if (kind !== PING) this.#relays.get(id)?.take(kind, value, start, bytes)
    else {
      this.#pingAtMs = undefined
      this.#scheduleTask()
    }
  }

  message(message: ToThread): void {
    switch (message.kind) {
      case 'listener':
        this.#listeners.set(message.listener, this.#createListener(message.listener, message.settings))
        break
      case 'renewed':
        this.#listener(message.listener).certificates?.renew(message.certificates)
        break
      case 'accepted':
        this.#open(message.id, this.#listener(message.listener), message.socket, message.endpoints)
        break
      case 'moved':
        this.relay(message.id, new OpenSocket(message.socket), this.#listener(message.listener).readOptions)
        break
      case 'collect':
        this.#thread.collect()
        break
      case 'stop':
        this.#stop()
        break
      default:
        assertNever(message)
    }
  }

  socketLost(id: number): void {
    this.link.post({ kind: 'lost', id })
  }

  relay(id: number, socket: OpenSocket, options: ReadOptions): void {
    const relay = new SocketRelay(this, id, socket)
    this.#relays.set(id, relay)
    relay.start(options)
  }

  watch(relay: SocketRelay): void {
    this.#watched.add(relay)
    this.#progressTimer ??= setTimeout(() => {
      const watched = [...this.#watched]
      this.#watched.clear()
      this.#progressTimer = undefined
      for (const each of watched) if (each.reportProgress()) this.watch(each)
    }, PROGRESS_MS)
  }

  allocated(bytes: number): void {
    this.#thread.allocated(bytes)
  }

  forget(id: number): void {
    this.#relays.delete(id)
    this.#checkStopped()
  }

  #listener(number: number): Listener {
    return present(this.#listeners.get(number), 'LINK-1: a listener precedes its sockets')
  }

  #createListener(listener: number, settings: ThreadListener): Listener {
    const { link } = this
    const { proxyTimeoutMs, sendTimeoutMs, tls, webSocket, proxies } = settings
    const certificates =
      tls &&
      new CertificateCopy(tls.certificates, (fingerprints) =>
        link.post({ kind: 'clientChain', listener, fingerprints }),
      )
    const logAt = (level: 'debug' | 'warn') => (text: string, fields?: LogFields) =>
      link.post({ kind: 'log', level, text, fields })
    const opener = SocketOpener.create(
      {
        proxyTimeoutMs,
        tls: tls && certificates && { ...tls, keeper: certificates },
        webSocket: webSocket && { ...webSocket, ...(proxies && { proxies: new TrustedProxies(proxies) }) },
      },
      {
        log: { debug: logAt('debug'), warn: logAt('warn') },
        scheduler: { defer: (_source, task) => this.#defer(task), charge: () => undefined },
        refused: (refusal) => link.post({ kind: 'refused', listener, refusal }),
      },
    )
    return { opener, certificates, readOptions: { readBuffer: this.#readBuffer, sendTimeoutMs } }
  }

  #open(id: number, { opener, readOptions }: Listener, socket: Socket, own: Endpoints): void {
    const { link } = this
    const opening: Opening = { socket, admitted: undefined }
    this.#openings.set(id, opening)
    socket.on('error', () => undefined) // 'close' follows.
    socket.once('close', () => {
      if (this.#openings.delete(id)) link.post({ kind: 'closed', id })
      this.#checkStopped()
    })
    const open = (loaded: SocketOpener): void => {
      // The client's hello is read in the next iteration and queued at its end, so the handshake precedes this task.
      setImmediate(() => setImmediate(this.#countArrival))
      if (socket.destroyed) return
      loaded.open(socket, own, {
        readmit: (endpoints, address, done) => {
          opening.admitted = done
          link.post({ kind: 'readmit', id, endpoints, address })
        },
        opened: (opened, facts) => {
          if (!this.#openings.delete(id)) return void opened.stream.destroy()
          link.post({ kind: 'opened', id, facts })
          this.relay(id, opened, readOptions)
        },
      })
    }
    void opener.then(open)
  }

  readonly #countArrival = (): void => {
    this.#arrivals += 1
    this.#scheduleTask()
  }

  #defer(task: () => void): void {
    this.#tasks.push(task)
    this.#scheduleTask()
  }

  /** The main thread sends a crowd only as fast as it gets `READY`, which waits for the queued handshakes. */
  #scheduleTask(): void {
    if (this.#isTaskScheduled) return
    this.#isTaskScheduled = true
    setImmediate(() => {
      this.#isTaskScheduled = false
      // The answer schedules the task again.
      if (this.#pingAtMs !== undefined && performance.now() - this.#pingAtMs > MAIN_LAG_MS_MAX) return
      this.#runTask()
      if (this.#tasks.size > 0) this.#scheduleTask()
      else if (this.#arrivals > 0) {
        this.link.send(0, READY, this.#arrivals)
        this.#arrivals = 0
      }
    })
  }

  #runTask(): void {
    const task = this.#tasks.shift()
    if (task === undefined) return
    if (this.#pingAtMs === undefined) {
      this.#pingAtMs = performance.now()
      this.link.send(0, PING)
    }
    task()
  }

  /** The broker has stopped, so the remaining sockets have had their last output. */
  #stop(): void {
    this.#isStopping = true
    for (const { socket } of this.#openings.values()) socket.destroy()
    for (const relay of this.#relays.values()) relay.destroy(false)
    this.#checkStopped()
  }

  #checkStopped(): void {
    if (this.#isStopping && this.#openings.size + this.#relays.size === 0) this.#thread.stopped()
  }
}
