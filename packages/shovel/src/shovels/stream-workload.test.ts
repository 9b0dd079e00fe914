/**
 * A seeded workload of real shovels, metadata and merges on virtual time. Every message that is published after a shovel
 * has started must arrive (SHOVEL-8, SHOVEL-9, SHOVEL-11, SHOVEL-12). `WARREN_SEEDS` sets the number of seeds.
 */

import { ManualTime } from '@warren/fakes'
import { SeededRandom, SILENT_LOG } from '@warren/kernel'
import { SHOVEL } from '@warren/model'
import { expect, test } from 'vitest'
import { Partition } from '../../../model/src/merge/partition.arbitrary.ts'
import { currentCluster, hare, mole, type Replica } from '../../../model/src/metadata.arbitrary.ts'
import { StreamBroker } from '../../test-support/stream-broker.ts'
import { readShovel } from '../parameters/shovel-parameter.ts'
import { ownerOf } from './owner-of.ts'
import { Shovels } from './shovels.ts'

const SEEDS = Number(process.env['WARREN_SEEDS'] ?? 6)
/** In an old run, the stream's offsets and the Raft index pass this limit of 32 bits. */
const LIMIT = 2 ** 32

class World {
  readonly time = new ManualTime({ soonIsTimer: true })
  readonly random: SeededRandom
  readonly definition
  readonly isOld: boolean
  readonly firstOffset: number
  /** The messages that must arrive. */
  readonly required: number[] = []
  published = 0
  /** Whether the shovel is obliged to move the messages that are published from now on. */
  hasStarted: boolean
  hasFaults = true

  constructor(seed: number) {
    this.random = new SeededRandom(seed)
    this.hasStarted = seed % 4 === 0
    this.isOld = seed % 5 < 2
    this.firstOffset = this.isOld ? LIMIT - this.random.below(50) : 0
    const ends = { 'src-uri': 'amqp://', 'src-queue': 'from', 'dest-uri': 'amqp://', 'dest-queue': 'to' }
    const start = { 'x-stream-offset': this.hasStarted ? 'first' : 'next' }
    this.definition = { ...ends, 'src-consumer-args': start, 'src-prefetch-count': 4, 'reconnect-delay': 1 }
  }

  pass(ms: number): Promise<void> {
    return this.time.until(new Promise<void>((resolve) => this.time.after(ms, resolve)))
  }

  /** Faults are more frequent during the first start. */
  isFault(oneIn: number): boolean {
    return this.hasFaults && this.random.below(this.published < 12 ? 2 : oneIn) === 0
  }

  async untilStarted(side: Side): Promise<void> {
    for (let step = 0; step < 50 && !this.hasStarted; step += 1) await this.run(1, side)
    expect(this.hasStarted).toBe(true)
  }

  /** Publishes to the sides, and disturbs their shovels. */
  async run(steps: number, ...sides: readonly Side[]): Promise<void> {
    for (let step = 0; step < steps; step += 1) {
      const side = sides[this.random.below(sides.length)] as Side
      for (let left = this.random.below(5); left > 0; left -= 1) {
        this.published += 1
        if (this.hasStarted) this.required.push(this.published)
        side.broker.append(this.published)
      }
      side.broker.isNacking = this.isFault(3)
      await this.pass(this.random.below(200))
      if (this.isFault(8)) side.broker.cut(0.5)
      if (this.isFault(12)) side.shovels?.restart('/', 's')
      if (this.isFault(6)) side.crash()
      await this.pass(this.random.below(4000))
      side.start()
    }
  }
}

/** A cluster, or one side of its partition, and the node that runs the shovel there. */
class Side {
  readonly broker: StreamBroker
  readonly #world: World
  readonly replica: Replica
  shovels: Shovels | undefined
  /** The stored progress, if the node has the static shovel. */
  file: Map<string, string> | undefined
  mayStart = true
  #process = { isAlive: false }

  constructor(world: World, replica: Replica, from?: Side) {
    this.#world = world
    this.replica = replica
    this.broker = new StreamBroker(world.time, world.random, world.firstOffset)
    this.broker.stream.push(...(from?.broker.stream ?? []))
  }

