/** Injects random faults into a SimCluster from `begin` until `heal`. */

import { discMembers } from '@warren/model'
import type { ControlFabric } from '../network/control-fabric.ts'
import { HEALTHY_NETWORK, type SimNetwork } from '../network/sim-network.ts'
import type { World } from '../world/world.ts'
import { ClusterDegradation } from './degraded/cluster-degradation.ts'
import type { LaneFabric } from './lane-fabric.ts'
import { SecondEvents } from './second-event/second-events.ts'
import type { SimNode } from './sim-node.ts'
import { ClusterUpgrade } from './upgrade/cluster-upgrade.ts'

/** `all-faults` adds partitions, false suspicions, frozen processes, broken lanes, lag, disk faults and clock jumps to `crashes`. */
export type FaultMode = 'none' | 'crashes' | 'all-faults'

const GAP_MS_MAX = 1_400
const LENGTH_MS_MAX = 4_000
/** About a third of all faults are crashes, so this keeps their rate when they are the only kind. */
const CRASHES_ONLY_GAP_FACTOR = 3
/** The greeting, the comparison and the first missing messages take about this long on a healthy network. */
const CATCH_UP_MS = 8
const SUSPICION_GAP_MS_MAX = 2_500
/** Enough for a heartbeat to break each control lane, and for two refused connections. */
const SUSPICION_MS_MAX = 900
/** Half of `failover_timeout`. A node that was declared down behind a firewall serves until its lease ends. */
const LEASE_MS = 500
const SUSPICION_WAIT_MS = 100
const SUSPICION_POLL_MS = 10
/** The other faults begin up to this long after a part is degraded, so that some fall into the demotion of its node. */
const DEMOTION_MS = 3_000

export class ClusterFaults {
  readonly degraded: ClusterDegradation
  readonly upgrade: ClusterUpgrade
  readonly secondEvents: SecondEvents<SimNode>
  readonly #world: World
  readonly #network: SimNetwork
  readonly #fabric: LaneFabric
  readonly #control: ControlFabric
  readonly #nodes: () => readonly SimNode[]
  readonly #gapMsMax: number
  /** Counts the calls of `heal`. A fault that was scheduled before the last one does not occur. */
  #round = 0
  healedAtMs = Number.NEGATIVE_INFINITY
  /** Whether the workload has chosen the mode `none`, and has not cut a link itself. */
  isFaultless = false
  #isActive = false
  crashes = 0
  stops = 0
  cuts = 0
  /** How often a node was declared down while its application ran and its data lanes worked. */
  falseSuspicions = 0
  /** The faults with a duration that are in effect, such as slow disks and links. */
  lastingCount = 0
  /** The sum of all clock jumps. */
  jumpedMs = 0
  readonly #areClocksSteady: boolean

  constructor(world: World, control: ControlFabric, fabric: LaneFabric, nodes: () => readonly SimNode[]) {
    const { network } = control
    this.#world = world
    this.#network = network
    this.#control = control
    this.#fabric = fabric
    this.#nodes = nodes
    this.secondEvents = new SecondEvents(world, {
      nodes,
      crash: (node) => this.#crash(node),
      later: (delayMs, act) => this.#later(delayMs, act),
    })
    this.upgrade = new ClusterUpgrade(world, nodes)
    this.degraded = new ClusterDegradation(world, network)
    this.#areClocksSteady = world.chance(0.7)
    this.#gapMsMax = world.between(GAP_MS_MAX / 6, GAP_MS_MAX)
  }

  get isActive(): boolean {
    return this.#isActive
  }

  begin(mode: FaultMode): void {
    this.upgrade.schedule()
    this.isFaultless = mode === 'none' && !this.#network.hasFaults
    if (mode === 'none') return
    this.#isActive = true
    if (mode === 'all-faults') this.degraded.begin(this.#nodes())
    if (this.degraded.isActive) this.#later(this.#world.between(0, DEMOTION_MS), () => this.#beginStrikes(mode))
    else this.#beginStrikes(mode)
  }

  #beginStrikes(mode: FaultMode): void {
    this.#strikeLater(mode === 'crashes' ? 'crashes' : 'all')
    if (mode === 'all-faults') this.#suspectLater()
  }

