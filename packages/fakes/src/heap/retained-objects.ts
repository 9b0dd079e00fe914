/** Finds objects that should be garbage, and the references that keep them. */
import { json } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { getHeapSnapshot, setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { HeapGraph, type HeapSnapshot } from './heap-graph.ts'

let collectGarbage: (() => void) | undefined

/** Its name marks the ends of the search in a snapshot. */
class RetentionQuery {
  readonly roots: object[]
  readonly targets: object[]

  constructor(roots: readonly object[], targets: readonly WeakRef<object>[]) {
    this.roots = [...roots]
    this.targets = targets.map((target) => target.deref()).filter((target) => target !== undefined)
  }
}

/** Runs a full garbage collection, and returns whether it has freed all targets. */
export async function areCollected(targets: readonly WeakRef<object>[]): Promise<boolean> {
  await setImmediate() // A weak reference keeps its target until the end of the job that has used it.
  if (collectGarbage === undefined) {
    setFlagsFromString('--expose-gc') // The flag affects only new contexts.
    collectGarbage = runInNewContext('gc') as () => void
  }
  collectGarbage()
  return targets.every((target) => target.deref() === undefined)
}

/**
 * Describes the shortest chain of references from `roots` to each target that they keep. A chain does not pass through
 * the instances and functions of a source file that `isIgnored`, so a test's own references do not count.
 *
 * The heap snapshot takes seconds, so try `areCollected` first.
 */
export async function findRetained(
  roots: readonly object[],
  targets: readonly WeakRef<object>[],
  isIgnored: (file: string) => boolean,
): Promise<readonly string[]> {
  const query = new RetentionQuery(roots, targets)
  if (query.targets.length === 0) return []
  const graph = new HeapGraph((await json(getHeapSnapshot())) as HeapSnapshot)
  // A later snapshot may still contain this query.
  query.roots.length = 0
  query.targets.length = 0

  const elementsOf = (field: keyof RetentionQuery) => graph.elementsOf(RetentionQuery.name, field)
  const survivors = elementsOf('targets')
  if (survivors.length === 0) throw new Error('the heap snapshot has an unknown format: it lacks the surviving objects')
  return graph.paths(elementsOf('roots'), survivors, isIgnored)
}
