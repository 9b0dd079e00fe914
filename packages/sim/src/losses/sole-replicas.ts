import type { SimNode } from '../cluster/sim-node.ts'

/** The names of the queues of which `node` has the only in-sync replica among `side`, as any of those nodes sees it. */
export function queuesOnlyOn(node: SimNode, side: readonly SimNode[]): readonly string[] {
  const others = side.filter((other) => other !== node)
  return side
    .flatMap(({ metadata }) => [...(metadata?.queues() ?? [])])
    .filter(({ syncSet }) => syncSet.includes(node.id) && !others.some(({ id }) => syncSet.includes(id)))
    .map(({ name }) => name)
}