  /**
   * Adds a fault that random timing rarely produces: a node loses its lanes, and crashes in the few milliseconds after a
   * reconnect in which its mirrors have compared their contents with it but have not caught up.
   */
  crashOnReconnect(): void {
    this.#later(this.#world.between(0, LENGTH_MS_MAX), () => {
      const node = this.#world.pick(this.#nodes())
      if (node === undefined) return
      for (const other of this.#nodes()) if (other !== node) this.#fabric.break(node.id, other.id)
      this.#fabric.onConnected = (a, b) => {
        if (a !== node.id && b !== node.id) return
        this.#fabric.onConnected = () => {}
        this.#later(this.#world.between(0, CATCH_UP_MS), () => this.crash([node]))
      }
      this.crashOnReconnect()
    })
  }

  /** Crashes the nodes now, while the faults are active. They restart by themselves. */
  crash(nodes: readonly SimNode[]): void {
    for (const node of this.#isActive ? nodes : []) this.#crash(node)
  }

  heal(): void {
    this.degraded.end()
    if (!this.#isActive) return
    this.#isActive = false
    this.#round += 1
    this.lastingCount = 0
    this.healedAtMs = this.#world.nowMs
    this.#world.note('heal')
    this.#network.healAll()
    this.#network.conditions = HEALTHY_NETWORK
    this.#fabric.lanes.windowBytes = 200_000
    for (const node of this.#nodes()) {
      node.repairDisk()
      node.slowDisk(0)
      node.setLag(0)
      node.process.resume()
      node.start()
    }
  }

  #strikeLater(kinds: 'all' | 'crashes'): void {
    const gapMsMax = kinds === 'all' ? this.#gapMsMax : this.#gapMsMax * CRASHES_ONLY_GAP_FACTOR
    this.#later(this.#world.between(0, gapMsMax), () => {
      this.#strike(kinds)
      this.#strikeLater(kinds)
    })
  }

  #strike(kinds: 'all' | 'crashes'): void {
    const choice = this.#world.random.below(kinds === 'all' ? 100 : 27)
    const node = this.#world.pick(this.#nodes())
    if (node === undefined) return
    if (kinds === 'all' && !this.#areClocksSteady && this.#world.chance(0.2)) this.#jump(node)
    if (choice < 24) this.#crash(node)
    else if (choice < 30) for (const each of this.#nodes()) this.#crash(each)
    else if (choice < 44) this.#stop(node)
    else if (choice < 58) this.#cutPair(node)
    else if (choice < 66) this.#isolate([node])
    else if (choice < 70) this.#isolate(this.#nodes().filter(() => this.#world.chance(0.5)))
    else if (choice < 82) this.#breakLane(node)
    else if (choice < 87)
      this.#forAWhile(
        () => node.slowDisk(this.#world.between(5, 300)),
        () => node.slowDisk(0),
      )
    else if (choice < 93)
      this.#forAWhile(
        () => node.setLag(this.#world.between(20, 1500)),
        () => node.setLag(0),
      )
    else if (choice < 95)
      this.#forAWhile(
        () => this.#setWindow(this.#world.between(300, 3_000)),
        () => this.#setWindow(20_000),
      )
    else if (choice < 96) this.#weather()
    else if (choice < 98)
      this.#forAWhile(
        () => node.fillDisk(),
        () => node.repairDisk(),
      )
    else if (node.application !== undefined) node.failDisk()
  }

  /** Waits until the Raft leader has a majority without some follower, because only then can it declare that one down. */
  #suspectLater(delayMs = this.#world.between(0, SUSPICION_GAP_MS_MAX)): void {
    this.#later(delayMs, () => {
      const nodes = this.#nodes()
      const serving = nodes.filter(({ isHealthy, application }) => isHealthy && application?.takesRequests === true)
      const leader = serving.find(({ service }) => service?.isLeader)
      const followers = serving.filter((node) => node !== leader && leader?.service?.reachable(node.id))
      const node = followers.length * 2 > nodes.length ? this.#world.pick(followers) : undefined
      if (node === undefined) this.#suspectLater(SUSPICION_WAIT_MS)
      else this.#suspectFalsely(node)
    })
  }

  /**
   * A firewall resets the control lanes of a running node until the cluster has declared that node down. The node keeps
   * its lease, its clients and its data lanes, so it still acts as a leader while its successor takes over. That needs
   * an imitated exit too (EXIT-4), which is omitted in a pair, because both of its nodes would continue.
   */
  #suspectFalsely(node: SimNode): void {
    const others = this.#nodes().filter((other) => other !== node)
    const { id, application, incarnation } = node
    const refuse = (isRefusing: boolean): void => {
      this.#world.note(isRefusing ? 'firewall refuses' : 'firewall accepts', id)
      for (const other of others) {
        this.#network.setRefusing(id, other.id, isRefusing)
        this.#network.setRefusing(other.id, id, isRefusing)
      }
    }
    const untilMs = this.#world.nowMs + SUSPICION_MS_MAX
    const poll = (): void => {
      const records = others.map(({ metadata }) => metadata?.member(id))
      const isDown = records.some((record) => record?.incarnation === incarnation && !record.running)
      const isRunning = node.application === application
      if (application !== undefined) application.falselyDownUntilMs = this.#world.nowMs + SUSPICION_POLL_MS + LEASE_MS
      if (isDown && isRunning) this.falseSuspicions += 1
      if (!isDown && isRunning && this.#world.nowMs < untilMs) {
        this.#later(SUSPICION_POLL_MS, poll)
        return
      }
      refuse(false)
      this.#suspectLater()
    }
    refuse(true)
    if (node.metadata !== undefined && discMembers(node.metadata).length > 2) this.#control.imitateExit(id)
    poll()
  }

  /** The wall clock is set forward or back, or monotonic time jumps forward. In a suspend, `#stop`, both advance. */
  #jump(node: SimNode): void {
    const ms = this.#world.between(-2_000, 2_000)
    this.#world.note('clock jumps', node.id, ms)
    this.jumpedMs += Math.abs(ms)
    if (ms < 0 || this.#world.chance(0.5)) node.process.stepWallClock(ms)
    else node.process.jumpMonotonicClock(ms)
  }

  #crash(node: SimNode): void {
    if (!node.process.isAlive) return
    this.crashes += 1
    node.crash()
    const quick = this.#world.chance(0.4)
    this.#later(this.#world.between(1, quick ? 60 : LENGTH_MS_MAX), () => node.start())
  }

  #stop(node: SimNode): void {
    if (!node.isHealthy) return
    this.stops += 1
    this.#world.note('stop', node.id)
    this.#forAWhile(
      () => node.process.stop(),
      () => {
        this.#world.note('resume', node.id)
        node.process.resume()
      },
      node,
    )
  }

  #cutPair(node: SimNode): void {
    const other = this.#world.pick(this.#nodes())
    if (other === undefined || other === node) return
    const directions =
      this.#world.pick([
        [node, other],
        [other, node],
        [node, other, node],
      ]) ?? []
    this.#cut(directions.slice(1).map((to, i) => [directions[i] ?? node, to] as const))
  }

  #isolate(group: readonly SimNode[]): void {
    const others = this.#nodes().filter((node) => !group.includes(node))
    this.#cut(group.flatMap((a) => others.flatMap((b) => [[a, b] as const, [b, a] as const])))
  }

  #cut(pairs: readonly (readonly [SimNode, SimNode])[]): void {
    this.cuts += 1
    for (const [a, b] of pairs) this.#world.note('cut', a.id, b.id)
    this.#forAWhile(
      () => {
        for (const [a, b] of pairs) this.#network.cut(a.id, b.id)
      },
      () => {
        for (const [a, b] of pairs) this.#network.heal(a.id, b.id)
      },
      pairs[0]?.[0],
    )
  }

  #breakLane(node: SimNode): void {
    const other = this.#world.pick(this.#nodes())
    if (other !== undefined && other !== node) this.#fabric.break(node.id, other.id)
  }

  #setWindow(bytes: number): void {
    this.#fabric.lanes.windowBytes = bytes
  }

  #weather(): void {
    const worse = { ...HEALTHY_NETWORK, delayMsMax: this.#world.between(5, 60), slowChance: 0.1 }
    this.#forAWhile(
      () => {
        this.#network.conditions = worse
      },
      () => {
        this.#network.conditions = HEALTHY_NETWORK
      },
    )
  }

  /** The fault makes other nodes wait for `awaited`. */
  #forAWhile(begin: () => void, end: () => void, awaited?: SimNode): void {
    begin()
    this.lastingCount += 1
    const short = this.#world.chance(0.5)
    const lengthMs = this.#world.between(1, short ? 400 : LENGTH_MS_MAX)
    this.secondEvents.follow(awaited, lengthMs)
    this.#later(lengthMs, () => {
      this.lastingCount -= 1
      end()
    })
  }

  #later(delayMs: number, act: () => void): void {
    const round = this.#round
    this.#world.schedule(delayMs, () => round === this.#round && act())
  }
}
