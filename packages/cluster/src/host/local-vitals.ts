/** Collects the vitals that this node sends with each heartbeat. */
import type { MetadataReplica } from '../consensus/metadata-replica.ts'
import type { OwnVitals, PeerVitals } from '../interfaces/control.ts'
import type { RaftStore } from '../interfaces/raft-store.ts'
import type { PeerWatch } from '../peers/peer-watch.ts'
import type { PromotionCount } from '../peers/promotion-count.ts'

const NO_LOAD: OwnVitals = { connections: 0, alarms: [] }

interface LocalVitalsOptions {
  readonly replica: MetadataReplica
  readonly store: RaftStore
  readonly watch: PeerWatch
  readonly promotions: PromotionCount
  readonly isRunning: () => boolean
  readonly applicationLoad: () => OwnVitals | undefined
}

export class LocalVitals {
  readonly #options: LocalVitalsOptions

  constructor(options: LocalVitalsOptions) {
    this.#options = options
  }

  get isDiskFull(): boolean {
    return this.#load().alarms.includes('diskFull')
  }

  current(): PeerVitals {
    const { replica, watch, promotions, isRunning } = this.#options
    return {
      lineage: replica.lineage,
      generation: replica.metadata.lineages.length,
      ...promotions.reported,
      isRunning: isRunning(),
      reachableNodes: watch.reachablePeers().map(({ node }) => node),
      ...this.#load(),
    }
  }

  /**
   * The application raises its alarms only once it runs, but the Raft log can be full during the start. The disk also
   * counts as full until the writes that have waited for space are durable (DRIVER-7).
   */
  #load(): OwnVitals {
    const { replica, store, applicationLoad } = this.#options
    const load = applicationLoad() ?? NO_LOAD
    const isLogFull = store.isBlocked === true || replica.node.isWriteBehind
    return isLogFull && !load.alarms.includes('diskFull') ? { ...load, alarms: [...load.alarms, 'diskFull'] } : load
  }
}
