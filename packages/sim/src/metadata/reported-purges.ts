/**
 * Nodes report purges during the faults, and the history must then have them.
 *
 * SIM-CHANGES-1 No purge is in a history twice (CHANGES-4), although its report is repeated and merged.
 * SIM-CHANGES-2 In a steady run, every member has each purge whose node kept running (REPORT-2), or had it in its own
 * history, even on the losing side of a partition. Only a full disk may keep that side from saving its history.
 */
import type { Metadata } from '@warren/model'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'

const REPORT_EVERY_MS = 700
/** A report is repeated a second after its proposal has timed out. */
const RECORDED_MS_MAX = 60_000

interface Purge {
  readonly name: string
  readonly node: MetadataNode
  readonly incarnation: number
  wasRecorded: boolean
}

export class ReportedPurges {
  readonly #world: World
  readonly #members: () => readonly MetadataNode[]
  readonly #purges: Purge[] = []
  #isOver = false

  constructor(world: World, members: () => readonly MetadataNode[]) {
    this.#world = world
    this.#members = members
  }

  start(): void {
    if (this.#isOver) return
    this.#noteRecorded()
    // The nodes take turns, so that this choice takes no number from the generator of the workload and its faults.
    const serving = this.#members().filter((each) => each.takesClients && !each.process.isStopped)
    const node = serving[this.#purges.length % serving.length]
    const broker = node?.node.application?.broker
    if (node !== undefined && broker !== undefined) {
      const name = `purged-${this.#purges.length}`
      this.#purges.push({ name, node, incarnation: node.node.incarnation, wasRecorded: false })
      broker.changes.report({ action: 'purge', kind: 'queue', vhost: '/', name }, { messages: 1 })
    }
    this.#world.schedule(REPORT_EVERY_MS, () => this.start())
  }

  async check(cluster: SimCluster, isSteady: boolean): Promise<void> {
    this.#isOver = true
    const mayLoseSide = this.#members().some(({ hasHadFullDisk }) => hasHadFullDisk)
    const hasForked = cluster.newestMetadata.lineages.length > 0
    const isDue = ({ node, incarnation, wasRecorded }: Purge): boolean =>
      isSteady && !(mayLoseSide && hasForked) && (wasRecorded || node.node.incarnation === incarnation)
    await cluster.eventually(RECORDED_MS_MAX, () =>
      this.#members().flatMap(({ name: member, service }) => {
        const names = service === undefined ? [] : purgesIn(service.current)
        if (new Set(names).size < names.length) return [`SIM-CHANGES-1: ${member} has a purge twice: ${names}`]
        const missing = this.#purges.filter((purge) => isDue(purge) && !names.includes(purge.name))
        return missing.map(({ name, node }) => `SIM-CHANGES-2: ${member} lacks ${name} of ${node.name}`)
      }),
    )
  }

  #noteRecorded(): void {
    for (const node of this.#members()) {
      const metadata = node.node.metadata
      const names = metadata === undefined ? [] : purgesIn(metadata)
      for (const purge of this.#purges) purge.wasRecorded ||= purge.node === node && names.includes(purge.name)
    }
  }
}

function purgesIn({ changes }: Metadata): readonly string[] {
  return changes.all().flatMap(({ entry }) => (entry.action === 'purge' ? [entry.name] : []))
}
