/**
 * Runs this node's static shovels, and the dynamic ones that `ownerOf` assigns to it. All nodes follow the same
 * metadata, so each dynamic shovel has one owner. When the owner is declared down, another node takes over.
 */
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import {
  isStream,
  type Json,
  type Metadata,
  type ParameterRecord,
  SHOVEL,
  SHOVEL_ID,
  suspensionOf,
} from '@warren/model'
import { isInnerAddress } from '../addresses/broker-address.ts'
import { BacklogRemovals } from '../backlog/backlog-removals.ts'
import { backlogOf, lacksId, type ShovelIdentity, storedBacklogOf } from '../backlog/shovel-backlog.ts'
import { type BodySample, Tally } from '../carrying/tally.ts'
import { isObject } from '../parameters/field-rules.ts'
import { brokerKey, remoteAddressesOfShovel } from '../parameters/remote-ends.ts'
import { NO_VHOST, readShovel, type ShovelSettings, type StaticShovel } from '../parameters/shovel-parameter.ts'
import { ownerOf } from './owner-of.ts'
import type { LinkParts } from './recurring-run.ts'
import { Shovel, type ShovelStatus, suspendedStatus } from './shovel.ts'
import type { WantedBacklog } from './shovel-ends.ts'
import {
  type Definition,
  decodeProgress,
  encodeProgress,
  haveSameSource,
  type Progress,
  progressOf,
  type StaticProgress,
  storedProgress,
  type WatchRelease,
} from './shovel-progress.ts'
import { sourceHashes } from './stream-start.ts'

/** A quorum queue on fewer nodes would be unavailable whenever any of them is. */
const QUORUM_NODES_MIN = 3
/** A shovel's id has two random numbers below this one. */
const ID_RANGE = 2 ** 32

interface ShovelsOptions extends LinkParts {
  readonly self: NodeId
  /** The default of `src-predeclared` and `dest-predeclared`. */
  readonly areQueuesPredeclared?: boolean
  readonly staticShovels?: readonly StaticShovel[]
  readonly staticProgress?: StaticProgress
  readonly watchRelease?: WatchRelease
  metadata(): Metadata
  /** False while the node refuses clients. Another node may then be running its shovels. */
  mayRun(): boolean
  /** Proposes the parameter with a shovel's progress or id. Calls `done` with any outcome. A shovel repeats a failed call. */
  saveProgress(parameter: ParameterRecord, done: () => void): void
  /** Called when a shovel has moved its limit of messages, so that its parameter is deleted. */
  finished(parameter: ParameterRecord): void
}

interface RunningShovel {
  readonly definition: Definition
  readonly shovel: Shovel
}

