/** What a node has beside the metadata: the queues. Opened, closed and left in the order in which the server does it. */
import type { MetadataService } from '@warren/cluster'
import type { Incarnation, Lineage, NodeId } from '@warren/kernel'
import type { Metadata } from '@warren/model'

/** A history that the node leaves, as it was at its end there. */
export interface HistoryLeft {
  readonly self: NodeId
  readonly lineage: Lineage
  readonly incarnation: Incarnation
  readonly metadata: Metadata
}

export interface BesideMetadata {
  /** The metadata has caught up, the node is yet to be announced. */
  open(service: MetadataService, opened: () => void): void
  /** Clients may come. */
  serve(): void
  /** In good order: nothing of it happens any more when `done` is called. */
  close(done: () => void): void
  /** After `close`: it follows another history from the next start on. */
  leave(history: HistoryLeft, done: () => void): void
  /** The process has ended, in good order or not. */
  ended(): void
  /** It begins anew, as another member, with nothing. */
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
