/**
 * Checks the metadata's guarantees on every apply. States at the same index of one history are equal. A confirmed
 * change is visible on the node that reported it and is never lost (METADATA-1, METADATA-3). A barrier shows all
 * earlier changes (METADATA-5).
 */
import type { Lineage } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { World } from '../world/world.ts'
import type { LineageTree } from './lineage-tree.ts'

export class MetadataSafety {
  readonly #world: World
  readonly #tree: LineageTree
  readonly #hashes = new Map<string, { readonly hash: string; readonly node: string }>()
  readonly #leaders = new Map<string, string>()
  readonly #highestApplied = new Map<Lineage, number>()

  constructor(world: World, tree: LineageTree) {
    this.#world = world
    this.#tree = tree
  }

  /** The highest index that any node in this history has applied. */
  highestApplied(lineage: Lineage): number {
    return this.#highestApplied.get(lineage) ?? 0
  }

  /** `node` has applied `index` and nothing after it. */
  stateAt(node: string, lineage: Lineage, index: number, metadata: Metadata): void {
    this.#highestApplied.set(lineage, Math.max(this.highestApplied(lineage), index))
    const hash = `${metadata.hash()}, history ${historyDigest(metadata)}`
    const key = `${this.#tree.committerOf(lineage, index)}:${index}`
    const known = this.#hashes.get(key)
    if (known === undefined) this.#hashes.set(key, { hash, node })
    else if (known.hash !== hash) {
      this.#world.fail(`${node} has another state at ${key} than ${known.node}: ${hash}, not ${known.hash}`)
    }
  }

  /** One leader for a queue and epoch, in the whole of a history. */
  queueLed(
    lineage: Lineage,
    index: number,
    queue: { readonly uid: number; readonly epoch: number; leader: string },
  ): void {
    const { uid, epoch, leader } = queue
    const key = `${this.#tree.committerOf(lineage, index)}:${uid}:${epoch}`
    const known = this.#leaders.get(key)
    if (known === undefined) this.#leaders.set(key, leader)
    else if (known !== leader)
      this.#world.fail(`queue ${uid} has two leaders in epoch ${epoch}: ${known} and ${leader}`)
  }

  barrierPassed(node: string, floor: number, appliedIndex: number): void {
    if (appliedIndex < floor) {
      this.#world.fail(
        `METADATA-5: a barrier on ${node} passed at ${appliedIndex}, but ${floor} was applied before it began`,
      )
    }
  }
}

/** CHANGES-1. The state hash omits the history of changes. */
function historyDigest({ changes }: Metadata): number {
  let digest = 0
  for (const { index, bytes, entry } of changes.all())
    digest = (Math.imul(digest, 31) + index + bytes + entry.atMs + (entry.messages ?? -1)) | 0
  return digest
}
