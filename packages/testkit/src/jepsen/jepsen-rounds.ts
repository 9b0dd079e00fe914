// The queue workload of the Jepsen tests on a mirrored cluster. Clients on all nodes enqueue with confirms and dequeue
// with acknowledgements during faults. After recovery and a drain, every confirmed message must have been dequeued.
// On Warren, the workloads of the other features run during the same faults.
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SeededRandom } from '@warren/kernel'
import { type ClientNode, pause } from '../chaos/chaos-clients.ts'
import { canFork, type Mode } from '../network/expectation.ts'
import type { ClusterUnderTest } from './cluster-under-test.ts'
import { chooseFault, type Fault, type FaultKind, inject, repair } from './fault.ts'
import { processorWaitMs } from './processor-wait.ts'
import { Dequeuer, Enqueuer, type QueueClient, Service } from './queue-clients.ts'
import { drainQueues } from './queue-drain.ts'
import { type LedgerCounts, QueueLedger } from './queue-ledger.ts'
import { RabbitmqUnderTest } from './rabbitmq-under-test.ts'
import { fillUnreplicatedQueues, transientLosses } from './transient-check.ts'
import { WarrenUnderTest } from './warren-under-test.ts'
import { closeSession, openSession } from './workloads/timed-session.ts'
import { type WorkloadCounts, type WorkloadKind, type WorkloadRun, workloadRuns } from './workloads/workload-runs.ts'

export const SYSTEMS = ['warren', 'rabbitmq'] as const
export type System = (typeof SYSTEMS)[number]

const PREFIX = 'jepsen.'
const QUEUES = 3
const EXTRA_PAUSE_MS_MAX = 1_200
/** A fault lasts this much longer than the detection of an unreachable node. */
const HOLD_MS_MIN = 2_000
const HOLD_MS_MORE = 3_000
/** One fault in this many ends before, or just as, the nodes detect it. */
const BLIP_ONE_IN = 6
/** One round in this many has a second fault before the cluster has recovered from the first. */
const SECOND_ONE_IN = 3
/** One round in this many builds up a backlog. */
const PILING_ONE_IN = 2
/** The workloads learn of a fault this long before it begins. */
const BEFORE_FAULT_MS = 800
const BETWEEN_FAULTS_MS = 1_500
/** A node with a success this recent counts as serving. */
const LATELY_MS = 1_500
const WHOLE_MS = 90_000
/** The harness acts as an operator if the cluster has not recovered after this time. */
const ATTEND_AFTER_MS = 12_000
const POLL_INTERVAL_MS = 200
const SERVES_MS = 45_000
const DRAIN_MS = 60_000
const SETTLED_MS = 500

interface JepsenOptions {
  readonly system: System
  readonly mode: Mode
  readonly nodes: number
  /** Makes each node a node group, on Warren only. */
  readonly nodesPerMachine?: number
  /** The rounds use these faults in turn. */
  readonly faults: readonly FaultKind[]
  readonly rounds: number
  readonly seed: number
  readonly ticktimeSeconds: number
  /** These run beside the queue workload, on Warren only. */
  readonly workloads?: readonly WorkloadKind[]
  readonly keepsLogs?: boolean
  readonly onRound?: (round: JepsenRound) => void
  readonly onLogs?: (folder: string) => void
}

export interface FaultReport {
  readonly kind: FaultKind
  readonly text: string
  readonly isBlip: boolean
  readonly holdMs: number
  /** The longest outage of any queue on any node that must serve. Undefined if no node must. */
  readonly enqueueGapMs: number | undefined
  readonly dequeueGapMs: number | undefined
}

export interface JepsenRound {
  readonly round: number
  /** More was enqueued than dequeued. */
  readonly isPiling: boolean
  readonly faults: readonly FaultReport[]
  /** From the end of the last fault until all nodes saw one another. */
  readonly wholeMs: number | undefined
  /** The time until all queues were usable from all nodes. */
  readonly servesMs: number | undefined
  readonly drainMs: number
  /** The steps that an operator had to take. */
  readonly attended: string | undefined
  /** The number of messages missing after the drain. */
  readonly lost: number
  /** The share of the time in which the harness, and so the nodes beside it, waited for a CPU. */
  readonly waitShare: number
  readonly violations: readonly string[]
}

