/**
 * One seed of the service workload: the probes of `rules/service-rules.ts` stay connected through one scenario.
 *
 * - `stall`: a node stalls for longer than the failure detection time, and returns before the second timeout.
 *   Meanwhile its client's exclusive queue is declared again, and one of its consumers loses its permission.
 * - `all-faults`: the cluster's random faults.
 * - `rate-limit`: batch jobs close while their messages wait for a rate limit.
 */
import { present } from '@warren/kernel'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { checkOrderlyClose } from '../rules/batch-probe.ts'
import { ElectionProbe } from '../rules/election-probe.ts'
import { ProbeVhost } from '../rules/probe-vhost.ts'
import { startRevocationProbe } from '../rules/revocation-probe.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { WorkerProbe } from '../rules/worker-probe.ts'
import { World } from '../world/world.ts'

const MODES = ['rate-limit', 'stall', 'all-faults', 'stall', 'all-faults'] as const
const WORKERS = 18
const FAULT_MS = 5_000
const LEAD_IN_MS = 1_000
/** As on a real node, the second timeout is much longer than a revocation takes. */
const STALL_SETTINGS = {
  ...DEFAULT_SETTINGS,
  partitionHandling: { kind: 'auto' },
  cluster: { unreachableTimeoutMs: 60_000 },
} as const

type Counts = Readonly<Record<string, number>>

export class ServiceRun {
  readonly mode: (typeof MODES)[number]
  readonly #world: World
  readonly #cluster: SimCluster

  constructor(seed: number, traceEvents?: number) {
    this.mode = present(MODES[seed % MODES.length])
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world, this.mode === 'stall' ? STALL_SETTINGS : DEFAULT_SETTINGS)
  }

  run(): Promise<Counts> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Counts> {
    const [world, cluster] = [this.#world, this.#cluster]
    await cluster.form({ onServing: () => {} }, world.pick(this.mode === 'rate-limit' ? [1, 2] : [3, 3, 4]))
    const vhost = await ProbeVhost.create(world, cluster, 'service')
    if (this.mode === 'rate-limit') {
      await checkOrderlyClose(vhost, 'rateLimited')
      return { seed: world.seed, events: world.ran }
    }

    const workers = await WorkerProbe.start(vhost, WORKERS)
    const election = new ElectionProbe(vhost)
    workers.beginJobs()
    await cluster.pass(LEAD_IN_MS)
    this.#cluster.faults.upgrade.schedule()
    if (this.mode === 'stall') await this.#stall(vhost, election)
    else {
      cluster.faults.begin('all-faults')
      await cluster.pass(FAULT_MS)
    }

    const recoveryMs = await cluster.heal()
    await election.finish()
    await workers.finish()
    return { seed: world.seed, events: world.ran, jobs: workers.jobs, elections: election.elections, recoveryMs }
  }

  async #stall(vhost: ProbeVhost, election: ElectionProbe): Promise<void> {
    const world = this.#world
    await vhost.expect('a client owns the exclusive queue', () => election.leaderNode !== undefined)
    const victim = present(election.leaderNode)
    const revocation = await startRevocationProbe(vhost, victim)
    await this.#cluster.settle('all replicas are in sync')

    world.note('stop', victim.id)
    victim.process.stop()
    await revocation.revoke(present(world.pick(vhost.nodes.filter((node) => node !== victim))))
    await this.#cluster.pass(world.between(0, LEAD_IN_MS))
    world.note('resume', victim.id)
    victim.process.resume()
    await revocation.finish()
  }
}
