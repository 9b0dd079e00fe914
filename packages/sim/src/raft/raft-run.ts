/**
 * One seed of a group of bare RaftNodes. Random commands, reads, leadership transfers and membership changes run under
 * faults, and safety is checked at every step. After healing, the group must make progress.
 */
import { ok } from '@warren/kernel'
import type { Configuration, Entry, Message, RaftLimits } from '@warren/raft'
import { RaftSafety } from '../checkers/raft-safety.ts'
import { drawAge } from '../cluster/age/age-plan.ts'
import { FaultSchedule } from '../faults/fault-schedule.ts'
import { HEALTHY_NETWORK, SimNetwork } from '../network/sim-network.ts'
import { World } from '../world/world.ts'
import { RaftServer, type RaftServerHost } from './raft-server.ts'
import { ToyMachine } from './toy-machine.ts'

const FAULTS_MS = 40_000
const PROGRESS_MS = 30_000 // This allows fifteen of the longest election timeouts.
const SETTLE_MS = 10_000
const SERVERS_MAX = 12

/** The totals of a run. */
type RaftRunReport = {
  readonly seed: number
  readonly events: number
  readonly committed: number
  readonly confirmed: number
  readonly terms: number
  readonly reads: number
  readonly configurations: number
  readonly snapshots: number
  /** Virtual time from the heal to the first commit everywhere. */
  readonly recoveryMs: number
}

