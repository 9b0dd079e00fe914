/** One start of a node's application as its clients see it: the broker behind the listeners and the fence. */
import type { PartFailure, QueueDirectory } from '@warren/broker'
import type { MetadataService } from '@warren/cluster'
import type { Incarnation, NodeId, Timers } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Salvager, SavedMessages } from '@warren/salvage'
import type { Fence, FencedConnection, StoredParts } from '@warren/server/lifecycle'
import type { Broker } from '@warren/session'
import type { Standby } from '@warren/standby'
import type { MessageLog } from '@warren/storage'
import type { StreamOptions } from '@warren/streams'
import type { SimProcess } from '../process/sim-process.ts'
import type { World } from '../world/world.ts'

type Closure = 'starting' | 'paused' | 'switchover' | 'standby' | 'stopped'

/** The listeners are open while no reason to close them remains. */
class SimListeners {
  readonly protocols: readonly string[] = ['amqp']
  /** A test sets the result of `probe`. */
  problems: readonly string[] = []
  readonly #closures = new Set<Closure>(['starting'])

  get isClosed(): boolean {
    return this.#closures.size > 0
  }

  async open(closure: Closure): Promise<void> {
    this.#closures.delete(closure)
  }

  async probe(): Promise<readonly string[]> {
    return this.problems
  }

  close(closure: Closure): void {
    this.#closures.add(closure)
  }
}

interface SimBrokerOptions extends Pick<StoredParts, 'metadata' | 'messageLog' | 'streams'> {
  readonly id: NodeId
  readonly incarnation: Incarnation
  readonly process: SimProcess
  readonly world: World
  readonly broker: Broker
}

export class SimBroker {
  readonly id: NodeId
  readonly incarnation: Incarnation
  readonly process: SimProcess
  readonly broker: Broker
  readonly directory: QueueDirectory
  readonly service: MetadataService
  readonly messageLog: MessageLog
  readonly streams: StreamOptions
  readonly listeners = new SimListeners()
  /** Each is called after every change of the metadata. */
  readonly metadataWatchers = new Set<() => void>()
  /** For clients. These timers stop firing when the broker has stopped. */
  readonly timers: Timers
  /** Set before the listeners open. */
  fence: Fence | undefined = undefined
  salvager: Salvager | undefined = undefined
  savedMessages: SavedMessages | undefined = undefined
  standby: Standby | undefined = undefined
  /** Until this true time it may serve although it was declared down, because a firewall made it look as if it had exited. */
  falselyDownUntilMs = Number.NEGATIVE_INFINITY
  /** Set during `dropClients`. */
  isDroppingClients = false
  readonly #world: World
  #clientCount = 0
  #isEnded = false

  constructor({ id, incarnation, process, world, broker, metadata, messageLog, streams }: SimBrokerOptions) {
    this.id = id
    this.incarnation = incarnation
    this.process = process
    this.broker = broker
    this.directory = broker.directory
    this.service = metadata
    this.messageLog = messageLog
    this.streams = streams
    this.#world = world
    const notify = (): void => {
      for (const watcher of this.metadataWatchers) watcher()
    }
    metadata.onEvents(notify)
    metadata.onRestored(notify)
    this.timers = {
      after: (delayMs, callback) => process.after(delayMs, () => this.#isEnded || callback()),
      soon: (callback) => process.soon(() => this.#isEnded || callback()),
    }
  }

  get ioLagMs(): number {
    return this.#world.ioLagMs
  }

  get isEnded(): boolean {
    return this.#isEnded
  }

  /** Whether a client's request would be processed now. Clients that call the broker directly must check this. */
  get takesRequests(): boolean {
    return !this.listeners.isClosed && this.fence?.holdsInput === false
  }

  metadata(): Metadata {
    return this.service.current
  }

  end(): void {
    this.#isEnded = true
    this.listeners.close('stopped')
  }

  /** Passes output for a client through the fence, as the server's sockets do. */
  output(connection: FencedConnection, send: () => void, dropped?: () => void): void {
    if (this.fence?.isShut === true) this.fence.wait(connection, send, dropped)
    else send()
  }

  /** Runs `action` after the delay of an I/O thread, or else in the next turn. */
  afterIoLag(action: () => void): void {
    if (this.ioLagMs > 0) this.timers.after(this.ioLagMs, action)
    else this.timers.soon(action)
  }

  /** Ends all connections, as if their clients had left. The broker records these closes as its own. */
  dropClients(): void {
    this.isDroppingClients = true
    this.broker.destroyConnections()
    this.isDroppingClients = false
  }

  /** A client that calls the broker directly has its own confirm tracker, so it must record its nacks itself. */
  recordNack({ cause, queue, limit }: PartFailure): void {
    this.broker.refusals.record({ cause, outcome: 'nack', queue, detail: limit })
  }

  /** For example `b2c7`: on node b in its second incarnation, a client of kind `c`, the seventh client. */
  nextName(kind: string): string {
    this.#clientCount += 1
    return `${this.id}${this.incarnation}${kind}${this.#clientCount}`
  }

  /** Calls `act` at random intervals, whenever the node takes requests, until the application or the workload ends. */
  repeat(gapMsMax: number, act: () => void): void {
    this.timers.after(this.#world.between(1, gapMsMax), () => {
      if (this.#world.hasWorkloadEnded) return
      if (this.takesRequests) act()
      this.repeat(gapMsMax, act)
    })
  }
}
