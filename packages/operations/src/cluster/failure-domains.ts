/** Reports what the loss of each zone and of each machine would cost, given the nodes and replicas that run now. */

import type { NodeId, VhostName } from '@warren/kernel'
import {
  completeReplicas,
  isBelowMinimum,
  type MemberRecord,
  type Metadata,
  type QueueRecord,
  replicasMin,
} from '@warren/model'
import { eachQueue } from '../node/each-queue.ts'

const EXAMPLES_MAX = 10

export type FailureDomain = {
  readonly kind: 'zone' | 'machine'
  readonly name: string
  /** The zone itself, or the zone of the machine. Null for a machine without a zone. */
  readonly zone: string | null
  readonly nodes: readonly string[]
  /** True if the loss would cost the metadata quorum, or stop a replicated queue or stream. */
  readonly critical: boolean
  /** The running disc nodes outside the domain. Ram nodes do not vote. */
  readonly disc_nodes_left: number
  readonly disc_nodes_needed: number
  /** Replicated queues and streams whose in-sync replicas are all in the domain. */
  readonly queues_unavailable: number
  /** Replicated queues and streams that would keep their messages, but have too few in-sync replicas to confirm. */
  readonly queues_not_confirming: number
  /** Queues with one replica, which is in the domain. Exclusive queues are not counted. */
  readonly unreplicated_queues: number
  /** Some of the queues in the first two counts. */
  readonly examples: readonly { readonly vhost: string; readonly name: string }[]
}

/** Both lists are empty if no node has a label. */
export type FailureDomains = {
  /** The zones by name, and then the machines. */
  readonly domains: readonly FailureDomain[]
  /** Empty unless other nodes have a zone. */
  readonly nodes_without_zone: readonly string[]
}

/** O(queues), and O(members) in a cluster without labels. `examples` names only queues in the vhosts that pass `sees`. */
export async function failureDomains(
  metadata: Metadata,
  sees: (vhost: VhostName) => boolean = () => true,
): Promise<FailureDomains> {
  const members = [...metadata.members()]
  const zones = tallies('zone', members)
  const all = [...zones, ...tallies('machine', members)]
  const byNode = new Map(members.map(({ id }) => [id, all.filter((tally) => tally.nodes.has(id))]))
  const countQueue = (queue: QueueRecord): void => {
    if (queue.state === 'down' || queue.exclusiveOwner !== undefined) return
    for (const tally of new Set(queue.syncSet.flatMap((node) => byNode.get(node) ?? []))) {
      const { vhost, name } = queue
      const isStopped = count(tally, queue, metadata)
      if (isStopped && tally.examples.length < EXAMPLES_MAX && sees(vhost)) tally.examples.push({ vhost, name })
    }
  }
  if (all.length > 0) await eachQueue(metadata, countQueue)

  const withoutZone = zones.length === 0 ? [] : members.filter(({ zone }) => zone === undefined)
  return { domains: all.map((tally) => report(tally, members)), nodes_without_zone: namesOf(withoutZone) }
}

/** The critical zones, and the critical machines that have no zone. Any other machine makes its zone critical too. */
export function criticalDomains({ domains }: FailureDomains): readonly FailureDomain[] {
  return domains.filter(({ critical, kind, zone }) => critical && (kind === 'zone' || zone === null))
}

/** One sentence for each consequence that makes the domain critical. */
export function criticalReasons(domain: FailureDomain): readonly string[] {
  const { disc_nodes_left: left, disc_nodes_needed: needed, queues_unavailable, queues_not_confirming } = domain
  const consequences = [
    ...(left < needed ? [`cost the metadata quorum (disc nodes left: ${left}, needed: ${needed})`] : []),
    ...(queues_unavailable > 0 ? [`make ${queues_unavailable} of the replicated queues unavailable`] : []),
    ...(queues_not_confirming > 0 ? [`stop ${queues_not_confirming} of the replicated queues from confirming`] : []),
  ]
  return consequences.map((consequence) => `the loss of ${domain.kind} ${domain.name} would ${consequence}`)
}

interface Tally extends Pick<FailureDomain, 'kind' | 'name' | 'zone'> {
  readonly nodes: ReadonlySet<NodeId>
  readonly examples: { readonly vhost: string; readonly name: string }[]
  unavailable: number
  notConfirming: number
  unreplicated: number
}

function tallies(kind: FailureDomain['kind'], members: readonly MemberRecord[]): readonly Tally[] {
  const labelled = members.filter((member) => member[kind] !== undefined)
  // Machine names are local to their zone, and no label contains a space.
  const groups = Map.groupBy(labelled, (member) => `${member.zone ?? ''} ${member[kind]}`)
  return [...groups]
    .sort(([one], [other]) => (one < other ? -1 : 1))
    .map(([, group]) => ({
      kind,
      name: group[0]?.[kind] ?? '',
      zone: group[0]?.zone ?? null,
      nodes: new Set(group.map(({ id }) => id)),
      examples: [],
      unavailable: 0,
      notConfirming: 0,
      unreplicated: 0,
    }))
}

/** Returns true if the queue is replicated and the loss of the domain would stop it. */
function count(tally: Tally, queue: QueueRecord, metadata: Metadata): boolean {
  if (queue.mirrors.length === 0) {
    tally.unreplicated += 1
    return false
  }
  const survives = (node: NodeId): boolean => !tally.nodes.has(node) && metadata.member(node)?.running === true
  if (!completeReplicas(queue).some(survives)) tally.unavailable += 1
  else if (!isBelowMinimum(queue) && queue.syncSet.filter(survives).length < replicasMin(queue))
    tally.notConfirming += 1
  else return false
  return true
}

function report(tally: Tally, members: readonly MemberRecord[]): FailureDomain {
  const { kind, name, zone, nodes, examples } = tally
  const disc = members.filter(({ role }) => role === 'disc')
  const left = disc.filter(({ id, running }) => running && !nodes.has(id)).length
  const needed = Math.floor(disc.length / 2) + 1
  return {
    kind,
    name,
    zone,
    nodes: namesOf(members.filter(({ id }) => nodes.has(id))),
    critical: left < needed || tally.unavailable + tally.notConfirming > 0,
    disc_nodes_left: left,
    disc_nodes_needed: needed,
    queues_unavailable: tally.unavailable,
    queues_not_confirming: tally.notConfirming,
    unreplicated_queues: tally.unreplicated,
    examples,
  }
}

function namesOf(members: readonly MemberRecord[]): readonly string[] {
  return members.map(({ name }) => name).sort()
}
