/** Which nodes are missing from the lists and totals that this node gathers, and whether it has the metadata quorum. */

import { type NodeId, ok } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { Place } from '../node/node-control.ts'
import { defineAction } from '../registry/action.ts'
import { membersOf, runOnAllNodes } from '../registry/run-action.ts'
import { nodeView } from './cluster-view.ts'

/** The console waits for this response before it calls a list empty, so a hung node must delay it little. */
const RESPONSE_TIMEOUT_MS = 3_000

export type Availability = {
  /** False while this node does not reach a majority of the disc nodes. Its definitions may then be outdated. */
  readonly has_quorum: boolean
  /** The nodes that are down or did not respond. Lists and totals omit their connections, messages and shovels. */
  readonly missing_nodes: readonly string[]
}

export const showAvailability = defineAction({
  name: 'showAvailability',
  summary: 'Get the nodes that lists and totals omit, and whether this node has the metadata quorum',
  destroys: false,
  permission: { tag: 'management' },
  async run(place) {
    const { answers } = await runOnAllNodes(place, nodeView, {}, RESPONSE_TIMEOUT_MS)
    const responding = new Set(answers.map(({ member }) => member.id))
    const members = [...place.app.metadata.members()]
    const missing = members.filter(({ id }) => !responding.has(id))
    const isCoveredByGroup = ({ firstNode }: MemberRecord): boolean => missing.some(({ name }) => name === firstNode)
    return ok<Availability>({
      has_quorum: isMajority(members, ({ id }) => responding.has(id)),
      missing_nodes: missing.filter((member) => !isCoveredByGroup(member)).map(({ name }) => name),
    })
  },
  route: { at: 'GET /availability', section: 'Troubleshooting', responds: 'json' },
})

/**
 * The members, for reports on which queues are down. Without a quorum no node can be marked as down, so the nodes that
 * this one cannot reach then count as not running.
 */
export function observedMembers(place: Pick<Place, 'app'>): ReadonlyMap<NodeId, MemberRecord> {
  const members = membersOf(place)
  const unreachable = new Set(Object.keys(place.app.view().misses_since ?? {}))
  const isReachable = ({ name, running }: MemberRecord): boolean => running && !unreachable.has(name)
  if (unreachable.size === 0 || isMajority([...members.values()], isReachable)) return members
  return new Map(Array.from(members, ([id, member]) => [id, { ...member, running: isReachable(member) }]))
}

function isMajority(members: readonly MemberRecord[], counts: (member: MemberRecord) => boolean): boolean {
  const voters = members.filter(({ role }) => role === 'disc')
  return voters.filter(counts).length > voters.length / 2
}
