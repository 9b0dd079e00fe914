/** The totals of every node that runs. */

import { PEER_TIMEOUT_MS, type Place } from '../lists/gather.ts'
import type { NodeTotals } from '../node/node-totals.ts'

/** By the node's name; without those that do not answer. */
export async function clusterTotals({ app, node }: Place): Promise<ReadonlyMap<string, NodeTotals>> {
  const running = [...app.metadata.members()].filter((member) => member.running)
  const answers = await Promise.all(
    running.map(async (member): Promise<[string, NodeTotals] | undefined> => {
      if (member.id === node.id) return [member.name, app.totals()]
      const answer = await app.askPeer(member.id, { kind: 'totals' }, PEER_TIMEOUT_MS)
      return answer.ok ? [member.name, answer.value as NodeTotals] : undefined // The other node's own totals().
    }),
  )
  return new Map(answers.filter((answer) => answer !== undefined))
}
