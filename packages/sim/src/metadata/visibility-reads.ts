/**
 * Checks that a read without a barrier, on any serving node, shows all changes that were confirmed before it began. It
 * exempts nodes that serve without a majority.
 */
import type { Metadata } from '@warren/model'
import type { World } from '../world/world.ts'
import type { MetadataNode } from './metadata-node.ts'

interface VisibilityReadsOptions {
  readonly world: World
  /** The nodes that accept clients. */
  readonly nodes: () => readonly MetadataNode[]
  /** Checks a replica for the changes confirmed so far. */
  readonly check: (node: MetadataNode, metadata: Metadata) => void
}

const PAUSE_MS_MAX = 40

export class VisibilityReads {
  readonly #options: VisibilityReadsOptions
  /** The number of reads that had to show all changes. */
  checked = 0
  /** The number of reads that the node delayed. */
  deferred = 0

  constructor(options: VisibilityReadsOptions) {
    this.#options = options
  }

  /** Runs until the end of the run. */
  start(): void {
    const { world } = this.#options
    world.schedule(world.between(0, PAUSE_MS_MAX), () => {
      this.#read()
      this.start()
    })
  }

  #read(): void {
    const { world, nodes, check } = this.#options
    const node = world.pick(nodes())
    const service = node?.service
    if (node === undefined || service === undefined) return
    const nowMs = node.process.nowMs()
    if (!service.mayServe(nowMs)) this.deferred += 1
    if (!service.isCurrent(nowMs)) return
    this.checked += 1
    check(node, service.current)
  }
}