export class RaftRun implements RaftServerHost {
  readonly limits: Partial<RaftLimits>
  readonly #world: World
  readonly #safety: RaftSafety
  readonly #network: SimNetwork
  readonly #servers = new Map<string, RaftServer>()
  readonly #first: Configuration
  /** The term of each index that was confirmed to a client. */
  readonly #confirmed = new Map<number, number>()
  /** The undecided proposals, by server and index. */
  readonly #pending = new Map<string, number>()
  readonly #configurations = new Set<number>()
  /** The servers that were ever in a committed configuration. */
  readonly #everMembers = new Set<string>()
  /** The index after which the logs begin. */
  readonly #firstIndex: number
  #committedConfiguration: Configuration
  #commands = 0
  #snapshots = 0
  #isFaulty = true
  /** Leaders are deposed quickly, so each must deal with the previous term's partial work (Raft paper, figure 8). */
  readonly #isRestless: boolean

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    const { raftIndex: index } = drawAge(seed)
    this.#firstIndex = index ?? 0
    this.#safety = new RaftSafety(world, index)
    this.#network = new SimNetwork(world)
    this.#isRestless = world.chance(0.25)
    this.limits = {
      electionTicks: this.#isRestless ? 3 : 10,
      heartbeatTicks: 1 + world.random.below(2),
      appendBytesMax: this.#isRestless ? 100 : (world.pick([100, 400, 65536]) ?? 400),
      appendsInFlightMax: 1 + world.random.below(8),
      snapshotPieceBytes: 64,
      snapshotPiecesInFlightMax: 1 + world.random.below(4),
      pendingBytesMax: world.pick([500, 100_000]) ?? 500,
      pendingReadsMax: 20,
      applyEntriesMax: world.pick([1, 10, 1000]) ?? 10,
    }
    const size = this.#isRestless ? 5 : (world.pick([1, 2, 3, 3, 3, 4, 5, 5]) ?? 3)
    const voters = Array.from({ length: size }, (_unused, i) => `n${i + 1}`)
    this.#first = { voters, learners: [] }
    this.#committedConfiguration = this.#first
    for (const name of voters) {
      this.#everMembers.add(name)
      const { disk } = this.#add(name, this.#first, false)
      if (index !== undefined)
        disk.beginAt({ index, term: 1, configuration: this.#first, state: new ToyMachine(index).snapshot() })
    }
  }

  /** Throws a SimulationError on a violation. */
  run(): RaftRunReport {
    const faults = new FaultSchedule(this.#world, {
      targets: () => [...this.#servers.values()],
      network: this.#network,
      untilMs: FAULTS_MS,
      pauseMs: this.#world.pick([100, 300, 1000, 3000]) ?? 1000,
    })
    for (const server of this.#servers.values()) server.restart()
    if (this.#isRestless) this.#network.conditions = { ...HEALTHY_NETWORK, delayMsMax: this.#world.between(5, 60) }
    faults.start()
    this.#work(this.#world.pick([20, 100, 400]) ?? 100)
    if (this.#world.chance(0.7)) this.#reportExits(this.#world.pick([300, 3000]) ?? 300)
    if (this.#world.chance(0.6)) this.#changeMembers(this.#world.pick([200, 1000, 4000]) ?? 1000)
    this.#world.run(FAULTS_MS)
    this.#isFaulty = false
    faults.heal()
    this.#world.note('healed')
    const recoveryMs = this.#requireProgress()
    this.#world.run(this.#world.nowMs + SETTLE_MS, () => this.#isSettled())
    this.#checkEnd()
    return {
      seed: this.#world.seed,
      events: this.#world.ran,
      committed: this.#safety.lastCommitted - this.#firstIndex,
      confirmed: this.#confirmed.size,
      terms: this.#safety.terms,
      reads: [...this.#servers.values()].reduce((sum, server) => sum + server.readsServed, 0),
      configurations: this.#configurations.size,
      snapshots: this.#snapshots,
      recoveryMs,
    }
  }

  send(message: Message): void {
    const target = this.#servers.get(message.to)
    const sender = this.#servers.get(message.from)
    if (target === undefined || sender === undefined) return
    if (message.kind === 'installSnapshot' && message.done) this.#snapshots += 1
    // A restarted memory-only server must not get messages for its previous process. Real lanes are bound to a
    // connection.
    const isBound = target.isMemoryOnly || sender.isMemoryOnly
    const lives = target.process.life + sender.process.life
    this.#network.sendDatagram(message.from, message.to, () => {
      if (!isBound || target.process.life + sender.process.life === lives) target.receive(message)
    })
  }

  applied(server: RaftServer, entry: Entry): void {
    const key = `${server.name}#${server.process.life}:${entry.index}`
    const term = this.#pending.get(key)
    if (term !== undefined) {
      this.#pending.delete(key)
      if (term === entry.term) this.#confirmed.set(entry.index, entry.term)
    }
    if (entry.configuration === undefined || this.#configurations.has(entry.index)) return
    this.#configurations.add(entry.index)
    this.#committedConfiguration = entry.configuration
    this.#retireNonMembers(entry.configuration)
  }

  elected(server: RaftServer): void {
    if (!this.#isRestless || !this.#isFaulty) return
    this.#world.schedule(this.#world.between(0, 80), () => {
      if (!this.#isFaulty) return
      server.crash()
      this.#world.schedule(this.#world.between(20, 1500), () => server.restart())
    })
  }

  #add(name: string, bootstrap: Configuration | undefined, isMemoryOnly: boolean): RaftServer {
    const server = new RaftServer(this.#world, this.#safety, this, { name, bootstrap, isMemoryOnly })
    this.#servers.set(name, server)
    return server
  }

  /** Clients send commands and reads, and occasionally transfer leadership. */
  #work(pauseMs: number): void {
    this.#world.schedule(this.#world.between(0, pauseMs * 2), () => {
      const server = this.#anyServer()
      const kind = this.#world.random.next()
      if (kind < 0.75) this.#propose(server)
      else if (kind < 0.97) server.read()
      else {
        const to = this.#anyServer().name
        server.call((node) => node.transferLeadership(to))
      }
      this.#work(pauseMs)
    })
  }

  /** Reports to some servers that their leader has exited: always if it is down, and sometimes by mistake. */
  #reportExits(pauseMsMax: number): void {
    this.#world.schedule(this.#world.between(10, pauseMsMax), () => {
      if (!this.#isFaulty) return
      const mistakeChance = this.#world.pick([0, 0, 0.3, 1]) ?? 0
      for (const server of this.#servers.values()) {
        const isDown = this.#servers.get(server.node?.leader ?? '')?.isUp === false
        if (!isDown && !this.#world.chance(mistakeChance)) continue
        this.#world.schedule(this.#world.between(0, 20), () => server.call((node) => ok(node.leaderGone())))
      }
      this.#reportExits(pauseMsMax)
    })
  }

  #propose(server: RaftServer): boolean {
    this.#commands += 1
    const command = new Uint8Array(4 + this.#world.random.below(40))
    new DataView(command.buffer).setUint32(0, this.#commands)
    // Most clients find the leader, but some ask a stale one.
    const leader = [...this.#servers.values()].filter(({ isLeader }) => isLeader)
    const asked = this.#world.pick(leader) ?? server
    const proposed = asked.call((node) => node.propose(command))
    if (proposed === undefined || !proposed.ok) return false
    const { index, term } = proposed.value
    this.#pending.set(`${asked.name}#${asked.process.life}:${index}`, term)
    return true
  }

  /** An operator who adds and removes servers, and makes them voters or learners. */
  #changeMembers(pauseMsMax: number): void {
    this.#world.schedule(this.#world.between(10, pauseMsMax), () => {
      if (!this.#isFaulty) return
      const leader = this.#world.pick([...this.#servers.values()].filter(({ isLeader }) => isLeader))
      if (leader?.node !== undefined) this.#changeMember(leader)
      this.#changeMembers(pauseMsMax)
    })
  }

  #changeMember(leader: RaftServer): void {
    const { voters, learners } = leader.node?.configuration ?? this.#first
    const context = new Uint8Array([1, 2, 3])
    const roll = this.#world.random.next()
    if (roll < 0.35 && this.#servers.size < SERVERS_MAX) {
      const server = this.#add(`n${this.#servers.size + 1}`, undefined, this.#world.chance(0.25))
      server.restart()
      leader.call((node) => node.proposeConfiguration({ kind: 'addLearner', peer: server.name }, context))
    } else if (roll < 0.7) {
      const peer = this.#world.pick(learners.filter((name) => this.#servers.get(name)?.isMemoryOnly === false))
      if (peer === undefined) return
      leader.call((node) => node.proposeConfiguration({ kind: 'promoteVoter', peer }, context))
    } else {
      const peer = this.#world.pick(roll < 0.85 ? voters : [...voters, ...learners])
      if (peer === undefined) return
      const kind = roll < 0.85 ? 'makeLearner' : 'remove'
      leader.call((node) => node.proposeConfiguration({ kind, peer }, context))
    }
  }

