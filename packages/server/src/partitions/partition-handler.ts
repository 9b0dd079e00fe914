/**
 * Applies partition handling to clients: refuses them, accepts them again, and withholds confirms that could be lost.
 */

import type { LocalMember, MetadataService, PartitionEvent } from '@warren/cluster'
import type { Config } from '@warren/config'
import { errorMessage, type Log } from '@warren/kernel'
import { Fence, NODE_CLOCK } from '@warren/platform'
import type { Broker } from '@warren/session'
import type { ClientListeners } from '../listeners/client-listeners.ts'

interface PartitionHandlerOptions {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly fence: Fence
  readonly clientListeners: ClientListeners
  readonly log: Log
}

const OPEN_AGAIN_MS = 1000

export class PartitionHandler {
  readonly #options: PartitionHandlerOptions
  readonly #subscriptions: readonly (() => void)[]
  #retry: NodeJS.Timeout | undefined = undefined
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
    clearTimeout(this.#retry)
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
    clearTimeout(this.#retry)
    clientListeners.close('paused')
    fence.dropAll()
    broker.closeConnections("broker forced connection closure with reason 'shutdown'")
  }

  async #resume(): Promise<void> {
    const { clientListeners, log, metadata } = this.#options
    try {
      await clientListeners.open('paused')
      if (!clientListeners.isClosed) log.info('node resumed: accepting client connections')
    } catch (error) {
      log.error('client listeners not reopened: retrying', { reason: errorMessage(error) })
      if (this.#isOver || metadata.status().isPaused) return
      this.#retry = setTimeout(() => void this.#resume(), OPEN_AGAIN_MS)
    }
  }
}

/** After a freeze, the other nodes are reconnected within this time. */
const RECONNECT_MS = 3_000

interface FenceOptions {
  readonly self: LocalMember
  readonly config: Config
  readonly log: Log
}

/**
 * Creates the fence that checks with the cluster after the process was frozen. It triggers at half the time after which
 * the other nodes declare an unreachable node down.
 */
export function openFence(metadata: MetadataService, { self, config, log }: FenceOptions): Fence {
  return new Fence({
    clocks: [() => performance.now(), () => Date.now()],
    staleMs: (config.netTicktimeSeconds * 1000) / 2,
    mayServe: () => metadata.mayServe(NODE_CLOCK.nowMs()),
    verify: () =>
      new Promise((resolve) => {
        metadata.barrier((error) => {
          const record = metadata.metadata.member(self.id)
          const isSameIncarnation = record?.running === true && record.incarnation === self.incarnation
          if (error === undefined) resolve(isSameIncarnation)
          else setTimeout(() => resolve(isSameIncarnation && metadata.status().servesAlone), RECONNECT_MS) // There is no majority to ask.
        })
      }),
    log: log.scope('cluster'),
  })
}
