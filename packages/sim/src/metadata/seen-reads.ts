/**
 * What was answered to a client is seen by every client: reads at any node that serves, without a barrier, must show all changes that
 * were answered before they began. Not at a node that a partition has serve without the majority, which cannot know; nor while members
 * of older software are there.
 */
import { type Metadata, SEEN_CHANGES_FLAG } from '@warren/model'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'

export interface SeenReadsOptions {
  readonly world: World
  /** Those that take clients. */
  readonly nodes: () => readonly MetadataNode[]
  /** What was answered by now, as a check of a replica. */
  readonly answered: () => (node: MetadataNode, metadata: Metadata) => void
}

const PAUSE_MS_MAX = 40

export class SeenReads {
  readonly #options: SeenReadsOptions
  /** At nodes that had to show everything. */
  checked = 0
  /** At nodes that had their clients wait. */
  held = 0

  constructor(options: SeenReadsOptions) {
    this.#options = options
  }

  /** Until the end of the run. */
  start(): void {
    const { world } = this.#options
    world.schedule(world.between(0, PAUSE_MS_MAX), () => {
      this.#read()
      this.start()
    })
  }

  #read(): void {
    const { world, nodes, answered } = this.#options
    const node = world.pick(nodes())
    const service = node?.service
    if (node === undefined || service === undefined) return
    const nowMs = node.process.nowMs()
    if (!service.mayServe(nowMs)) this.held += 1
    if (!service.metadata.featureFlags.has(SEEN_CHANGES_FLAG) || !service.isCurrent(nowMs)) return
    this.checked += 1
    answered()(node, service.metadata)
  }
}
