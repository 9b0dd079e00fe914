/** Whether the cluster can decide, and which nodes may be stopped, in one sentence. */
import { counted } from '../../text/amounts.ts'

/** What a node has kept of a side of a partition that has lost. */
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
    /** Milliseconds since 1970, by the name of one that it does not reach. */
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

export interface ClusterWord {
  readonly tone: 'good' | 'fair' | 'bad'
  readonly text: string
}

export function clusterWord({ disc_nodes: disc, members }: ClusterFacts): ClusterWord {
  const begin = `${disc.running} of ${counted(disc.total, 'disc node')} ${disc.running === 1 ? 'runs' : 'run'}`
  if (disc.running < disc.majority)
    return { tone: 'bad', text: `${begin}: no majority, so nothing can be declared or changed.` }
  // Without a majority nobody is declared down: those on the other side of a partition count as running.
  const answering =
    disc.running - members.filter(({ type, running, view }) => type === 'disc' && running && view === null).length
  if (answering < disc.majority) {
    const reached = `${answering} of ${counted(disc.total, 'disc node')} ${answering === 1 ? 'answers' : 'answer'}`
    return { tone: 'bad', text: `${reached}: no majority, so nothing can be declared or changed here.` }
  }
  const free = members.filter((member) => member.running && member.may_be_stopped).map(({ name }) => name)
  const safe = `${begin}, majority safe`
  if (free.length > 0) return { tone: 'good', text: `${safe}; ${oneOf(free)} may be stopped now.` }
  if (disc.total === 1) return { tone: 'fair', text: `${begin}: a cluster of one stops with its node.` }
  if (disc.running === disc.majority)
    return { tone: 'fair', text: `${begin}: the next that stops takes the majority with it.` }
  return { tone: 'fair', text: `${safe}; queues would stop with any node.` }
}

export interface Separation {
  readonly text: string
  /** When the first of them was missed. */
  readonly sinceMs: number | undefined
}

/** Who does not reach whom, of those that count as running. */
export function separations({ members }: ClusterFacts): readonly Separation[] {
  const running = members.filter((member) => member.running).map(({ name }) => name)
  return members.flatMap(({ name, view }) => {
    const missing = view === null ? [] : running.filter((other) => other !== name && !view.reaches.includes(other))
    if (missing.length === 0) return []
    const times = missing.flatMap((other) => view?.misses_since?.[other] ?? [])
    const sinceMs = times.length === 0 ? undefined : Math.min(...times)
    return [{ text: `${name} does not reach ${missing.join(', ')}`, sinceMs }]
  })
}

function oneOf(names: readonly string[]): string {
  return names.length === 1 ? String(names[0]) : `one of ${names.slice(0, -1).join(', ')} and ${names.at(-1)}`
}

/** Why a node should stay; empty when it may be stopped. */
export function stayReason({ queues_stopping: queues, may_be_stopped: isFree, running }: ClusterMember): string {
  if (!running || isFree) return ''
  return queues > 0 ? `${counted(queues, 'queue')} would stop` : 'the majority needs it'
}