export interface JepsenResult extends Pick<JepsenOptions, 'system' | 'mode' | 'nodes' | 'seed' | 'ticktimeSeconds'> {
  readonly rounds: readonly JepsenRound[]
  readonly counts: LedgerCounts
  readonly workloads: readonly WorkloadCounts[]
  readonly examples: readonly string[]
  readonly violations: readonly string[]
}

export function startUnderTest(
  system: System,
  options: Pick<JepsenOptions, 'mode' | 'nodes' | 'nodesPerMachine' | 'ticktimeSeconds' | 'workloads'> &
    Partial<Pick<JepsenOptions, 'faults'>>,
): Promise<ClusterUnderTest> {
  return system === 'warren' ? WarrenUnderTest.start(options) : RabbitmqUnderTest.start(options)
}

/** Starts and closes its own cluster. The run ends after a round that does not recover. */
export async function jepsenRounds(options: JepsenOptions): Promise<JepsenResult> {
  const { system, mode, nodes, seed, ticktimeSeconds } = options
  const cluster = await startUnderTest(system, options)
  const runs =
    cluster instanceof WarrenUnderTest
      ? workloadRuns({
          kinds: options.workloads ?? [],
          nodes: cluster.nodes,
          seed,
          hasMergedSince: (timeMs, assumesSplit) =>
            canFork(mode) &&
            (cluster.hasMergedSince(timeMs) ||
              (assumesSplit && cluster.hasLostNodeSince(timeMs, 1000 * ticktimeSeconds))),
          mirroredPrefix: PREFIX,
        })
      : []
  try {
    const run = new JepsenRun(cluster, runs, options)
    const rounds = await run.run()
    const counts = run.ledger.counts(cluster.salvagedBodies())
    const ofRounds = rounds.flatMap(({ round, violations }) => violations.map((text) => `round ${round}: ${text}`))
    const violations = [...ofRounds, ...wrongs(counts), ...cluster.logViolations()]
    if (violations.length > 0 || options.keepsLogs === true) {
      const folder = mkdtempSync(join(tmpdir(), `warren-jepsen-logs-${system}-${mode}-${nodes}-${seed}-`))
      cluster.keepLogs(folder)
      options.onLogs?.(folder)
    }
    const { examples } = run.ledger
    const workloads = runs.map((each) => each.counts)
    return { system, mode, nodes, seed, ticktimeSeconds, rounds, counts, workloads, violations, examples }
  } finally {
    for (const each of runs) each.stop()
    await cluster.close()
  }
}

function wrongs({ lost, unexpected, misordered, keptAside }: LedgerCounts): string[] {
  const of = (count: number, text: string): string[] => (count === 0 ? [] : [`${count} ${text}`])
  return [
    ...of(lost - keptAside, 'confirmed messages are lost'),
    ...of(keptAside, 'confirmed messages are lost but saved for republishing'),
    ...of(unexpected, 'deliveries of messages that were never published'),
    ...of(misordered, 'messages came after a later one'),
  ]
}

class JepsenRun {
  readonly ledger = new QueueLedger()
  readonly #cluster: ClusterUnderTest
  readonly #workloads: readonly WorkloadRun[]
  readonly #options: JepsenOptions
  readonly #random: SeededRandom
  readonly #queues = Array.from({ length: QUEUES }, (_, i) => `${PREFIX}${i + 1}`)
  readonly #services: readonly Service[]

  constructor(cluster: ClusterUnderTest, workloads: readonly WorkloadRun[], options: JepsenOptions) {
    this.#workloads = workloads
    this.#cluster = cluster
    this.#options = options
    this.#random = new SeededRandom(options.seed)
    this.#services = cluster.nodes.map(() => new Service(this.#queues))
  }

