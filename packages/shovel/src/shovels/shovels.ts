/**
 * Runs this node's static shovels, and the dynamic ones that `ownerOf` assigns to it. All nodes follow the same
 * metadata, so each dynamic shovel has one owner. When the owner is declared down, another node takes over.
 */
import type { NodeId } from '@warren/kernel'
import type { Json, Metadata, ParameterRecord } from '@warren/model'
import { Tally } from '../carrying/tally.ts'
import { isObject } from '../parameters/field-rules.ts'
import { NO_VHOST, readShovel, SHOVEL, type StaticShovel } from '../parameters/shovel-parameter.ts'
import type { LinkParts } from './link-parts.ts'
import { ownerOf } from './owner-of.ts'
import type { ShovelStatus } from './shovel.ts'
import { Shovel } from './shovel.ts'
import { type CarriedReport, Tallies } from './tallies.ts'

interface ShovelsOptions extends LinkParts {
  readonly self: NodeId
  readonly staticShovels?: readonly StaticShovel[]
  metadata(): Metadata
  /** False while the node refuses clients. Another node may then be running its shovels. */
  mayRun(): boolean
  /** Called when a shovel has moved its limit of messages, so that its parameter is deleted. */
  finished(parameter: ParameterRecord): void
}

export class Shovels {
  readonly #options: ShovelsOptions
  readonly #running = new Map<string, { readonly value: string; readonly shovel: Shovel }>()
  /** By name. A static shovel that has reached its `delete_after` is in neither of these. */
  readonly #staticWanted: Map<string, StaticShovel>
  readonly #staticRunning = new Map<string, Shovel>()
  readonly #tallies: Tallies
  #isOver = false

  constructor(options: ShovelsOptions) {
    this.#options = options
    this.#staticWanted = new Map(options.staticShovels?.map((shovel) => [shovel.name, shovel]))
    this.#tallies = new Tallies(options.clock.wallMs())
    this.follow()
  }

  /** Starts and stops shovels to match the metadata. O(parameters). */
  follow(): void {
    const { self, metadata, mayRun } = this.#options
    const wanted = new Map<string, ParameterRecord>()
    const defined = new Set<string>()
    const members = [...metadata().members()]
    const isOff = this.#isOver || !mayRun()
    this.#followStatic(isOff)
    for (const parameter of metadata().parameters()) {
      if (parameter.component !== SHOVEL) continue
      const key = keyOf(parameter.vhost, parameter.name)
      defined.add(key)
      if (!isOff && ownerOf(key, members) === self) wanted.set(key, parameter)
    }
    this.#tallies.keep((vhost, name) => defined.has(keyOf(vhost, name)))
    for (const [key, { value, shovel }] of this.#running) {
      if (wanted.get(key)?.value === value) continue
      shovel.stop()
      this.#running.delete(key)
    }
    for (const [key, parameter] of wanted) if (!this.#running.has(key)) this.#start(key, parameter)
  }

  list(): readonly ShovelStatus[] {
    const dynamic = Array.from(this.#running.values(), ({ shovel }) => shovel)
    return [...this.#staticRunning.values(), ...dynamic].map(({ status }) => status)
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
    this.follow()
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
      this.#staticRunning.set(
        name,
        new Shovel({ vhost: NO_VHOST, name }, settings, this.#options, { tally: new Tally(), done }),
      )
    }
  }

  #start(key: string, parameter: ParameterRecord): void {
    const { vhost, name, value } = parameter
    const given = JSON.parse(value) as Json // Validated when the parameter was set.
    if (!isObject(given)) return
    const [identity, settings] = [{ vhost, name }, readShovel(given)]
    const shovel = new Shovel(identity, settings, this.#options, {
      tally: this.#tallies.of(identity, settings),
      done: () => this.#options.finished(parameter),
    })
    this.#running.set(key, { value, shovel })
  }
}

function keyOf(vhost: string, name: string): string {
  return `${vhost}\0${name}`
}
