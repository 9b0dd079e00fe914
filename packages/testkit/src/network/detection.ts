// Measures how long the other nodes take to detect a node that was killed, frozen or cut off.
import { SeededRandom } from '@warren/kernel'
import { pause } from '../chaos/chaos-clients.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import { isolate } from './cut.ts'
import { NetworkCluster } from './network-cluster.ts'
import { type LogEntry, readLog } from './node-log.ts'

const NODES = 3
const DETECTED_MS = 30_000
/** Requests overlap, because one that reaches a node without a leader waits too long to be used for timing. */
const ASK_EVERY_MS = 25
const ASK_MS = 5_000
/** Varies the phase of the victim's heartbeats at the failure. */
const REST_MS = 700

export const FAILURES = ['kill', 'freeze', 'cut'] as const
export type Failure = (typeof FAILURES)[number]

/** All times are measured from the failure. */
export interface Detection {
  readonly failure: Failure
  readonly victim: number
  /** An election had to come first. */
  readonly wasLeader: boolean
  /** When the first and the last of the other nodes suspected the victim, according to their logs. */
  readonly firstSuspectedMs: number | undefined
  readonly suspectedMs: number | undefined
  /** When another node became the metadata leader. Undefined if no election was needed. */
  readonly electedMs: number | undefined
  /** When the metadata leader made its decision, by its log. */
  readonly decidedMs: number | undefined
  /** When `cluster_status` on all other nodes stopped listing the victim as running. */
  readonly visibleMs: number
}

interface DetectionOptions {
  readonly failures: readonly Failure[]
  /** The number of repetitions of each failure. */
  readonly times: number
  readonly seed: number
  readonly settings?: readonly string[]
  readonly onDetection?: (detection: Detection) => void
}

/** Starts and closes a cluster of three nodes. Rejects if a failure is not detected. */
export async function measureDetection(options: DetectionOptions): Promise<Detection[]> {
  const random = new SeededRandom(options.seed)
  const cluster = await NetworkCluster.start({
    count: NODES,
    settings: options.settings ?? [],
    flags: ['--log-format', 'json'],
  })
  const detections: Detection[] = []
  try {
    for (const failure of options.failures) {
      for (let i = 0; i < options.times; i += 1) {
        await cluster.allRunning()
        await pause(REST_MS + random.below(REST_MS))
        const detection = await detect(cluster, failure, (i % NODES) + 1)
        detections.push(detection)
        options.onDetection?.(detection)
      }
    }
  } finally {
    await cluster.close()
  }
  return detections
}

async function detect(cluster: NetworkCluster, failure: Failure, victim: number): Promise<Detection> {
  const node = cluster.node(victim)
  const others = cluster.nodes.filter((other) => other !== node)
  const wasLeader = leaderOf(cluster) === node
  const watches = others.map((other) => new Watch(other, node.name))
  const sinceMs = Date.now()
  try {
    await fail(cluster, failure, victim)
    await until(`${failure} of ${node.name} is known`, () => watches.every(({ goneMs }) => goneMs > 0), DETECTED_MS)
  } finally {
    for (const watch of watches) watch.stop()
    await repair(cluster, failure, victim)
  }
  const visibleMs = Math.max(...watches.map(({ goneMs }) => goneMs)) - sinceMs
  const suspicions = others.flatMap((other) => timesOf(other, says('node unreachable', node), sinceMs).slice(0, 1))
  const decisions = others.flatMap((other) => timesOf(other, says('node is down', node), sinceMs))
  return {
    failure,
    victim,
    wasLeader,
    visibleMs,
    firstSuspectedMs: earliest(suspicions),
    suspectedMs: suspicions.length < others.length ? undefined : Math.max(...suspicions),
    electedMs: earliest(others.flatMap((other) => timesOf(other, isElection, sinceMs))),
    decidedMs: earliest(decisions),
  }
}

async function fail(cluster: NetworkCluster, failure: Failure, victim: number): Promise<void> {
  switch (failure) {
    case 'kill':
      return cluster.node(victim).kill()
    case 'freeze':
      return cluster.node(victim).signal('SIGSTOP')
    case 'cut':
      return cluster.cut(isolate(victim, NODES))
  }
}

async function repair(cluster: NetworkCluster, failure: Failure, victim: number): Promise<void> {
  const node = cluster.node(victim)
  if (failure === 'freeze') node.signal('SIGCONT')
  if (failure === 'cut') await cluster.heal(isolate(victim, NODES))
  node.start()
  await node.ready()
}

/** Polls one node for the running members. */
class Watch {
  /** Wall-clock time, or 0 while the victim is still listed. */
  goneMs = 0
  readonly #node: LocalNode
  readonly #victim: string
  readonly #timer: NodeJS.Timeout

  constructor(node: LocalNode, victim: string) {
    this.#node = node
    this.#victim = victim
    this.#timer = setInterval(() => void this.#ask(), ASK_EVERY_MS)
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  async #ask(): Promise<void> {
    const answer = await this.#node.control('cluster_status', [], ASK_MS)
    const { running_nodes: running } = (answer?.value ?? {}) as { running_nodes?: readonly string[] }
    if (running === undefined || running.includes(this.#victim) || this.goneMs > 0) return
    this.goneMs = Date.now()
    this.stop()
  }
}

const isElection = ({ text, fields }: LogEntry): boolean => text === 'raft role changed' && fields['role'] === 'leader'

function says(text: string, about: LocalNode): (entry: LogEntry) => boolean {
  return (entry) => entry.text === text && entry.fields['node'] === about.name
}

/** The metadata leader of the newest term in the logs. */
function leaderOf(cluster: NetworkCluster): LocalNode | undefined {
  let newest: { readonly term: number; readonly node: LocalNode } | undefined
  for (const node of cluster.nodes) {
    const { entries } = readLog(node)
    // Before it joined, the node led its own cluster.
    const joined = entries.findLastIndex(({ text }) => text === 'node joined a cluster')
    for (const entry of entries.slice(joined + 1)) {
      const term = Number(entry.fields['term'])
      if (isElection(entry) && term > (newest?.term ?? 0)) newest = { term, node }
    }
  }
  return newest?.node
}

/** The times of the log events of `node` that `wanted` accepts, relative to `sinceMs`. */
function timesOf(node: LocalNode, wanted: (entry: LogEntry) => boolean, sinceMs: number): number[] {
  const times = readLog(node)
    .entries.filter(wanted)
    .map(({ timeMs }) => timeMs - sinceMs)
  return times.filter((timeMs) => timeMs >= 0)
}

function earliest(times: readonly number[]): number | undefined {
  return times.length === 0 ? undefined : Math.min(...times)
}
