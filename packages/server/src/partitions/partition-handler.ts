/** Does for the clients what a partition asks: turns them away, lets them in again, confirms nothing that may be forgotten. */
import type { Broker } from '@warren/amqp'
import type { MetadataService, PartitionEvent } from '@warren/cluster'
import { errorMessage, type Log } from '@warren/kernel'
import type { Fence } from '@warren/platform'
import type { ClientListeners } from '../listeners/client-listeners.ts'

export interface PartitionHandlerOptions {
  readonly metadata: MetadataService
  readonly broker: Broker
  readonly fence: Fence
  readonly clientListeners: ClientListeners
  readonly log: Log
}

const OPEN_AGAIN_MS = 1000

export class PartitionHandler {
  readonly #options: PartitionHandlerOptions
  readonly #unsubscribe: () => void
  #retry: NodeJS.Timeout | undefined = undefined
  #isOver = false

  constructor(options: PartitionHandlerOptions) {
    this.#options = options
    const { metadata } = options
    this.#unsubscribe = metadata.onPartition((event) => this.#on(event))
    if (metadata.status().isPaused) this.#pause() // Since before the listeners were open.
  }

  stop(): void {
    this.#isOver = true
    this.#unsubscribe()
    clearTimeout(this.#retry)
  }

  #on(event: PartitionEvent): void {
    const { broker, metadata } = this.#options
    if (event.kind === 'paused') this.#pause()
    else if (event.kind === 'resumed') void this.#resume()
    // Where no disc node would remember the queues, nothing that is to be durable may be confirmed.
    else if (event.kind === 'refusing') broker.refuseConfirms(event.isRefusing && !metadata.reachesDisc)
  }

  #pause(): void {
    const { broker, clientListeners, fence, log } = this.#options
    log.warn('clients are turned away until the cluster can be reached')
    clearTimeout(this.#retry)
    clientListeners.close('paused')
    fence.dropAll()
    broker.closeConnections("broker forced connection closure with reason 'shutdown'")
  }

  async #resume(): Promise<void> {
    const { clientListeners, log, metadata } = this.#options
    try {
      await clientListeners.open('paused')
      if (!clientListeners.isClosed) log.info('clients are let in again')
    } catch (error) {
      log.error('clients cannot be let in again yet', { reason: errorMessage(error) })
      if (this.#isOver || metadata.status().isPaused) return
      this.#retry = setTimeout(() => void this.#resume(), OPEN_AGAIN_MS)
    }
  }
}
