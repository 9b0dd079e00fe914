// Warren in namespaces, for the queue workload.
import { copyFileSync, existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { DegradableHardware } from '../hardware/index.ts'
import type { Cut } from '../network/cut.ts'
import { type Mode, settingsOf } from '../network/expectation.ts'
import { NetworkCluster } from '../network/network-cluster.ts'
import { type LogEntry, readLog } from '../network/node-log.ts'
import { logViolations } from '../network/partition-rounds.ts'
import type { LocalNode } from '../nodes/index.ts'
import type { ClusterUnderTest, DisksUnderTest, QueuePlaces } from './cluster-under-test.ts'
import { type FaultKind, isDiskFault } from './fault.ts'

const ASK_MS = 5_000
/** The queue workload alone needs only AMQP 0-9-1. */
const PORTS = { mqtt: 1883, stomp: 61_613, stream: 5552 }
const MERGE_EVENT = /^(partition detected:|partition healed:|salvage: republish(ed|ing started|ing finished))/
/** A replica with a torn write waits for the other one that was in sync. That takes long if both have lost power. */
const STREAM_WAITS = 'stream replica may lack confirmed messages: waiting for another'
const NOTHING_CUT = { kind: 'split', text: '', sides: undefined, victim: undefined, isLost: () => false } as const

export class WarrenUnderTest implements ClusterUnderTest {
  readonly #cluster: NetworkCluster
  readonly #hardware: DegradableHardware | undefined
  readonly disks: DisksUnderTest | undefined
  /** The nodes that have lost power. */
  readonly #powerCuts = new Set<number>()

  private constructor(cluster: NetworkCluster, hardware: DegradableHardware | undefined) {
    this.#cluster = cluster
    this.#hardware = hardware
    this.disks = hardware && {
      degrade: (number, faults) => hardware.degrade(number, faults),
      losePower: (number) => {
        this.#powerCuts.add(number)
        return cluster.losePower(number)
      },
    }
  }

  static async start(options: {
    mode: Mode
    nodes: number
    nodesPerMachine?: number
    ticktimeSeconds: number
    workloads?: readonly string[]
    faults?: readonly FaultKind[]
  }): Promise<WarrenUnderTest> {
    const { mode, nodes, nodesPerMachine = 1, ticktimeSeconds, workloads = [] } = options
    const settings = settingsOf(mode, (number) => `rabbit@warren${number}`)
    const hardware = options.faults?.some(isDiskFault) ? new DegradableHardware() : undefined
    return new WarrenUnderTest(
      await NetworkCluster.start({
        count: nodes,
        nodesPerMachine,
        settings: [...settings, `net_ticktime = ${ticktimeSeconds}`, `failover_timeout = ${ticktimeSeconds}`],
        ports: workloads.length > 0 ? PORTS : {},
        flags: ['--log-format', 'json'],
        hardware,
        hasVolumes: hardware !== undefined,
      }),
      hardware,
    )
  }

  get nodes(): readonly LocalNode[] {
    return this.#cluster.nodes
  }

  node(number: number): LocalNode {
    return this.#cluster.node(number)
  }

  async setTieBreaker(number: number): Promise<void> {
    const node = this.node(number)
    await node.mustCtl('set_tie_breaker', node.name)
  }

  async mirror(prefix: string): Promise<void> {
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    const answer = await this.node(1).control('set_policy', ['mirrored', `^${prefix}`, definition])
    if (answer === undefined) await this.node(1).mustCtl('set_policy', 'mirrored', `^${prefix}`, definition)
  }

  cut(cut: Cut): Promise<void> {
    return this.#cluster.cut(cut)
  }

  heal(): Promise<void> {
    return this.#cluster.heal(NOTHING_CUT)
  }

  unplug(number: number): Promise<void> {
    return this.#cluster.unplug(number)
  }

  plug(number: number): Promise<void> {
    return this.#cluster.plug(number)
  }

  start(number: number): void {
    this.node(number).start()
  }

  async whyNotWhole(): Promise<string | undefined> {
    const texts = await Promise.all(this.nodes.map((node) => this.#notWell(node)))
    return texts.find((text) => text !== undefined)
  }

  /** Does nothing: a Warren cluster recovers by itself in every mode. */
  attend(): Promise<undefined> {
    return Promise.resolve(undefined)
  }

  async places(queue: string): Promise<QueuePlaces | undefined> {
    for (const node of this.nodes) {
      const answer = await node.list('list_queues', ['name', 'leader', 'synchronised_mirrors'], ASK_MS)
      const rows = (answer?.rows ?? []) as readonly { name: string; leader: string; synchronised_mirrors: string[] }[]
      const row = rows.find(({ name }) => name === queue)
      if (row !== undefined) return { leader: row.leader, inSync: row.synchronised_mirrors }
    }
    return undefined
  }

  salvagedBodies(): string {
    return this.nodes.map(({ options }) => readSalvageFiles(join(options.folder, 'kept-aside'))).join('\n')
  }

  logViolations(): readonly string[] {
    return logViolations(this.#cluster, this.#powerCuts.size > 1 ? STREAM_WAITS : undefined)
  }

  /** Whether a node has continued without the other side, rejoined it or republished messages. Takes wall-clock time. */
  hasMergedSince(sinceMs: number): boolean {
    return this.nodes.some((node) =>
      readLog(node).entries.some(({ timeMs, text }) => timeMs >= sinceMs && MERGE_EVENT.test(text)),
    )
  }

  /** Whether a node has lost another that may still have been running. An exit is noticed before `ticktimeMs`. */
  hasLostNodeSince(sinceMs: number, ticktimeMs: number): boolean {
    const isLoss = ({ text, fields }: LogEntry): boolean =>
      text.startsWith('node did not respond: reconnecting MQTT clients') ||
      (text === 'node is down' && fields['reason'] === 'missed heartbeats') ||
      (text === 'node unreachable' && Number(fields['silentMs']) >= ticktimeMs)
    return this.nodes.some((node) => readLog(node).entries.some((entry) => entry.timeMs >= sinceMs && isLoss(entry)))
  }

  keepLogs(folder: string): void {
    for (const { logFile } of this.nodes) copyFileSync(logFile, join(folder, basename(logFile)))
  }

  close(): Promise<void> {
    this.#hardware?.remove()
    return this.#cluster.close()
  }

  async #notWell(node: LocalNode): Promise<string | undefined> {
    const answer = await node.control('cluster_status', [], ASK_MS)
    if (answer === undefined) return `${node.name} does not answer cluster_status`
    const { running_nodes: running, partitions } = answer.value as unknown as {
      readonly running_nodes: readonly string[]
      readonly partitions: object
    }
    if (running.length !== this.nodes.length) return `${node.name} says that only ${running.join(' ')} run`
    if (Object.keys(partitions).length > 0) return `${node.name} shows partitions ${JSON.stringify(partitions)}`
    return undefined
  }
}

/** The files hold the message bodies unchanged, between record headers. */
function readSalvageFiles(folder: string): string {
  if (!existsSync(folder)) return ''
  const files = readdirSync(folder).filter((name) => name.endsWith('.messages'))
  return files.map((name) => readFileSync(join(folder, name), 'latin1')).join('\n')
}
