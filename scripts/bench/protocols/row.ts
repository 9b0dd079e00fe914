// The contract between the protocol benchmarks and their load generators.
import type { PeerName, Ports } from './brokers.ts'

/** A load that runs until it is stopped. */
export interface Load {
  /** The number of messages that consumers have received so far. Throws if the load has failed. */
  deliveries(): number
  stop(): Promise<void>
}

export interface Row {
  readonly title: string
  readonly peers: readonly PeerName[]
  /** Connects as guest to 127.0.0.1 and starts the load. `name` is a new name for a queue or topic. */
  start(ports: Ports, name: string): Promise<Load>
}
