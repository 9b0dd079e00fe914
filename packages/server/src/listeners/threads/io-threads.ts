/**
 * A node's I/O threads (decision 0150). They own the sockets of TLS clients, and those of plain clients while the main
 * thread is busy. They start when the first of these needs them, and stop with the application.
 */
import { randomBytes } from 'node:crypto'
import type { Socket } from 'node:net'
import { assertNever, type Log, present, type Timer } from '@warren/kernel'
import { type CertificateReloader, everySharedTick } from '@warren/platform'
import { hasFreeDescriptors } from '@warren/platform/client-sockets'
import type { Account } from '@warren/resources'
import type { Endpoints } from '../sockets/proxy-header.ts'
import type { OpenerSettings, Refusal } from '../sockets/socket-opener.ts'
import type { ListenerTls } from '../sockets/tls-acceptor.ts'
import { createWaitingBudget } from '../sockets/waiting-sockets.ts'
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
/** After a failed transfer or a failed start, plain sockets stay where they are for this long. */
const RETRY_MS = 30_000
/** Each thread needs some for its event loop, and opens its modules. */
const START_DESCRIPTORS_PER_THREAD = 16

export interface IoThreadsOptions {
  readonly count: number
  /** For tests: plain sockets move at once, however quiet the node is. */
  readonly movesAll?: boolean
  /** Node.js cannot transfer a socket that has been used, so the threads serve only TLS clients. */
  readonly keepsPlainSockets?: boolean
  readonly account: Account
  readonly log: Log
  /** The main thread's busy time so far. */
  readonly mainBusyMs: () => number
  /** A node that is busy without clients, as during its recovery, starts no thread. */
  readonly hasClients: () => boolean
  readonly hasMemoryAlarm: () => boolean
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
  #threads: IoThread[] = []
  /** Set from the beginning of a start, unless that fails. */
  #start: Promise<void> | undefined = undefined
  #isRunning = false
  #retryAtMs = 0
  #sampled: { readonly atMs: number; readonly busyMs: number }
  #quietSamples = 0
  #isStopped = false

  constructor(options: IoThreadsOptions) {
    this.#options = options
    this.movesAll = options.movesAll === true && options.keepsPlainSockets !== true
    this.#memory = new ThreadMemory(options.account)
    this.#sampled = { atMs: performance.now(), busyMs: options.mainBusyMs() }
    this.#timer = everySharedTick(SAMPLE_MS, () => this.#sample())
  }

  /** Whether a thread would begin the handshake of a further socket soon. */
  get hasTime(): boolean {
    return this.#threads.some(({ sockets }) => sockets.backlog < BACKLOG_MAX)
  }

  /** The memory that `process.memoryUsage` omits from the heap and the buffers. */
  get usedBytes(): number {
    return this.#threads.reduce((sum, thread) => sum + thread.usedBytes, 0)
  }

  /** Each thread decides whether a collection is due. */
  collectGarbage(): void {
    if (this.#isRunning) for (const { sockets } of this.#threads) sockets.link.post({ kind: 'collect' })
  }

  /** Idempotent. Rejects with a text for the operator, and may then be called again. */
  start(): Promise<void> {
    this.#start ??= this.#startAll().catch((error: unknown) => {
      this.#start = undefined
      const reason = Error.isError(error) ? error.message : String(error)
      const advice = 'raise the limits on open files and processes, or set io_threads = 0'
      throw new Error(`the I/O threads did not start (${reason}); ${advice}`, { cause: error })
    })
    return this.#start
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
    const number = this.#listeners.push(listener) - 1
    this.#numbers.set(row, number)
    this.#announce(number)

    const { keeper } = listener.tls ?? {}
    const renew = (renewed: CertificateReloader): void => {
      const certificates = sharedCertificates(renewed)
      // Threads that start later get the renewed certificates with the listener.
      if (!this.#isRunning) return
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
    this.#isRunning = false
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

  async #startAll(): Promise<void> {
    if (this.#isStopped) return
    const { count, log, onFailure } = this.#options
    const events = {
      message: (message: Exclude<FromThread, SocketMessage>) => this.#received(message),
      ready: () => {
        for (const callback of [...this.onReady]) if (this.hasTime) callback()
      },
    }
    try {
      if (!hasFreeDescriptors(count * START_DESCRIPTORS_PER_THREAD)) throw new Error('too few free file descriptors')
      for (let i = 1; i <= count; i += 1) this.#threads.push(new IoThread(`io-${i}`, this.#memory, events, onFailure))
      const failure = (await Promise.all(this.#threads.map(({ started }) => started))).find(Boolean)
      if (failure !== undefined) throw failure
    } catch (error) {
      await Promise.all(this.#threads.map((thread) => thread.stop()))
      this.#threads = []
      throw error
    }
    if (this.#isStopped) return
    this.#isRunning = true
    this.takesPlainSockets = this.movesAll
    for (const number of this.#listeners.keys()) this.#announce(number)
    log.info('I/O threads started', { count })
  }

  #suspendMoves(event: string, reason: string): void {
    this.takesPlainSockets = false
    this.#retryAtMs = performance.now() + RETRY_MS
    this.#options.log.warn(event, { reason })
  }

  #announce(listener: number): void {
    if (!this.#isRunning) return
    const settings = settingsOf(present(this.#listeners[listener]))
    for (const { sockets } of this.#threads) sockets.link.post({ kind: 'listener', listener, settings })
  }

  #received(message: Exclude<FromThread, SocketMessage>): void {
    switch (message.kind) {
      case 'started':
        return
      case 'transferFailed':
        this.#suspendMoves('connections stay on their threads', message.reason)
        break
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
    this.#memory.hasAlarm = this.#options.hasMemoryAlarm()
    this.#memory.updateInputWindow()
    if (now.atMs < this.#retryAtMs || this.#options.keepsPlainSockets === true) return

    this.takesPlainSockets = this.#isRunning && (load >= BUSY_LOAD || this.movesAll)
    if (this.movesAll) return
    this.#quietSamples = load < QUIET_LOAD ? this.#quietSamples + 1 : 0
    // A thread without free file descriptors keeps the socket.
    if (this.#quietSamples >= QUIET_SAMPLES) for (const { sockets } of this.#threads) sockets.recall(RECALLS_PER_SAMPLE)
    if (load >= BUSY_LOAD && this.#start === undefined && this.#options.hasClients())
      this.start().catch((error: Error) => this.#suspendMoves('connections stay on the main thread', error.message))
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
