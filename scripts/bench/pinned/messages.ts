// Loads several systems at the same moment, and measures the CPU time that each takes for a message. Systems that share
// one core are slowed alike by everything else on the machine. Waiting takes no CPU time, so this does not measure it.
import { runPerf } from '@warren/testkit/nodes'
import { perfFlags, resetQueue } from '../messages/sample.ts'
import type { Scenario } from '../messages/scenarios.ts'
import { queueOf, type System } from '../messages/systems.ts'
import { type Cost, costBetween, NO_READING, type Phases, readingOf } from './cost.ts'

/** A phase fails if it takes this many times as long as it would with the whole core for each system in turn. */
const SLOWDOWN_MAX = 60

export type PerfScenario = Scenario & { readonly load: readonly string[] }

/** Returns the cost for each system. Each load runs through both phases, so that no start or end is in the sample. */
export async function measureMessages(
  scenario: PerfScenario,
  systems: readonly System[],
  phases: Phases,
): Promise<Cost[]> {
  for (const system of systems) await resetQueue(system, queueOf(scenario.replicas), scenario)
  const loads = systems.map((system) => new Load(scenario, system))
  try {
    await runPhase(loads, phases.warmUpSeconds)
    return await runPhase(loads, phases.sampleSeconds)
  } finally {
    await Promise.all(loads.map((load) => load.stop()))
  }
}

/** Begins once all loads run, and ends once every system has used `seconds` of CPU time. */
async function runPhase(loads: readonly Load[], seconds: number): Promise<Cost[]> {
  const deadlineMs = performance.now() + seconds * 1000 * loads.length * SLOWDOWN_MAX
  await Promise.all(loads.map((load) => load.started))
  const runs = loads.map((load) => ({ load, first: load.latest }))
  while (runs.some(({ load, first }) => load.latest.processorMs - first.processorMs < seconds * 1000)) {
    if (performance.now() > deadlineMs)
      throw new Error('the brokers hardly run: the machine is too busy, or a load is stalled')
    await Promise.race(loads.map((load) => load.nextReport()))
  }

  return runs.map(({ load, first }) => costBetween(first, load.latest))
}

/** One warren-perf that runs until it is stopped. */
class Load {
  latest = NO_READING
  readonly started: Promise<void>
  readonly #perf: ReturnType<typeof runPerf>
  #onReport: () => void = () => {}

  constructor(scenario: PerfScenario, system: System) {
    this.#perf = runPerf(perfFlags(scenario, scenario.load, system), system.authority)
    this.#perf.onReport((delivered) => {
      this.latest = readingOf(system, delivered)
      this.#onReport()
    })
    this.started = this.nextReport()
  }

  /** Rejects if the load fails. Only the latest call is answered. */
  nextReport(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#onReport = resolve
      this.#perf.done.then(() => reject(new Error('warren-perf ended early')), reject)
    })
  }

  async stop(): Promise<void> {
    this.#perf.stop()
    await this.#perf.done
  }
}