  async run(): Promise<JepsenRound[]> {
    await this.#cluster.mirror(PREFIX)
    await declareQueues(this.#cluster, this.#queues)
    for (const workload of this.#workloads) await workload.start()
    const rounds: JepsenRound[] = []
    for (let round = 1; round <= this.#options.rounds; round += 1) {
      this.ledger.round = round
      const report = await this.#round(round)
      rounds.push(report)
      this.#options.onRound?.(report)
      if (report.wholeMs === undefined || report.servesMs === undefined) break
    }
    return rounds
  }

  async #round(round: number): Promise<JepsenRound> {
    const start = { ms: performance.now(), waitMs: processorWaitMs(), unmarked: this.ledger.unmarked }
    const isPiling = this.#random.below(PILING_ONE_IN) === 0
    const clients = this.#clients(isPiling)
    const runs = clients.map((client) => client.run())
    for (const workload of this.#workloads) workload.beginRound(isPiling)
    const violations: string[] = []
    const outcome = await this.#injectAndRecover(round, violations).finally(() => {
      for (const client of clients) client.stop()
    })
    const checks = Promise.all(this.#workloads.map((workload) => workload.endRound()))
    await Promise.all(runs)
    await pause(SETTLED_MS)
    const { nodes } = this.#cluster
    const drainMs = performance.now()
    const obstacle = await drainQueues({ nodes, queues: this.#queues, ledger: this.ledger, timeoutMs: DRAIN_MS })
    if (obstacle !== undefined) violations.push(`not drained: ${obstacle}`)
    violations.push(...(await checks).flat())
    const unmarked = this.ledger.unmarked - start.unmarked
    if (unmarked > 0 && this.#mustMarkRedeliveries(outcome.faults))
      violations.push(`${unmarked} messages were delivered again without the redelivered flag`)
    const endMs = performance.now()
    return {
      round,
      isPiling,
      ...outcome,
      violations,
      drainMs: endMs - drainMs,
      lost: this.ledger.countLost(),
      waitShare: (processorWaitMs() - start.waitMs) / (endMs - start.ms),
    }
  }

  async #injectAndRecover(
    round: number,
    violations: string[],
  ): Promise<Pick<JepsenRound, 'faults' | 'wholeMs' | 'servesMs' | 'attended'>> {
    if ((await this.#serves(SERVES_MS)) === undefined) violations.push('the load does not get going')
    await pause(this.#random.below(EXTRA_PAUSE_MS_MAX))
    const { system, mode } = this.#options
    const isFreeze = system === 'warren' && this.#kindOf(round) === 'freeze'
    const filled = isFreeze ? await fillUnreplicatedQueues(this.#cluster.nodes, round) : []
    const faults = [await this.#fault(round)]
    if (this.#random.below(SECOND_ONE_IN) === 0) {
      await pause(this.#random.below(BETWEEN_FAULTS_MS))
      faults.push(await this.#fault(round))
    }
    const recovery = await this.#recover(violations)
    const losses = await transientLosses(filled)
    // After two freezes in a row, two sides may each have continued alone. The losing side then restarts.
    if (faults.length === 1 || !canFork(mode)) violations.push(...losses)
    return { faults, ...recovery }
  }

  /** Only an unreachable node, or the republishing after a merge, may repeat a message without `redelivered`. */
  #mustMarkRedeliveries(faults: JepsenRound['faults']): boolean {
    const { system, mode } = this.#options
    const areKills = faults.every(({ kind }) => kind === 'kill' || kind === 'whole-kill')
    return system === 'warren' && areKills && !canFork(mode)
  }

  #kindOf(round: number): FaultKind {
    const { faults } = this.#options
    return faults[(round - 1) % faults.length] ?? 'kill'
  }

  async #recover(violations: string[]): Promise<Pick<JepsenRound, 'wholeMs' | 'servesMs' | 'attended'>> {
    const healMs = performance.now()
    const attended: string[] = []
    let attendMs = healMs + ATTEND_AFTER_MS
    let why = await this.#cluster.whyNotWhole()
    while (why !== undefined && performance.now() - healMs < WHOLE_MS) {
      if (performance.now() > attendMs) {
        attended.push((await this.#cluster.attend()) ?? '')
        attendMs = performance.now() + ATTEND_AFTER_MS
      }
      await pause(POLL_INTERVAL_MS)
      why = await this.#cluster.whyNotWhole()
    }
    const wholeMs = why === undefined ? performance.now() - healMs : undefined
    if (why !== undefined) violations.push(`not whole after ${WHOLE_MS} ms: ${why}`)
    const sinceMs = wholeMs === undefined ? undefined : await this.#serves(SERVES_MS)
    if (wholeMs !== undefined && sinceMs === undefined) violations.push(`not served: ${this.#idle(healMs)}`)
    const acts = attended.filter((text) => text !== '')
    return {
      wholeMs,
      servesMs: sinceMs === undefined ? undefined : sinceMs - healMs,
      attended: acts.length === 0 ? undefined : acts.join(', then '),
    }
  }

  async #fault(round: number): Promise<FaultReport> {
    const { mode, nodes, ticktimeSeconds } = this.#options
    const kind = this.#kindOf(round)
    const fault = chooseFault(kind, { mode, nodes, random: this.#random })
    const isBlip = fault.killed.length === 0 && this.#random.below(BLIP_ONE_IN) === 0
    const noticedMs = ticktimeSeconds * 1_250
    const holdMs = isBlip
      ? this.#random.below(noticedMs)
      : HOLD_MS_MIN + this.#random.below(HOLD_MS_MORE) + (fault.killed.length === 0 ? noticedMs : 0)

    for (const workload of this.#workloads) workload.setFaultNear(true)
    if (this.#workloads.length > 0) await pause(BEFORE_FAULT_MS)
    const fromMs = performance.now()
    await inject(this.#cluster, fault)
    for (const workload of this.#workloads) workload.setFaultNear(false)

    await pause(holdMs)
    const gaps = this.#gaps(fault, fromMs)
    await repair(this.#cluster, fault)
    return { kind, text: fault.text, isBlip, holdMs: performance.now() - fromMs, ...gaps }
  }

  #gaps(fault: Fault, fromMs: number): Pick<FaultReport, 'enqueueGapMs' | 'dequeueGapMs'> {
    const nowMs = performance.now()
    const serving =
      fault.serving === undefined
        ? this.#services.filter((service) => service.isUsedSince(nowMs - LATELY_MS))
        : fault.serving.map((number) => this.#services[number - 1] as Service) // Within bounds.
    const longest = (of: (service: Service) => Service['enqueues']): number | undefined => {
      const gaps = serving.flatMap((service) =>
        [...of(service).values()].map((each) => each.longestGapMs(fromMs, nowMs)),
      )
      return gaps.length === 0 ? undefined : Math.max(...gaps)
    }
    return { enqueueGapMs: longest(({ enqueues }) => enqueues), dequeueGapMs: longest(({ dequeues }) => dequeues) }
  }

  /** Returns the time until all queues are usable from all nodes, or undefined on a timeout. */
  async #serves(timeoutMs: number): Promise<number | undefined> {
    const sinceMs = performance.now()
    while (performance.now() - sinceMs < timeoutMs) {
      if (this.#services.every((service) => service.isUsedSince(sinceMs))) return performance.now()
      await pause(POLL_INTERVAL_MS / 4)
    }
    return undefined
  }

  #idle(sinceMs: number): string {
    return this.#services
      .flatMap(({ enqueues, dequeues }, i) =>
        this.#queues.flatMap((queue) => [
          ...((enqueues.get(queue)?.lastMs ?? 0) < sinceMs ? [`node ${i + 1} enqueues nothing to ${queue}`] : []),
          ...((dequeues.get(queue)?.lastMs ?? 0) < sinceMs ? [`node ${i + 1} dequeues nothing of ${queue}`] : []),
        ]),
      )
      .join('; ')
  }

  #clients(isPiling: boolean): QueueClient[] {
    return this.#cluster.nodes.flatMap((node, i) => {
      const service = this.#services[i] as Service // One for each node.
      const options = () => ({
        node,
        service,
        isPiling,
        queues: this.#queues,
        ledger: this.ledger,
        random: new SeededRandom(this.#random.below(2 ** 32)),
      })
      return [new Enqueuer(options()), new Dequeuer(options(), true), new Dequeuer(options(), false)]
    })
  }
}

/** Declares durable queues whose leaders are spread over the nodes. */
async function declareQueues(cluster: ClusterUnderTest, queues: readonly string[]): Promise<void> {
  for (const [i, queue] of queues.entries()) {
    const session = await openSession(cluster.nodes[i % cluster.nodes.length] as ClientNode) // There is at least one.
    await session.channel.assertQueue(queue, { durable: true })
    await closeSession(session)
  }
}
