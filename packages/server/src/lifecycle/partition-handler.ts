/**
 * Applies partition handling to clients: refuses them, accepts them again, and withholds confirms that could be lost.
 */

import type { LocalMember, MetadataService, PartitionEvent } from '@warren/cluster'
import { type Clock, errorMessage, type Log, type Scheduler, type Timer, type Timers } from '@warren/kernel'
import type { Broker } from '@warren/session'
import { Fence } from './fence.ts'

/** The ports on which clients connect. */
export interface PausableListeners {
  readonly isClosed: boolean
  open(closure: 'paused' | 'switchover'): Promise<void>
  close(closure: 'paused' | 'switchover' | 'standby'): void
  readonly protocols: readonly string[]
  /** Finds the listeners that could not be opened. */
  probe(): Promise<readonly string[]>
}

interface PartitionHandlerOptions {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly fence: Fence
  readonly clientListeners: PausableListeners
  readonly timers: Timers
  readonly log: Log
}

const OPEN_AGAIN_MS = 1000

export class PartitionHandler {
  readonly #options: PartitionHandlerOptions
  readonly #subscriptions: readonly (() => void)[]
  #retry: Timer | undefined = undefined
  #isOver = false

  constructor(options: PartitionHandlerOptions) {
    this.#options = options
    const { metadata, broker } = options
    this.#subscriptions = [
      metadata.onPartition((event) => this.#on(event)),
      metadata.onIsolated(() => broker.abortGroupHolders()),
    ]
    if (metadata.status().isPaused) this.#pause() // The pause began before the listeners were opened.
  }

  stop(): void {
    this.#isOver = true
    for (const unsubscribe of this.#subscriptions) unsubscribe()
    this.#retry?.cancel()
  }

  #on(event: PartitionEvent): void {
    const { broker, metadata } = this.#options
    if (event.kind === 'paused') this.#pause()
    else if (event.kind === 'resumed') void this.#resume()
    // Durable messages must not be confirmed while no disc node would remember their queues.
    else if (event.kind === 'refusing') broker.refuseConfirms(event.isRefusing && !metadata.reachesDisc)
  }

  #pause(): void {
    const { broker, clientListeners, fence, log } = this.#options
    log.warn('node paused: refusing client connections until the cluster is reachable')
    this.#retry?.cancel()
    clientListeners.close('paused')
    fence.dropAll()
    broker.closeConnections("broker forced connection closure with reason 'shutdown'", 'nodeIsolated')
  }

  async #resume(): Promise<void> {
    const { clientListeners, log, metadata, timers } = this.#options
    try {
      await clientListeners.open('paused')
      if (!clientListeners.isClosed) log.info('node resumed: accepting client connections')
    } catch (error) {
      log.error('client listeners not reopened: retrying', { reason: errorMessage(error) })
      if (this.#isOver || metadata.status().isPaused) return
      this.#retry = timers.after(OPEN_AGAIN_MS, () => void this.#resume())
    }
  }
}

/** After a freeze, the other nodes are reconnected within this time. */
const RECONNECT_MS = 3_000
/** The other nodes declare a node down after four missed heartbeats. */
const STALE_HEARTBEATS = 2
/** The links for messages reopen just after those for metadata, unless the network is partly broken. */
const LINK_WAIT_MS = 1_000
const LINK_POLL_MS = 20

interface FenceOptions {
  readonly self: LocalMember
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

/**
 * Creates the fence that checks with the cluster after the process was frozen. It triggers at half the time after which
 * the other nodes declare an unreachable node down. It then waits briefly for `isLinked`, because the publishes that it
 * has held would otherwise be nacked.
 */
export function openFence(
  metadata: MetadataService,
  scheduler: Scheduler,
  { self, clock, timers, log }: FenceOptions,
  isLinked: () => boolean,
): Fence {
  const whenLinked = (done: () => void, waitedMs = 0): void => {
    if (isLinked() || waitedMs >= LINK_WAIT_MS) done()
    else timers.after(LINK_POLL_MS, () => whenLinked(done, waitedMs + LINK_POLL_MS))
  }
  return new Fence({
    clock,
    staleMs: () => metadata.timing.settings.shortestMs * STALE_HEARTBEATS,
    scheduler,
    timers,
    mayServe: (nowMs) => metadata.mayServe(nowMs),
    verify: () =>
      new Promise((resolve) => {
        if (metadata.isStandby) return resolve(true) // It has no clients, and cannot be declared down.
        metadata.barrier((error) => {
          const record = metadata.current.member(self.id)
          const isSameIncarnation = record?.running === true && record.incarnation === self.incarnation
          if (error === undefined && isSameIncarnation) whenLinked(() => resolve(true))
          else if (error === undefined) resolve(false)
          else timers.after(RECONNECT_MS, () => resolve(isSameIncarnation && metadata.status().servesAlone)) // There is no majority to ask.
        })
      }),
    log: log.scope('cluster'),
  })
}