  /** Retires servers outside the committed configuration after a delay, in which they may disrupt the group. */
  #retireNonMembers(configuration: Configuration): void {
    const members = [...configuration.voters, ...configuration.learners]
    for (const member of members) this.#everMembers.add(member)
    for (const server of this.#servers.values()) {
      // A server that was never a member may be about to join.
      if (members.includes(server.name) || !this.#everMembers.has(server.name)) continue
      this.#world.schedule(this.#world.between(0, 10_000), () => {
        const now = this.#committedConfiguration
        if (now.voters.includes(server.name) || now.learners.includes(server.name)) return
        server.retire()
      })
    }
  }

  /** With everything healed a command must be committed and applied by every member, in bounded time. */
  #requireProgress(): number {
    const start = this.#world.nowMs
    const floor = this.#safety.lastCommitted
    const ask = () => {
      const server = this.#anyServer()
      this.#propose(server)
      this.#world.schedule(200, ask)
    }
    ask()
    const isDone = () => this.#members().every(({ machine, isUp }) => isUp && machine.index > floor)
    if (!this.#world.run(start + PROGRESS_MS, isDone)) {
      const states = this.#members().map(({ name, node, machine }) => {
        return `${name} ${node?.role} term ${node?.term} leader ${node?.leader} applied ${machine.index}`
      })
      this.#world.fail(`no progress beyond ${floor} in ${PROGRESS_MS} ms: ${states.join('; ')}`)
    }
    return this.#world.nowMs - start
  }

  #isSettled(): boolean {
    return this.#members().every(({ machine }) => machine.index >= this.#safety.lastCommitted)
  }

  #checkEnd(): void {
    for (const [index, term] of this.#confirmed) {
      if (this.#safety.termAt(index) === term) continue
      this.#world.fail(`the confirmed command at ${index}, term ${term} is not in the history`)
    }
  }

  /** The members of the newest committed configuration. */
  #members(): readonly RaftServer[] {
    const { voters, learners } = this.#committedConfiguration
    return [...voters, ...learners].flatMap((name) => this.#servers.get(name) ?? [])
  }

  #anyServer(): RaftServer {
    return this.#world.pick([...this.#servers.values()]) ?? this.#world.fail('no servers')
  }
}
