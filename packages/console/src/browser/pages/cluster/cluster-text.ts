/** Summarises the quorum status and which nodes can be stopped safely. */
import type { ClusterFacts as Facts, ClusterMember as Member, SalvageReport } from '@warren/operations/types'
import { counted } from '../../text/amounts.ts'

/** The node types `state` as plain JSON, because it comes from members of any version. */
export type ClusterMember = Omit<Member, 'state'> & {
  readonly state: { readonly connections?: number; readonly kept_aside?: readonly SalvageReport[] } | null
}
export type ClusterFacts = Omit<Facts, 'members'> & { readonly members: readonly ClusterMember[] }

interface ClusterSummary {
  readonly tone: 'good' | 'fair' | 'bad'
  readonly text: string
}

export function clusterSummary({ disc_nodes: disc, members }: ClusterFacts): ClusterSummary {
  const begin = `${disc.running} of ${counted(disc.total, 'disc node')} running`
  if (disc.running < disc.majority)
    return { tone: 'bad', text: `${begin}: no quorum, so declarations and other changes will fail.` }
  // Without a quorum no node can be marked down, so unreachable nodes still count as running.
  const answering =
    disc.running - members.filter(({ type, running, view }) => type === 'disc' && running && view === null).length
  if (answering < disc.majority) {
    const reached = `${answering} of ${counted(disc.total, 'disc node')} reachable`
    return { tone: 'bad', text: `${reached}: no quorum, so declarations and other changes will fail on this node.` }
  }
  const free = members.filter((member) => member.running && member.may_be_stopped).map(({ name }) => name)
  const safe = `${begin}, quorum available`
  if (free.length > 0) return { tone: 'good', text: `${safe}; ${oneOf(free)} can be stopped safely.` }
  if (disc.total === 1) return { tone: 'fair', text: `${begin}: a single-node cluster has no redundancy.` }
  if (disc.running === disc.majority)
    return { tone: 'fair', text: `${begin}: quorum will be lost if another node stops.` }
  return { tone: 'fair', text: `${safe}; stopping any node would make queues unavailable.` }
}

interface Separation {
  readonly text: string
  /** When the first of the nodes became unreachable. */
  readonly sinceMs: number | undefined
}

/** Lists, for each node, the running nodes that it cannot reach. */
export function separations({ members }: ClusterFacts): readonly Separation[] {
  const running = members.filter((member) => member.running).map(({ name }) => name)
  return members.flatMap(({ name, view }) => {
    const missing =
      view === null ? [] : running.filter((other) => other !== name && view.reachable_nodes?.includes(other) === false)
    if (missing.length === 0) return []
    const times = missing.flatMap((other) => view?.unreachable_since?.[other] ?? [])
    const sinceMs = times.length === 0 ? undefined : Math.min(...times)
    return [{ text: `${name} cannot reach ${missing.join(', ')}`, sinceMs }]
  })
}

function oneOf(names: readonly string[]): string {
  return names.length === 1 ? String(names[0]) : `one of ${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

/** Why a node cannot be stopped safely. Empty if it can. */
export function unsafeToStopReason({
  queues_stopping: queues,
  sessions_to_move: sessions,
  may_be_stopped: isFree,
  running,
}: ClusterMember): string {
  if (!running || isFree) return ''
  if (queues > 0 && sessions === queues) return `drain it first, to move ${counted(sessions, 'MQTT session')}`
  return queues > 0 ? `${counted(queues, 'queue')} would be unavailable` : 'required for quorum'
}