export class Shovels {
  readonly #options: ShovelsOptions
  readonly #running = new Map<string, RunningShovel>()
  /** The suspended shovels that this node owns. */
  #suspended = new Map<string, ShovelStatus>()
  /** By name. A static shovel that has reached its `delete_after` is in neither of these. */
  readonly #staticWanted: Map<string, StaticShovel>
  readonly #staticRunning = new Map<string, Shovel>()
  /** By name: the messages that a static shovel with `delete_after` has yet to move. */
  readonly #staticLeft = new Map<string, number>()
  readonly #tallies: Tallies
  readonly #removals: BacklogRemovals
  readonly #isLocalQueue = (vhost: string, name: string): boolean => {
    const queue = this.#options.metadata().queue(vhost as VhostName, name as QueueName) // Only a lookup.
    return queue !== undefined && !isStream(queue)
  }
  #isOver = false

  constructor(options: ShovelsOptions) {
    this.#options = options
    this.#staticWanted = new Map(options.staticShovels?.map((shovel) => [shovel.name, shovel]))
    this.#tallies = new Tallies(options.clock.wallMs())
    const isOwner = (key: string): boolean =>
      options.mayRun() && ownerOf(key, options.metadata().members()) === options.self
    this.#removals = new BacklogRemovals({ ...options, isOwner })
    this.follow()
  }

  /** Starts and stops shovels to match the metadata. O(parameters). */
  follow(): void {
    const { self, metadata, mayRun } = this.#options
    const wanted = new Map<string, ParameterRecord>()
    const defined = new Map<string, ParameterRecord>()
    const suspended = new Map<string, ParameterRecord>()
    const members = [...metadata().members()]
    const isOff = this.#isOver || !mayRun()
    this.#followStatic(isOff)
    for (const parameter of metadata().parameters()) {
      if (parameter.component !== SHOVEL) continue
      const key = keyOf(parameter.vhost, parameter.name)
      defined.set(key, parameter)
      if (isOff || ownerOf(key, members) !== self) continue
      if (suspensionOf(metadata(), parameter) === undefined) wanted.set(key, parameter)
      else suspended.set(key, parameter)
    }
    this.#followSuspended(suspended)
    this.#tallies.keep((vhost, name) => defined.has(keyOf(vhost, name)))
    if (!this.#isOver) this.#removals.follow(defined)
    const stopped = new Map<string, RunningShovel>()
    for (const [key, running] of this.#running) {
      if (wanted.get(key)?.value === running.definition.text) continue
      this.#running.delete(key)
      running.shovel.stop()
      stopped.set(key, running)
    }
    for (const [key, parameter] of wanted) if (!this.#running.has(key)) this.#start(key, parameter, stopped.get(key))
  }

  list(): readonly ShovelStatus[] {
    const fixed = Array.from(this.#staticRunning, ([name, { status }]) => {
      const settings = this.#staticWanted.get(name)?.settings
      const brokers = settings === undefined ? [] : remoteAddressesOfShovel(settings).map(brokerKey)
      return brokers.length === 0 ? status : { ...status, brokers }
    })
    const dynamic = Array.from(this.#running.values(), ({ shovel }) => shovel.status)
    return [...fixed, ...dynamic, ...this.#suspended.values()]
  }

  /** The counts of the defined shovels that run or have run on this node. */
  carried(): CarriedReport {
    return this.#tallies.report()
  }

  /** Returns false if the shovel does not run on this node. */
  restart(vhost: string, name: string): boolean {
    const found = this.#running.get(keyOf(vhost, name))
    found?.shovel.restart()
    return found !== undefined
  }

  stop(): void {
    this.#isOver = true
    this.#removals.stop()
    this.follow()
  }

  #followSuspended(shovels: ReadonlyMap<string, ParameterRecord>): void {
    const before = this.#suspended
    this.#suspended = new Map()
    for (const [key, { vhost, name, value }] of shovels) {
      const given = JSON.parse(value) as Json // Validated when the parameter was set.
      const sinceMs = before.get(key)?.sinceMs ?? this.#options.clock.wallMs()
      if (isObject(given)) this.#suspended.set(key, suspendedStatus({ vhost, name }, readShovel(given), sinceMs))
    }
  }

  #followStatic(isOff: boolean): void {
    for (const [name, shovel] of this.#staticRunning) {
      if (!isOff && this.#staticWanted.has(name)) continue
      shovel.stop()
      this.#staticRunning.delete(name)
    }
    for (const { name, settings } of this.#staticWanted.values()) {
      if (isOff || this.#staticRunning.has(name)) continue
      const done = (): void => {
        this.#staticWanted.delete(name)
        this.follow()
      }
      const { staticProgress, metadata, watchRelease } = this.#options
      const definition = { text: sourceOf(settings), sources: sourceHashes(settings) }
      const progressed = ({ left, ...position }: Progress, settled: () => void): void => {
        if (left !== undefined) this.#staticLeft.set(name, left)
        const value = encodeProgress(staticProgress?.get(name), definition, position, metadata())
        if (value === undefined || staticProgress === undefined) settled()
        else staticProgress.set(name, value, settled)
      }
      const stored = (): Progress => ({
        ...decodeProgress(staticProgress?.get(name), definition, metadata()),
        left: this.#staticLeft.get(name),
      })
      const canStore = staticProgress !== undefined
      const isLocalQueue = this.#isLocalQueue
      const identity = { vhost: NO_VHOST, name }
      // A static shovel runs on every node, and each needs its own subscription.
      const own = backlogOf(identity, settings, this.#options.self)
      const backlog = async (): Promise<WantedBacklog | undefined> => own && { ...own, mayReplicate: false }
      const owner = { tally: new Tally(), watchRelease, stored, backlog, isLocalQueue, canStore, progressed, done }
      this.#staticRunning.set(name, new Shovel(identity, settings, this.#options, owner))
    }
  }

  /** `former` ran on this node until the shovel was changed. */
  #start(key: string, parameter: ParameterRecord, former: RunningShovel | undefined): void {
    const { vhost, name, value } = parameter
    const given = JSON.parse(value) as Json // Validated when the parameter was set.
    if (!isObject(given)) return
    const [identity, settings] = [{ vhost, name }, readShovel(given, this.#options.areQueuesPredeclared)]
    const { metadata, saveProgress } = this.#options
    const definition = { text: value, sources: sourceHashes(settings) }
    // The stored position is up to five seconds old. It is gone if the shovel was deleted in between.
    const isStored = storedProgress(metadata(), parameter, definition).stream !== undefined
    const isContinued = former !== undefined && isStored && haveSameSource(former.definition, definition)
    const shovel: Shovel = new Shovel(identity, settings, this.#options, {
      tally: this.#tallies.of(identity, settings),
      position: isContinued ? former.shovel.position : undefined,
      watchRelease: this.#options.watchRelease,
      stored: () => storedProgress(metadata(), parameter, definition),
      backlog: () => this.#backlogOf(parameter, settings),
      isLocalQueue: this.#isLocalQueue,
      canStore: true,
      progressed: (current, settled) => {
        // A shovel that was deleted and defined again has another record, even if its value is the same.
        const isDefined = metadata().parameter(parameter) === parameter || this.#running.get(key)?.shovel === shovel
        const progress = isDefined ? progressOf(metadata(), parameter, definition, current) : undefined
        if (progress === undefined) settled()
        else saveProgress(progress, settled)
      },
      done: () => this.#options.finished(parameter),
    })
    this.#running.set(key, { definition, shovel })
  }

  /** SHOVEL-18. The id is stored before the backlog exists, so that no failover can lose the backlog's name. */
  async #backlogOf(shovel: ParameterRecord, settings: ShovelSettings): Promise<WantedBacklog | undefined> {
    const { metadata, saveProgress, random } = this.#options
    if (lacksId(metadata(), shovel, settings)) {
      const value = JSON.stringify([random.below(ID_RANGE), random.below(ID_RANGE)])
      await new Promise<void>((resolve) => saveProgress({ ...shovel, component: SHOVEL_ID, value }, resolve))
      if (lacksId(metadata(), shovel, settings)) throw new Error("the name of the shovel's queue could not be stored")
      this.follow() // The deletion of the backlog will need the id.
    }
    const backlog = storedBacklogOf(metadata(), shovel)
    return backlog && { ...backlog, mayReplicate: [...metadata().members()].length >= QUORUM_NODES_MIN }
  }
}

/** Identifies the position of a static shovel that was stored without `sources`. */
function sourceOf({ source, static: fixed }: ShovelSettings): string {
  const { origin, addresses } = source
  const name = origin.kind === 'queue' ? origin.queue : origin.kind === 'address' ? origin.address : ''
  const plain = (_: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value)
  return JSON.stringify([addresses, name, fixed?.consumerArguments], plain)
}

function keyOf(vhost: string, name: string): string {
  return `${vhost}\0${name}`
}

type CarriedCounts = {
  readonly vhost: string
  readonly name: string
  /** Whether the destination is the local cluster. */
  readonly isInward: boolean
  /** See `Tally`. */
  readonly confirmed: number
  readonly again: number
  readonly uncertain: number
  readonly open: number
  readonly samples: readonly BodySample[]
  readonly confirmedOverAmqp10: number
  /** See `SourceCount`. */
  readonly consumed: number
  readonly expired: number
  readonly vanished: number
  readonly isInDoubt: boolean
}

/** The report is JSON, because other nodes request it. */
export type CarriedReport = {
  /** When counting started, in milliseconds since 1970. */
  readonly sinceMs: number
  readonly links: readonly CarriedCounts[]
}

interface ShovelTally extends ShovelIdentity {
  readonly isInward: boolean
  readonly tally: Tally
}

/**
 * This node's message counts for each shovel and direction. They are kept as long as the shovel is defined, even while
 * it is stopped or runs on another node.
 */
class Tallies {
  readonly #sinceMs: number
  readonly #tallies = new Map<string, ShovelTally>()

  constructor(nowMs: number) {
    this.#sinceMs = nowMs
  }

  of({ vhost, name }: ShovelIdentity, { destination }: ShovelSettings): Tally {
    const isInward = destination.addresses.every(isInnerAddress)
    const key = `${vhost}\0${name}\0${isInward}`
    const entry = this.#tallies.get(key) ?? { vhost, name, isInward, tally: new Tally() }
    this.#tallies.set(key, entry)
    return entry.tally
  }

  /** Drops the counts of shovels that are no longer defined. */
  keep(isDefined: (vhost: string, name: string) => boolean): void {
    for (const [key, { vhost, name }] of this.#tallies) if (!isDefined(vhost, name)) this.#tallies.delete(key)
  }

  report(): CarriedReport {
    const links = Array.from(this.#tallies.values(), ({ vhost, name, isInward, tally }) => {
      const { confirmed, confirmedOverAmqp10, again, uncertain, open, samples } = tally
      const { consumed, expired, vanished, isInDoubt } = tally.source
      const counts = { confirmed, confirmedOverAmqp10, again, uncertain, open, consumed, expired, vanished, isInDoubt }
      return { vhost, name, isInward, ...counts, samples: samples.list() }
    })
    return { sinceMs: this.#sinceMs, links }
  }
}
