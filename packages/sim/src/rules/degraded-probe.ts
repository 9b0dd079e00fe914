/**
 * Degrades one part of a healthy cluster under steady publishes, and then crashes another node. The bounds apply if the
 * other machines are a majority of the voters.
 *
 * SIM-DEGRADED-1 While a disk hangs, no confirm on another node takes three seconds, and none of a queue without a
 * replica on that disk takes two. (The simulator's leases are shorter than the time that detects a hang.)
 * SIM-DEGRADED-2 Ten seconds after a part has become slow, quorum queues and streams confirm at the healthy latency.
 * SIM-DEGRADED-3 Meanwhile the degraded node leaves a sync set at most twice, and a queue changes its leader at most once.
 * Without a healthy majority, no queue changes its leader because of a disk.
 * SIM-DEGRADED-4 When another node fails, the queues confirm again with a slow node. No confirmed message is lost.
 * SIM-DEGRADED-5 A copy that fills a link delays no confirm of another queue by two seconds.
 */
import type { PlainTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { type Degradation, degrade, LIMITED_LINK } from '../cluster/degraded/degraded-part.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { type ProbeVhost, SERVICE_MS_MAX } from './probe-vhost.ts'
import { TimedFlow } from './timed-flow.ts'
import { freePlacement } from './waits/free-placement.ts'

const REPLICATED_GAP_MS_MAX = 3_000
const UNRELATED_GAP_MS_MAX = 2_000
const NOTICE_MS = 10_000
const MEASURE_MS = 3_000
/** Less than the smallest delay that a degraded part adds. */
const HEALTHY_MS_MAX = 50
const DEPARTURES_MAX = 2
const SAMPLE_MS = 100
const DECLARATION_GAP_MS = 2_000
const COPY_MS = 5_000
const COPY_BODY_BYTES = 10_000
/** Like the buffers of a real lane, this holds many seconds of a limited link. */
const COPY_WINDOW_BYTES = 4_000_000
const OUTAGE_MS = 2_000
/** A node whose disk was slow within this time is no witness against another one (HEALTH-1). */
const HEALTH_WINDOW_MS = 6_000
const UNRELATED = 'unrelated'

export class DegradedProbe {
  readonly #vhost: ProbeVhost
  readonly #kind: Degradation
  readonly #victim: SimNode
  /** The voters on the other machines. The clients use the first one. */
  readonly #others: readonly SimNode[]
  readonly #flows: TimedFlow[] = []

  /** Without a `victim`, half of the runs degrade the Raft leader. */
  constructor(vhost: ProbeVhost, kind: Degradation, victim?: SimNode) {
    const voters = vhost.nodes.filter(({ id, service }) => service?.status().voters.includes(id))
    const leader = vhost.world.chance(0.5) ? voters.find(({ service }) => service?.isLeader) : undefined
    this.#vhost = vhost
    this.#kind = kind
    this.#victim = victim ?? leader ?? present(vhost.world.pick(voters))
    // The last of the others crashes, which must not pause the cluster.
    const rank = (node: SimNode): number => (vhost.cluster.pausesWithout(node) ? 0 : 1)
    this.#others = voters.filter((node) => node !== this.#victim).sort((a, b) => rank(a) - rank(b))
  }

  get hasHealthyMajority(): boolean {
    return this.#others.length >= 2
  }

  get #home(): SimNode {
    return this.#others[0] ?? this.#victim
  }

  get #isLink(): boolean {
    return this.#kind === 'slowLink' || this.#kind === 'limitedLink'
  }

  async run(): Promise<void> {
    const { world, cluster, nodes } = this.#vhost
    await this.#startFlows()
    const startMs = world.nowMs
    const repair = degrade(world, cluster.network, this.#victim.group, this.#kind)
    await this.#watchPlacements()
    if (this.hasHealthyMajority) this.#checkConfirms(startMs)
    if (this.hasHealthyMajority && this.#kind === 'limitedLink') await this.#checkCopy()

    const crashed = this.hasHealthyMajority ? await this.#crashAnother() : undefined
    repair()
    crashed?.start()
    await this.#expectConfirms('after the repair')
    for (const flow of this.#flows) flow.isPublishing = false
    await this.#expectAll('delivers every confirmed message', (flow) => flow.isComplete)
    for (const { client } of this.#flows) client.stop()

    // Some workloads leave nodes behind that are no longer members.
    const serves = ({ id, isServing, application }: SimNode): boolean =>
      isServing && application?.takesRequests === true && cluster.newestMetadata.member(id)?.running === true
    await cluster.poll('the nodes serve again', SERVICE_MS_MAX, () => nodes.every(serves))
  }

  async #startFlows(): Promise<void> {
    const queues = [await this.#declare(UNRELATED, this.#home)]
    const size = this.#vhost.nodes.length
    // A slow link moves no queue, because the clients of that node are behind the same link.
    for (const leader of new Set(this.#isLink ? [this.#home] : [this.#home, this.#victim])) {
      const quorum = { 'x-queue-type': 'quorum', 'x-quorum-initial-group-size': size }
      const stream = { 'x-queue-type': 'stream', 'x-initial-cluster-size': size }
      queues.push(await this.#declare(`quorum-${leader.id}`, leader, quorum))
      queues.push(await this.#declare(`stream-${leader.id}`, leader, stream))
    }
    this.#flows.push(...queues.map((queue) => new TimedFlow(this.#vhost, this.#home, queue)))
    await this.#expectConfirms('before the fault')
    // A lane that an earlier probe has broken can take a new replica out of sync.
    await this.#expectAll('has its running replicas in sync', ({ queue }) => this.#isInSync(queue))
  }

  #isInSync(queue: string): boolean {
    const { mirrors, syncSet } = present(this.#vhost.queue(queue))
    const metadata = this.#vhost.cluster.newestMetadata
    return mirrors.every((node) => syncSet.includes(node) || metadata.member(node)?.running !== true)
  }

  async #declare(queue: string, leader: SimNode, table: PlainTable = {}): Promise<string> {
    await this.#vhost.cluster.commit([{ ...this.#vhost.declaration(queue, table), leader: leader.id }])
    return queue
  }

  /** SIM-DEGRADED-3. The declarations give the Raft log something to write. */
  async #watchPlacements(): Promise<void> {
    const vhost = this.#vhost
    const histories = this.#flows.map(({ queue }) => ({ last: present(vhost.queue(queue)), departures: 0, moves: 0 }))
    const movesMax = this.hasHealthyMajority || this.#kind === 'throttledCpu' ? 1 : 0
    const declarer = vhost.connect(this.#home)
    const isOfVictim = (node: string): boolean => this.#victim.group.some(({ id }) => id === node)
    for (let elapsedMs = 0; elapsedMs < NOTICE_MS + MEASURE_MS; elapsedMs += SAMPLE_MS) {
      await vhost.cluster.pass(SAMPLE_MS)
      if (elapsedMs % DECLARATION_GAP_MS === 0 && declarer.isReady) declarer.declare('', { exclusive: true })
      for (const history of histories) {
        const queue = present(vhost.queue(history.last.name))
        if (history.last.syncSet.some(isOfVictim) && !queue.syncSet.some(isOfVictim)) history.departures += 1
        if (history.last.leader !== queue.leader) history.moves += 1
        history.last = queue
        if (history.departures > DEPARTURES_MAX) this.#fail(`SIM-DEGRADED-3: the sync set of ${queue.name} flaps`)
        if (history.moves > movesMax) this.#fail(`SIM-DEGRADED-3: ${queue.name} has moved ${history.moves} times`)
      }
    }
    declarer.stop()
  }

  #checkConfirms(startMs: number): void {
    for (const flow of this.#flows) {
      const longestMs = present(flow.waitsMs(startMs).at(-1))
      const gapMsMax = flow.queue === UNRELATED ? UNRELATED_GAP_MS_MAX : REPLICATED_GAP_MS_MAX
      if (this.#kind === 'hungDisk' && longestMs >= gapMsMax)
        this.#fail(`SIM-DEGRADED-1: a confirm of ${flow.queue} has taken ${longestMs} ms`)

      const waitsMs = flow.waitsMs(startMs + NOTICE_MS)
      const usualMs = waitsMs[Math.floor(waitsMs.length * 0.8)] ?? Number.POSITIVE_INFINITY
      if (usualMs > HEALTHY_MS_MAX) this.#fail(`SIM-DEGRADED-2: the confirms of ${flow.queue} take ${waitsMs} ms`)
    }
  }

  async #checkCopy(): Promise<void> {
    const vhost = this.#vhost
    const { world, cluster } = vhost
    const stream = await this.#declare('copied', this.#home, { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 })
    const filler = vhost.connect(this.#home)
    const flow = new TimedFlow(vhost, this.#victim, await this.#declare('beside-copy', this.#home))
    await vhost.expect('the clients are connected', () => filler.isReady && flow.client.isReady)
    for (let bytes = 0; bytes < COPY_MS * LIMITED_LINK.bytesPerMs; bytes += COPY_BODY_BYTES) {
      filler.publish(stream, ' '.repeat(COPY_BODY_BYTES))
      await cluster.pass(5)
    }

    cluster.fabric.lanes.windowBytes = COPY_WINDOW_BYTES
    const startMs = world.nowMs
    await cluster.commit([{ kind: 'addReplica', uid: present(vhost.queue(stream)).uid, node: this.#victim.id }])
    await cluster.pass(COPY_MS)
    const longestMs = present(flow.waitsMs(startMs).at(-1))
    if (longestMs >= UNRELATED_GAP_MS_MAX) this.#fail(`SIM-DEGRADED-5: a confirm has taken ${longestMs} ms`)
    flow.isPublishing = false
    for (const client of [flow.client, filler]) client.stop()
  }

  async #crashAnother(): Promise<SimNode> {
    const node = present(this.#others.at(-1))
    node.crash()
    // These disks cannot keep up with the publishers, or store a vote within an election timeout.
    const isUsable = !['hungDisk', 'verySlowSyncs', 'limitedDisk'].includes(this.#kind)
    if (isUsable) await this.#expectConfirms(`without ${node.id}`)
    else await this.#vhost.cluster.pass(OUTAGE_MS)
    return node
  }

  #expectConfirms(when: string): Promise<void> {
    const sinceMs = this.#vhost.world.nowMs
    return this.#expectAll(`confirms ${when}`, (flow) => flow.hasConfirmSince(sinceMs))
  }

  #expectAll(what: string, holds: (flow: TimedFlow) => boolean): Promise<void> {
    return this.#vhost.cluster.eventually(SERVICE_MS_MAX, () =>
      this.#flows
        .filter((flow) => !holds(flow))
        .map(({ queue }) => this.#describe(`SIM-DEGRADED-4: expected that ${queue} ${what}`)),
    )
  }

  #fail(problem: string): never {
    return this.#vhost.world.fail(this.#describe(problem))
  }

  #describe(problem: string): string {
    return `${problem} (${this.#kind} on ${this.#victim.id})`
  }
}

export interface DegradedReport {
  /** The parts that were degraded during the workload's faults. */
  readonly degradedParts: number
  /** 1 if the probe has checked its bounds. */
  readonly degradedBounds: number
}

/** Runs the probe if the seed has the condition. */
export async function checkDegradedPart(vhost: ProbeVhost): Promise<DegradedReport> {
  const { degraded } = vhost.cluster.faults
  if (!degraded.isDrawn) return { degradedParts: degraded.count, degradedBounds: 0 }

  await freePlacement(vhost.cluster)
  if (vhost.nodes.some(({ disk }) => disk.wasDelayed)) await vhost.cluster.pass(HEALTH_WINDOW_MS)
  const probe = new DegradedProbe(vhost, degraded.drawKind())
  await probe.run()
  return { degradedParts: degraded.count, degradedBounds: Number(probe.hasHealthyMajority) }
}
