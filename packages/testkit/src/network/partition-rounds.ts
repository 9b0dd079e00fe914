// Cuts and heals a cluster under load in rounds, for one mode and size. The clients always reach all nodes.
import { copyFileSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { SeededRandom } from '@warren/kernel'
import { pause } from '../chaos/chaos-clients.ts'
import type { LedgerTotals } from '../chaos/chaos-ledger.ts'
import { awaitConvergence, metadataDifference, whyNotConverged } from './convergence.ts'
import { type Cut, type CutKind, chooseCut } from './cut.ts'
import { checkDefinitions } from './definitions-check.ts'
import { canFork, expectedReactions, type Mode, type Reaction, settingsOf } from './expectation.ts'
import { NetworkCluster } from './network-cluster.ts'
import { readLog } from './node-log.ts'
import { PartitionLoad } from './partition-load.ts'
import type { ServiceProbe } from './service-probe.ts'

/** A cut lasts until the nodes react as expected, within these bounds. */
const HOLD_MS_MIN = 2_500
const HOLD_MS_MAX = 20_000
const STEADY_MS = 700
/** One cut in this many ends before, or just as, the nodes detect it. */
const BLIP_ONE_IN = 5
const BLIP_MS_MAX = 2_500
const POLL_INTERVAL_MS = 150
/** A node with a success this recent counts as serving. */
const LATELY_MS = 1_500
const CONVERGED_MS = 60_000
const QUIET_MS = 20_000
const UP_MS = 20_000
const BETWEEN_FAULTS_MS = 1_500
/** Logged errors that the faults are expected to cause. */
const EXPECTED_ERRORS = /(?:connection|channel) error|handshake timeout|declared down|connection to node rejected/i

interface RoundsOptions {
  readonly mode: Mode
  readonly nodes: number
  /** The rounds use these cuts in turn. */
  readonly cuts: readonly CutKind[]
  readonly rounds: number
  readonly seed: number
  readonly onRound?: (round: RoundReport) => void
  /** `failover_timeout` of the nodes; their default when absent. */
  readonly ticktimeSeconds?: number
  /** The minimum duration of every cut. Without it, a cut lasts until the nodes react. */
  readonly holdMs?: number
  /** Keeps the nodes' logs even if there is no violation. */
  readonly keepsLogs?: boolean
  /** Where the nodes' logs were kept. */
  readonly onLogs?: (folder: string) => void
}

export interface RoundReport {
  readonly round: number
  readonly kind: CutKind
  readonly text: string
  /** The cut was too short to require a reaction. */
  readonly isBlip: boolean
  readonly holdMs: number
  /** The behaviour of each node at the end of the cut. */
  readonly reactions: readonly Reaction[]
  /** The time from healing to recovery. Undefined if the cluster did not recover. */
  readonly convergedMs: number | undefined
  /** The longest time without service, during the cut, of the nodes that served at its end. */
  readonly messageGapMs: number | undefined
  readonly definitionGapMs: number | undefined
  readonly violations: readonly string[]
}

export interface RoundsResult extends Pick<RoundsOptions, 'mode' | 'nodes' | 'cuts' | 'seed'> {
  readonly rounds: readonly RoundReport[]
  readonly totals: LedgerTotals
  /** The violations of all rounds and of the final checks. */
  readonly violations: readonly string[]
}

/** Starts and closes its own cluster. The run ends after a round that does not recover. */
export async function partitionRounds(options: RoundsOptions): Promise<RoundsResult> {
  const { mode, nodes: count, cuts, seed } = options
  const ticktime = options.ticktimeSeconds === undefined ? [] : [`failover_timeout = ${options.ticktimeSeconds}`]
  const settings = [...settingsOf(mode, (number) => `rabbit@warren${number}`), ...ticktime]
  const cluster = await NetworkCluster.start({ count, settings, flags: ['--log-format', 'json'] })
  const load = new PartitionLoad(cluster.nodes, seed)
  try {
    await load.start()
    const rounds = await new Rounds(cluster, load, options).run()
    await load.end(rounds.every(({ convergedMs }) => convergedMs !== undefined))
    const ofRounds = rounds.flatMap(({ round, text, violations }) =>
      violations.map((violation) => `round ${round} (${text}): ${violation}`),
    )
    const violations = [...ofRounds, ...load.ledger.violations, ...logViolations(cluster)]
    if (violations.length > 0 || options.keepsLogs === true) options.onLogs?.(keepLogs(cluster, options))
    return { mode, nodes: count, cuts, seed, rounds, totals: load.ledger.totals, violations }
  } finally {
    await load.end(false)
    await cluster.close()
  }
}

class Rounds {
  readonly #cluster: NetworkCluster
  readonly #probes: readonly ServiceProbe[]
  readonly #ledger: PartitionLoad['ledger']
  readonly #options: RoundsOptions
  readonly #random: SeededRandom

  constructor(cluster: NetworkCluster, load: PartitionLoad, options: RoundsOptions) {
    this.#cluster = cluster
    this.#probes = load.probes
    this.#ledger = load.ledger
    this.#options = options
    this.#random = new SeededRandom(options.seed)
  }

  async run(): Promise<RoundReport[]> {
    const { rounds, cuts, nodes, onRound } = this.#options
    const reports: RoundReport[] = []
    if ((await awaitConvergence(this.#probes, UP_MS)) === undefined) throw new Error('the load does not get going')
    for (let round = 1; round <= rounds; round += 1) {
      const kind = cuts[(round - 1) % cuts.length] ?? 'split'
      const report = await this.#round(round, chooseCut(kind, nodes, this.#random))
      reports.push(report)
      onRound?.(report)
      if (report.convergedMs === undefined) break
    }
    return reports
  }

  async #round(round: number, cut: Cut): Promise<RoundReport> {
    const mayBlip = cut.victim === undefined && this.#options.holdMs === undefined
    const isBlip = mayBlip && this.#random.below(BLIP_ONE_IN) === 0
    const violations: string[] = []
    await pause(this.#random.below(BETWEEN_FAULTS_MS))
    const cutMs = performance.now()
    const endFault = this.#ledger.faults.begin()
    await this.#cluster.cut(cut)
    if (isBlip) await pause(this.#random.below(BLIP_MS_MAX))
    else violations.push(...(await this.#hold(cut, cutMs)))
    const reactions = await this.#reactions()
    const healMs = performance.now()
    const gaps = this.#gaps(reactions, cutMs, healMs)
    await this.#cluster.heal(cut)
    const wholeMs = await awaitConvergence(this.#probes, CONVERGED_MS)
    endFault()
    if (wholeMs === undefined)
      violations.push(`not recovered after ${CONVERGED_MS} ms: ${await whyNotConverged(this.#probes, healMs)}`)
    else violations.push(...(await this.#checkMetadata(cutMs)))
    return {
      round,
      kind: cut.kind,
      text: cut.text,
      isBlip,
      reactions,
      violations,
      ...gaps,
      holdMs: healMs - cutMs,
      convergedMs: wholeMs === undefined ? undefined : Math.max(0, wholeMs - healMs),
    }
  }

  /**
   * Holds the cut until all nodes react as expected, or for a random time without an expectation. Returns the
   * violations.
   */
  async #hold(cut: Cut, cutMs: number): Promise<string[]> {
    const { mode, nodes } = this.#options
    const expected = expectedReactions(mode, nodes, cut)
    const randomMs = HOLD_MS_MIN + this.#random.below(expected === undefined ? 2 * HOLD_MS_MIN : HOLD_MS_MIN)
    const leastMs = this.#options.holdMs ?? randomMs
    let steadySinceMs: number | undefined
    while (performance.now() - cutMs < leastMs + HOLD_MS_MAX) {
      await pause(POLL_INTERVAL_MS)
      const nowMs = performance.now()
      const reactions = await this.#reactions()
      const isExpected = reactions.every((reaction, i) => expected?.get(i + 1)?.includes(reaction) ?? true)
      steadySinceMs = isExpected ? (steadySinceMs ?? nowMs) : undefined
      const isSteady = steadySinceMs !== undefined && nowMs - steadySinceMs >= STEADY_MS
      if (isSteady && nowMs - cutMs >= leastMs) return []
    }
    const reactions = await this.#reactions()
    return reactions.flatMap((reaction, i) => {
      const allowed = expected?.get(i + 1) ?? [reaction]
      return allowed.includes(reaction) ? [] : [`node ${i + 1}: ${reaction}, and not ${allowed.join(' or ')}`]
    })
  }

  #reactions(): Promise<Reaction[]> {
    return Promise.all(
      this.#probes.map(async (probe): Promise<Reaction> => {
        if (!probe.node.isRunning) return 'down'
        if (!(await probe.isOpen())) return 'paused'
        const sinceMs = performance.now() - LATELY_MS
        if (probe.messages.lastMs < sinceMs) return 'idle'
        return probe.definitions.lastMs < sinceMs ? 'messages' : 'serves'
      }),
    )
  }

  #gaps(
    reactions: readonly Reaction[],
    cutMs: number,
    healMs: number,
  ): Pick<RoundReport, 'messageGapMs' | 'definitionGapMs'> {
    const serving = this.#probes.filter((_, i) => reactions[i] === 'serves')
    const longest = (gaps: readonly number[]) => (gaps.length === 0 ? undefined : Math.max(...gaps))
    return {
      messageGapMs: longest(serving.map(({ messages }) => messages.longestGapMs(cutMs, healMs))),
      definitionGapMs: longest(serving.map(({ definitions }) => definitions.longestGapMs(cutMs, healMs))),
    }
  }

  async #checkMetadata(cutMs: number): Promise<string[]> {
    const { mode } = this.#options
    const deadlineMs = performance.now() + QUIET_MS
    // Every probe is paused, even if an earlier one is still waiting.
    while (!this.#probes.map((probe) => probe.quiet()).every((isQuiet) => isQuiet)) {
      if (performance.now() > deadlineMs) return [`a definition was not answered within ${QUIET_MS} ms`]
      await pause(POLL_INTERVAL_MS)
    }
    try {
      const difference = await metadataDifference(this.#cluster.nodes)
      if (difference !== undefined) return [`the nodes differ: ${difference}`]
      return await checkDefinitions(this.#probes, { canFork: canFork(mode), cutMs })
    } catch (error) {
      return [`the metadata could not be compared: ${error}`]
    } finally {
      for (const probe of this.#probes) probe.resume()
    }
  }
}

/** The `error` level means that an operator must act, which a partition must never require. */
export function logViolations({ nodes }: Pick<NetworkCluster, 'nodes'>, expectedText?: string): string[] {
  const isExpected = (text: string): boolean => text === expectedText || EXPECTED_ERRORS.test(text)
  return nodes.flatMap((node) => {
    const { entries, strays } = readLog(node)
    const errors = entries.filter(({ level, text }) => level === 'error' && !isExpected(text))
    const lines = [...errors.map(({ text, fields }) => `${text} ${JSON.stringify(fields)}`), ...strays]
    return lines.slice(0, 3).map((line) => `${node.name} logs: ${line.slice(0, 300)}`)
  })
}

function keepLogs(cluster: NetworkCluster, { mode, nodes, seed }: RoundsOptions): string {
  const folder = mkdtempSync(join(tmpdir(), `warren-partitions-${mode}-${nodes}-${seed}-`))
  for (const { logFile } of cluster.nodes) copyFileSync(logFile, join(folder, basename(logFile)))
  return folder
}
