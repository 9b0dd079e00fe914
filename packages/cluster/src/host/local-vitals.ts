/** Collects the vitals that this node sends with each heartbeat. */
import type { NodeId } from '@warren/kernel'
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
  readonly awaitsFlags: () => boolean
  readonly health: () => PeerVitals['health']
  readonly applicationLoad: () => OwnVitals | undefined
}

export class LocalVitals {
  readonly #options: LocalVitalsOptions

  constructor(options: LocalVitalsOptions) {
    this.#options = options
  }

  /** By the vitals of this node, or of a reachable peer. */
  isDiskFull(node: NodeId): boolean {
    const { replica, watch } = this.#options
    if (node === replica.node.id) return this.#load().alarms.includes('diskFull')
    return watch.isReachable(node) && watch.vitals(node)?.alarms.includes('diskFull') === true
  }

  current(): PeerVitals {
    const { replica, watch, promotions, isRunning } = this.#options
    return {
      lineage: replica.lineage,
      generation: replica.metadata.lineages.length,
      ...promotions.reported,
      isRunning: isRunning(),
      awaitsFlags: this.#options.awaitsFlags() || undefined,
      reachableNodes: watch.reachablePeers().map(({ node }) => node),
      health: this.#options.health(),
      isWriteBehind: replica.node.isWriteBehind || undefined,
      ...this.#load(),
    }
  }

  /** The application raises its alarms only once it runs, but the Raft log can be full during the start. */
  #load(): OwnVitals {
    const { store, applicationLoad } = this.#options
    const load = applicationLoad() ?? NO_LOAD
    const isLogFull = store.isBlocked === true
    return isLogFull && !load.alarms.includes('diskFull') ? { ...load, alarms: [...load.alarms, 'diskFull'] } : load
  }
}