  define(): void {
    const value = JSON.stringify(this.#world.definition)
    this.replica.do({ kind: 'setParameter', component: SHOVEL, vhost: '/', name: 's', value })
    this.shovels?.follow()
  }

  /** A crashed node stores and sends nothing more, but a proposal that it has sent may still be committed. */
  crash(): void {
    this.#process.isAlive = false
    this.shovels?.stop()
    this.shovels = undefined
    this.broker.cut()
  }

  start(): void {
    if (this.shovels !== undefined || !this.mayStart) return
    const { broker, replica, file } = this
    const world = this.#world
    const { time, random } = world
    const node = { isAlive: true }
    this.#process = node
    const started = (text: string): void => {
      if (text === 'shovel started') world.hasStarted = true
    }
    this.shovels = new Shovels({
      self: ownerOf('/\0s', replica.metadata.members()) ?? hare,
      timers: time,
      clock: time,
      random,
      log: Object.create(SILENT_LOG, { info: { value: started } }),
      dialer: broker,
      memoryOf: () => ({ lease: () => ({ resize() {}, release() {} }), isFull: () => false }),
      staticShovels: file === undefined ? [] : [{ name: 's', settings: readShovel(world.definition) }],
      staticProgress: {
        get: (name) => file?.get(name),
        set: (name, value, settled) =>
          time.after(10, () => {
            if (node.isAlive && !world.isFault(3)) file?.set(name, value)
            settled()
          }),
      },
      clusterName: () => 'c',
      metadata: () => replica.metadata,
      mayRun: () => true,
      saveProgress: (parameter, done) => {
        if (!node.isAlive) return
        time.after(world.isFault(3) ? random.below(8000) : 10, () => {
          if (!world.isFault(3)) replica.do({ kind: 'setParameter', ...parameter })
          done()
        })
      },
      finished: () => {},
    })
  }
}

/** Returns the messages that were skipped. */
async function skippedIn(kind: string, seed: number): Promise<number[]> {
  const world = new World(seed)
  const whole = new Side(world, currentCluster([hare, mole]))
  if (world.isOld) whole.replica.index = LIMIT - 1 - world.random.below(12)
  if (kind === 'static') whole.file = new Map()
  if (kind === 'dynamic') whole.define()
  whole.start()
  await world.run(12, whole)
  if (kind !== 'new') await world.untilStarted(whole)
  whole.crash()

  // The side that has started a lineage wins in half of the runs.
  const { won, lost } = new Partition(whole.replica)
  const [kept, dropped] = world.random.below(2) === 0 ? [lost, won] : [won, lost]
  const [winner, loser] = [new Side(world, kept, whole), new Side(world, dropped, whole)]
  loser.file = whole.file
  if (kind === 'new') loser.define()
  // A winning side that stores no position does not conflict with the position of the losing side.
  winner.mayStart = seed % 3 === 0
  await world.run(16, winner, loser)
  await world.untilStarted(loser)
  loser.crash()
  winner.mayStart = true

  const { proposed } = kept.metadata.prepareMerge(dropped.metadata.recentDefinitions(), dropped.metadata.mergeOrigin())
  for (const command of proposed) {
    kept.do(command)
    winner.start()
    winner.shovels?.follow()
    await world.pass(1_000) // The shovel has time to start.
  }
  for (const { id } of loser.broker.stream.slice(whole.broker.stream.length)) winner.broker.append(id)
  winner.file = loser.file
  if (kind === 'static') winner.crash()
  await world.run(6, winner)
  world.hasFaults = false
  await world.run(1, winner)
  await world.pass(60_000)
  expect(world.required.length).toBeGreaterThan(0)
  return world.required.filter((id) => ![whole, winner, loser].some(({ broker }) => broker.arrived.has(id)))
}

test.each([
  ['a dynamic shovel', 'dynamic'],
  ['a shovel from the losing side', 'new'],
  ['a static shovel on the losing side', 'static'],
])('%s skips no message of a stream, through failures and a merge', async (_, kind) => {
  for (let seed = 1; seed <= SEEDS; seed += 1) expect(await skippedIn(kind, seed), `seed ${seed}`).toEqual([])
})
