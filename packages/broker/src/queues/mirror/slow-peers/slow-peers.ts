/** The measurements of its peers that the leaders of a node's queues and streams share. */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Log, NodeId, Timers } from '@warren/kernel'
import { isCopyPaused, type QueueRecord, syncsAutomatically } from '@warren/model'
import type { Turn } from '../../../turn.ts'
import { CatchUpWindows } from './catch-up-window.ts'
import { OwnLoad } from './own-load.ts'
import { PeerLateness } from './peer-lateness.ts'

interface SlowPeersOptions {
  readonly metadata: MetadataAccess
  readonly turn: Pick<Turn, 'scheduler'>
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
}

export class SlowPeers {
  readonly lateness: PeerLateness
  readonly windows: CatchUpWindows
  readonly #metadata: MetadataAccess
  readonly #load: OwnLoad

  constructor({ metadata, turn, clock, timers, log }: SlowPeersOptions) {
    this.#metadata = metadata
    this.#load = new OwnLoad(turn.scheduler, clock)
    this.windows = new CatchUpWindows({ clock, timers })
    this.lateness = new PeerLateness({
      clock,
      timers,
      log,
      member: (node) => metadata.current.member(node),
      isBusy: () => this.#load.isBusy,
      isCopyingTo: (node) => this.windows.of(node).isInUse,
      changed: (late) => metadata.reportLateNodes(late),
    })
  }

  /** Whether new mirrors are synchronised without an operator's command. A move would otherwise never end. */
  isSyncedAutomatically(record: QueueRecord): boolean {
    return record.move !== undefined || syncsAutomatically(record)
  }

  /** Whether the copy to this mirror waits, because a node is near an alarm (AUTOCOPY-2). */
  isCopyPaused(record: QueueRecord, node: NodeId): boolean {
    return isCopyPaused(record, node, this.#isNearAlarm)
  }

  readonly #isNearAlarm = (node: NodeId): boolean => this.#metadata.health(node).nearAlarms !== undefined

  tick(): void {
    this.#load.tick()
    this.lateness.tick()
    this.windows.tick((node) => this.#metadata.current.member(node) !== undefined)
  }
}
