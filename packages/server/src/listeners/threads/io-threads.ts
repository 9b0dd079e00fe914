/**
 * A node's I/O threads (decision 0150). They own the sockets of TLS clients, and those of plain clients while the main
 * thread is busy. They start when the first of these needs them, and stop with the application.
 */
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { assertNever, type Log, present, type Timer } from '@warren/kernel'
import { type CertificateReloader, everySharedTick } from '@warren/platform'
import type { Account } from '@warren/resources'
import type { Endpoints } from '../sockets/proxy-header.ts'
import type { OpenerSettings, Refusal } from '../sockets/socket-opener.ts'
import type { ListenerTls } from '../sockets/tls-acceptor.ts'
import { createWaitingBudget } from '../waiting-sockets.ts'
import { IoThread } from './io-thread.ts'
import type { RingSocket } from './ring-socket.ts'
import { ThreadMemory } from './thread-memory.ts'
import type { FromThread, SocketMessage, ThreadListener } from './thread-messages.ts'
import type { ThreadClient } from './thread-sockets.ts'

const SAMPLE_MS = 500
/** From this load on, requests mostly wait for the main thread, so a shorter queue outweighs the hop between threads. */
const BUSY_LOAD = 0.75
/** Far enough below that: moving its plain sockets lowers the main thread's load by about half. */
const QUIET_LOAD = 0.2
const QUIET_SAMPLES = 10
/** Each takes the main thread some tens of microseconds. */
const RECALLS_PER_SAMPLE = 100
/** Enough for a thread to have work until the main thread's next turn. */
const BACKLOG_MAX = 8
const TICKET_KEY_BYTES = 48

export interface IoThreadsOptions {
  readonly count: number
  /** For tests: plain sockets move at once, however quiet the node is. */
  readonly movesAll?: boolean
  readonly account: Account
  readonly log: Log
  /** The main thread's busy time so far. */
  readonly mainBusyMs: () => number
  /** A node that is busy without clients, as during its recovery, starts no thread. */
  readonly hasClients: () => boolean
  /** A thread has ended by itself, and its sockets are closed. */
  readonly onFailure: (error: Error) => void
}

/** A row of the listener table. */
export interface ListenerOnThreads extends OpenerSettings {
  readonly tls: (ListenerTls & { readonly keeper: CertificateReloader }) | undefined
  readonly sendTimeoutMs: number | undefined
  readonly refused: (refusal: Refusal) => void
}

export interface IoThreadFacts {
  readonly busyMs: number
  readonly connections: number
}

export class IoThreads {
  /** Hot path. Plain sockets should move to a thread. */
  takesPlainSockets = false
  readonly movesAll: boolean
  /** Called when a thread has time for further new sockets. */
  readonly onReady = new Set<() => void>()
  readonly waitingBudget = createWaitingBudget()
  readonly #options: IoThreadsOptions
  readonly #memory: ThreadMemory
  readonly #listeners: ListenerOnThreads[] = []
  readonly #numbers = new Map<object, number>()
  readonly #unsubscribes: (() => void)[] = []
  readonly #timer: Timer
  #threads: readonly IoThread[] = []
  #sampled: { readonly atMs: number; readonly busyMs: number }
  #quietSamples = 0
  #isStopped = false

  constructor(options: IoThreadsOptions) {
    this.#options = options
    this.movesAll = options.movesAll === true
    this.#memory = new ThreadMemory(options.account)
    this.#sampled = { atMs: performance.now(), busyMs: options.mainBusyMs() }
    this.#timer = everySharedTick(SAMPLE_MS, () => this.#sample())
    if (this.movesAll) this.#start()
    this.takesPlainSockets = this.movesAll
  }

  /** Whether a thread would begin the handshake of a further socket soon. */
  get hasTime(): boolean {
    return this.#threads.some(({ sockets }) => sockets.backlog < BACKLOG_MAX)
  }

  /** One entry for each configured thread, also before the threads have started. */
  facts(): readonly IoThreadFacts[] {
    return Array.from({ length: this.#options.count }, (_, index) => {
      const thread = this.#threads[index]
      return { busyMs: thread?.busyMs ?? 0, connections: thread?.sockets.count ?? 0 }
    })
  }

