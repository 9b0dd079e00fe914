// The operations that the queue workload needs from a Warren or RabbitMQ cluster in network namespaces.
import type { HardwareFaults } from '../hardware/index.ts'
import type { Cut } from '../network/cut.ts'

interface NodeUnderTest {
  readonly name: string
  readonly uri: string
  readonly isRunning: boolean
  signal(signal: NodeJS.Signals): void
  /** Sends SIGKILL. */
  kill(): Promise<void>
}

/** The leader and the synchronised mirrors of a queue. */
export interface QueuePlaces {
  readonly leader: string
  /** The synchronised mirrors. */
  readonly inSync: readonly string[]
}

export interface DisksUnderTest {
  degrade(number: number, faults: HardwareFaults): void
  /** Unplugs and kills the node, and discards its unsynced data. */
  losePower(number: number): Promise<void>
}

export interface ClusterUnderTest {
  /** Only a cluster that was started for disk faults has them. */
  readonly disks?: DisksUnderTest | undefined
  readonly nodes: readonly NodeUnderTest[]
  node(number: number): NodeUnderTest
  /** Mirrors the queues whose names begin with `prefix` on all nodes, with automatic synchronisation. */
  mirror(prefix: string): Promise<void>
  /** Lets this node of a pair continue if the other one fails silently, where the system needs that choice. */
  setTieBreaker?(number: number): Promise<void>
  /** From now on exactly the directions of this cut drop their packets. */
  cut(cut: Cut): Promise<void>
  /** Restores all links. */
  heal(): Promise<void>
  unplug(number: number): Promise<void>
  plug(number: number): Promise<void>
  /** Restarts a killed node with its data, without waiting for it. */
  start(number: number): void
  /** Returns undefined once every node reports all nodes as running. */
  whyNotWhole(): Promise<string | undefined>
  /** Performs the operator's recovery steps from the system's manual, and describes them. */
  attend(): Promise<string | undefined>
  places(queue: string): Promise<QueuePlaces | undefined>
  /** The bodies of the messages that nodes have saved for republishing, as searchable text. */
  salvagedBodies(): string
  /** Unexpected errors in the nodes' logs. */
  logViolations(): readonly string[]
  keepLogs(folder: string): void
  close(): Promise<void>
}
