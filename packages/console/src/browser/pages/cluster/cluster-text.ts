/** Summarises the quorum status and which nodes can be stopped safely. */
import { counted } from '../../text/amounts.ts'

/** Messages that a node saved from the losing side of a partition. */
export interface KeptMessages {
  readonly vhost: string
  readonly queue: string
  readonly messages: number
  readonly file: string
  readonly state: 'publishing' | 'waiting' | 'kept'
  readonly reason: string
  readonly published: number
}

export interface ClusterMember {
  readonly name: string
  readonly type: 'disc' | 'ram'
  readonly running: boolean
  readonly maintenance: boolean
  readonly queues_led: number
  readonly mirrors: number
  readonly mirrors_in_step: number
  readonly queues_stopping: number
  readonly may_be_stopped: boolean
  readonly view: {
    readonly leader: string | null
    readonly reaches: readonly string[]
    /** When each unreachable node was first missed, in Unix milliseconds. */
    readonly misses_since?: Readonly<Record<string, number>>
    readonly partition: 'paused' | 'alone' | null
  } | null
  readonly state: {
    readonly version?: string
    readonly uptime_seconds?: number
    readonly memory_bytes?: number
    readonly memory_limit_bytes?: number
    readonly disk_free_bytes?: number
    readonly disk_free_limit_bytes?: number
    readonly connections?: number
    readonly alarms?: readonly string[]
    readonly kept_aside?: readonly KeptMessages[]
  } | null
}

export interface ClusterFacts {
  readonly name: string
  readonly metadata_leader: string | null
  readonly disc_nodes: { readonly total: number; readonly running: number; readonly majority: number }
  readonly members: readonly ClusterMember[]
}

export interface ClusterSummary {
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

export interface Separation {
  readonly text: string
  /** When the first of the nodes became unreachable. */
  readonly sinceMs: number | undefined
}

/** Lists, for each node, the running nodes that it cannot reach. */
export function separations({ members }: ClusterFacts): readonly Separation[] {
  const running = members.filter((member) => member.running).map(({ name }) => name)
  return members.flatMap(({ name, view }) => {
    const missing = view === null ? [] : running.filter((other) => other !== name && !view.reaches.includes(other))
    if (missing.length === 0) return []
    const times = missing.flatMap((other) => view?.misses_since?.[other] ?? [])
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
  may_be_stopped: isFree,
  running,
}: ClusterMember): string {
  if (!running || isFree) return ''
  return queues > 0 ? `${counted(queues, 'queue')} would be unavailable` : 'required for quorum'
}