  /** Returns the listener's number. A `row` that is closed and opened again keeps it. */
  register(row: object, listener: ListenerOnThreads): number {
    const known = this.#numbers.get(row)
    if (known !== undefined) return known
    if (listener.tls !== undefined) this.#start()
    const number = this.#listeners.push(listener) - 1
    this.#numbers.set(row, number)
    this.#announce(number)

    const { keeper } = listener.tls ?? {}
    const renew = (renewed: CertificateReloader): void => {
      const certificates = sharedCertificates(renewed)
      for (const { sockets } of this.#threads) sockets.link.post({ kind: 'renewed', listener: number, certificates })
    }
    if (keeper !== undefined) this.#unsubscribes.push(keeper.onAnyRenewed(() => renew(keeper)))
    return number
  }

  /** Passes on a socket that has not been read. */
  open(listener: number, socket: Socket, endpoints: Endpoints, client: ThreadClient): void {
    this.#leastUsed().sockets.open(listener, socket, endpoints, client)
  }

  /** See `ThreadSockets.move`. */
  move(listener: number, socket: Socket, client: ThreadClient): RingSocket | undefined {
    return this.#leastUsed().sockets.move(listener, socket, client)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.takesPlainSockets = false
    this.#timer.cancel()
    for (const unsubscribe of this.#unsubscribes) unsubscribe()
    await Promise.all(this.#threads.map((thread) => thread.stop()))
    this.#options.account.close()
  }

  /** The thread with the fewest connections among those that have time for another. */
  #leastUsed(): IoThread {
    const rank = ({ sockets }: IoThread): number =>
      sockets.backlog < BACKLOG_MAX ? sockets.count : 2 ** 30 + sockets.backlog
    return this.#threads.reduce((best, next) => (rank(next) < rank(best) ? next : best))
  }

  #start(): void {
    if (this.#threads.length > 0 || this.#isStopped) return
    const { count, log, onFailure } = this.#options
    const events = {
      message: (message: Exclude<FromThread, SocketMessage>) => this.#received(message),
      ready: () => {
        for (const callback of [...this.onReady]) if (this.hasTime) callback()
      },
    }
    this.#threads = Array.from(
      { length: count },
      (_, i) => new IoThread(`io-${i + 1}`, this.#memory, events, onFailure),
    )
    for (const number of this.#listeners.keys()) this.#announce(number)
    log.info('I/O threads started', { count })
  }

  #announce(listener: number): void {
    if (this.#threads.length === 0) return
    const settings = settingsOf(present(this.#listeners[listener]))
    for (const { sockets } of this.#threads) sockets.link.post({ kind: 'listener', listener, settings })
  }

  #received(message: Exclude<FromThread, SocketMessage>): void {
    switch (message.kind) {
      case 'started':
        return
      case 'log':
        this.#options.log[message.level](message.text, message.fields)
        break
      case 'refused':
        this.#listeners[message.listener]?.refused(message.refusal)
        break
      case 'clientChain':
        this.#listeners[message.listener]?.tls?.keeper.noteClientChain(message.fingerprints)
        break
      default:
        assertNever(message)
    }
  }

  #sample(): void {
    const before = this.#sampled
    const now = { atMs: performance.now(), busyMs: this.#options.mainBusyMs() }
    const load = (now.busyMs - before.busyMs) / (now.atMs - before.atMs)
    this.#sampled = now
    this.#memory.updateInputWindow()
    if (this.movesAll) return

    // A connection that moved to a starting thread would stall meanwhile.
    this.takesPlainSockets =
      load >= BUSY_LOAD && this.#threads.length > 0 && this.#threads.every((one) => one.isStarted)
    this.#quietSamples = load < QUIET_LOAD ? this.#quietSamples + 1 : 0
    if (this.#quietSamples >= QUIET_SAMPLES) for (const { sockets } of this.#threads) sockets.recall(RECALLS_PER_SAMPLE)
    if (load >= BUSY_LOAD && this.#options.hasClients()) this.#start()
  }
}

/** Any thread must be able to resume a session. A renewal replaces the ticket keys, as it does on the main thread. */
function sharedCertificates(keeper: CertificateReloader): ReturnType<CertificateReloader['snapshot']> {
  const snapshot = keeper.snapshot()
  return { ...snapshot, options: { ...snapshot.options, ticketKeys: randomBytes(TICKET_KEY_BYTES) } }
}

function settingsOf({ proxyTimeoutMs, sendTimeoutMs, tls, webSocket }: ListenerOnThreads): ThreadListener {
  const common = { proxyTimeoutMs, sendTimeoutMs, proxies: webSocket?.proxies?.settings }
  const withoutObjects = ({ frameLength: _, proxies: __, ...rest }: NonNullable<typeof webSocket>) => rest
  const withSnapshot = ({ keeper, ...rest }: NonNullable<typeof tls>) => ({
    ...rest,
    certificates: sharedCertificates(keeper),
  })
  return { ...common, tls: tls && withSnapshot(tls), webSocket: webSocket && withoutObjects(webSocket) }
}
