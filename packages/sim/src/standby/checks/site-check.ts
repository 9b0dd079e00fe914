/**
 * The roles of the nodes.
 *
 * SIM-STANDBY-11 A standby member is never running, a leader, a mirror or in a sync set. It has a vote only just after a
 * switchover, and it serves no client.
 * SIM-STANDBY-12 A primary node buffers a bounded number of bytes for a standby member, and shares none of its alarms.
 * SIM-STANDBY-13 No node returns to a primary site that was replaced.
 * SIM-STANDBY-14 A standby replica of a stream has only committed chunks.
 */
import type { MetadataService } from '@warren/cluster'
import type { NodeId, QueueUid } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import type { StreamLog } from '@warren/storage'
import type { SimCluster } from '../../cluster/sim-cluster.ts'
import type { SimNode } from '../../cluster/sim-node.ts'
import { MemoryLosses } from '../../combined/memory-losses.ts'
import type { World } from '../../world/world.ts'
import type { SiteHistory, Tenure } from '../scenario/site-history.ts'
import type { Sites } from '../scenario/sites.ts'

/** A lane is full only after the batch that exceeds its window, and small control records may follow that one. */
const BEYOND_WINDOW_BYTES_MAX = 64 * 1024

export class SiteCheck {
  readonly memoryLosses: MemoryLosses
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #sites: Sites
  readonly #history: SiteHistory
  /** The latest tenure in which each node has served clients or run as a standby member. */
  readonly #tenures = new Map<SimNode, Tenure>()
  /** The logs that any node has opened for each stream. That of a crashed node keeps its commit point. */
  readonly #streamLogs = new Map<QueueUid, readonly StreamLog[]>()
  /** The metadata of the node that has applied the most in the latest tenure. */
  #newest: { readonly tenure: Tenure; readonly metadata: Metadata } | undefined = undefined

  constructor(world: World, cluster: SimCluster, sites: Sites, history: SiteHistory) {
    this.#world = world
    this.#cluster = cluster
    this.#sites = sites
    this.#history = history
    this.memoryLosses = new MemoryLosses(world, cluster.nodes)
    cluster.streams.onLog = (record, log, node) => this.#observeStream(record, log, node)
  }

  /** Checks each state that the node applies. Call it before the service starts. */
  observe(service: MetadataService): void {
    service.onEvents(() => this.#applied(service.current))
    service.onRestored((metadata) => this.#applied(metadata))
  }

  /** Call it when a node's application stops. */
  nodeStopping(): void {
    if (this.#newest !== undefined) this.memoryLosses.observe(this.#newest.metadata)
  }

  check(): void {
    for (const node of this.#sites.all) {
      const { application } = node
      if (application === undefined || !node.isRunning) continue
      const tenure = this.#history.tenureOf(application.metadata())
      const before = this.#tenures.get(node) ?? tenure
      if (tenure.number < before.number)
        this.#world.fail(`SIM-STANDBY-13: ${node.id} is back in the old site's history`)
      this.#tenures.set(node, tenure)

      if (this.#sites.siteOf(node) === tenure.site) this.#checkPrimary(node, tenure)
      else if (node.isServing) this.#world.fail(`SIM-STANDBY-11: the standby member ${node.id} accepts clients`)
    }
  }

  #applied(metadata: Metadata): void {
    const history = this.#history
    const tenure = history.tenureOf(metadata)
    if (tenure === history.current && metadata.sites.switchover?.phase === 'paused')
      history.transitions.open(this.#world.nowMs)

    const isNewest = tenure !== this.#newest?.tenure || metadata.appliedIndex >= this.#newest.metadata.appliedIndex
    if (tenure === history.current && isNewest) {
      this.#newest = { tenure, metadata }
      this.memoryLosses.observe(metadata)
    }

    for (const { id, site, running } of metadata.allMembers()) {
      if (site === tenure.site) continue
      if (running) this.#world.fail(`SIM-STANDBY-11: the standby member ${id} is running`)
      for (const { name, leader, mirrors, syncSet } of metadata.queues())
        if ([leader, ...mirrors, ...syncSet].includes(id))
          this.#world.fail(`SIM-STANDBY-11: the standby member ${id} counts as a replica of ${name}`)
    }
  }

  #observeStream({ uid, name }: QueueRecord, log: StreamLog, node: NodeId): void {
    this.#streamLogs.set(uid, [...(this.#streamLogs.get(uid) ?? []), log])
    const appendChunks = log.appendChunks.bind(log)
    log.appendChunks = (chunks) => {
      const isAppended = appendChunks(chunks)
      const isCommitted = this.#streamLogs.get(uid)?.some(({ commitIndex }) => commitIndex >= log.endIndex)
      if (this.#cluster.nodes.get(node)?.isStandby === true && !isCommitted)
        this.#world.fail(`SIM-STANDBY-14: ${node} has received ${name} up to ${log.endIndex}, which is not committed`)
      return isAppended
    }
  }

  #checkPrimary(node: SimNode, tenure: Tenure): void {
    const { lanes } = this.#cluster.fabric
    const { current, transitions } = this.#history
    const mayShareVotes = tenure !== current || (transitions.isOpen && tenure.parent !== undefined && !tenure.promotion)
    const voters = node.service?.status().voters ?? []

    for (const other of this.#sites.all) {
      if (this.#sites.siteOf(other) === tenure.site) continue
      if (!mayShareVotes && voters.includes(other.id))
        this.#world.fail(`SIM-STANDBY-11: ${node.id} counts the standby member ${other.id} as a voter`)

      // The resource monitor takes the alarms of these members.
      if ([...(node.metadata?.members() ?? [])].some(({ id }) => id === other.id))
        this.#world.fail(`SIM-STANDBY-12: ${node.id} shares the alarms of the standby member ${other.id}`)

      const bytes = lanes.port(node.id).bytesTo(other.id)
      if (bytes > lanes.windowBytes + BEYOND_WINDOW_BYTES_MAX)
        this.#world.fail(`SIM-STANDBY-12: ${node.id} has ${bytes} bytes waiting for ${other.id}`)
    }
  }
}
