/** The parts of a node beside the metadata, such as its queues. They are opened and closed in the server's order. */
import type { MetadataService } from '@warren/cluster'
import type { Incarnation, Lineage, NodeId } from '@warren/kernel'
import type { Metadata } from '@warren/model'

/** The final state of a history that the node leaves. */
export interface HistoryLeft {
  readonly self: NodeId
  readonly lineage: Lineage
  readonly incarnation: Incarnation
  readonly metadata: Metadata
}

export interface BesideMetadata {
  /** The metadata has caught up, the node is yet to be announced. */
  open(service: MetadataService, opened: () => void): void
  /** Starts to accept clients. */
  serve(): void
  /** Closes gracefully. Nothing runs any more when `done` is called. */
  close(done: () => void): void
  /** Called after `close` if the node will follow another history from its next start. */
  leave(history: HistoryLeft, done: () => void): void
  /** The process has ended, gracefully or not. */
  ended(): void
  /** The node starts again as a new member, without data. */
  wipe(): void
}

export const NOTHING_BESIDE: BesideMetadata = {
  open: (_service, opened) => opened(),
  serve: () => undefined,
  close: (done) => done(),
  leave: (_history, done) => done(),
  ended: () => undefined,
  wipe: () => undefined,
}
