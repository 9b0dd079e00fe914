/**
 * Makes a mirror miss some of the publishes that its leader refers to (REFERENCE-3). The real causes need the metadata
 * to overtake a reference on its lane, which random faults hardly ever achieve.
 */
import type { QueueDirectory } from '@warren/broker'
import type { QueueUid } from '@warren/kernel'
import type { World } from '../world/world.ts'

/** A run has some hundred references. */
const LOSS_CHANCE = 0.05
/** No publish has this sequence. */
const NO_SEQUENCE = 0

export function loseReferencedPublishes(
  world: World,
  references: QueueDirectory['references'],
  isLosing: () => boolean,
  onLost: (uid: QueueUid) => void,
): void {
  const resolve = references.resolve.bind(references)
  references.resolve = (uid, sequence, contentBytes) => {
    const isLost = isLosing() && world.chance(LOSS_CHANCE)
    if (isLost) {
      world.note('misses a referenced publish', uid, sequence)
      onLost(uid)
    }
    return resolve(uid, isLost ? NO_SEQUENCE : sequence, contentBytes)
  }
}
