/**
 * One seed of MQTT under `autoheal`. Devices with persistent sessions publish and subscribe at QoS 2, and move between the
 * sides of a partition with open exchanges. One subscriber passes a message on at PUBLISH, and the other at PUBREL.
 *
 * SIM-MQTT-1 holds as in `mqtt-ledger.ts`. SIM-MQTT-2 holds until the first partition, also while a node is stopped and started again.
 * It holds again for the messages that are published once the sides have merged and all devices have reconnected.
 */
import type { NodeId, PolicyName, VhostName } from '@warren/kernel'
import { MqttSites } from '../clients/mqtt-link.ts'
import { AUTOHEAL_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { Device, type DeviceOptions } from './device.ts'
import { MqttLedger } from './mqtt-ledger.ts'

const SUBSCRIBERS = { s1: 'publish', s2: 'release' } as const
const PUBLISHERS = ['p1', 'p2']
const PUBLISH_GAP_MS_MAX = 90
const MOVE_GAP_MS_MAX = 400
/** A device also moves during this share of its QoS 2 exchanges, which take about `EXCHANGE_MS`. */
const INTERRUPT_CHANCE = 0.05
const EXCHANGE_MS = 12
/** Each connection starts with the same packet id, so moves in a row leave that id open on both sides. */
const REPEATED_INTERRUPT_CHANCE = 0.85
const CUT_MS_MAX = 4_000
/** A long cut lasts this much longer, so that both sides serve the devices for some time. */
const LONG_CUT_MS = 3_000
/** A mirrored classic queue serves on both sides, whereas a quorum queue needs a majority of its replicas. */
const CLASSIC_CHANCE = 0.7
/** A node can still be declared unreachable for this long after a short partition. */
const VERDICT_MS = 2_000
const AFTER_MERGE_MS = 500
const RECOVERY_MS_MAX = 60_000

export class MqttMergeRun {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #ledger: MqttLedger
  readonly #sites: MqttSites
  readonly #devices: Device[] = []
  #lastPayload = 0
  #isPaused = false
  #isOver = false

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world, AUTOHEAL_SETTINGS)
    this.#ledger = new MqttLedger(world, Object.keys(SUBSCRIBERS))
    this.#sites = new MqttSites(world, world.chance(CLASSIC_CHANCE) ? 'classic' : 'quorum')
  }

  run(): Promise<Readonly<Record<string, number>>> {
    // Devices abandon their connections.
    this.#cluster.choices.choose('/', 'takenOver')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, ledger] = [this.#world, this.#cluster, this.#ledger]
    await cluster.form(this.#sites.hooks, world.pick([2, 2, 3, 3, 5]))
    const policy = {
      vhost: '/' as VhostName,
      name: 'all' as PolicyName,
      pattern: '',
      applyTo: 'queues',
      priority: 0,
    } as const
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    cluster.metadata.propose({ kind: 'setPolicy', ...policy, definition })
    await cluster.settle('the policy exists')
    for (const [clientId, deliversAt] of Object.entries(SUBSCRIBERS)) {
      const delivered: DeviceOptions['delivered'] = (message) => ledger.delivered(clientId, message)
      this.#addDevice({ clientId, deliversAt, filters: ['data/#'], delivered })
    }
    // A subscription stores the session at once.
    const publishers = PUBLISHERS.map((clientId) => this.#addDevice({ clientId, filters: ['unused'] }))
    await this.#settle('the sessions exist')
    for (const device of publishers) this.#repeat(PUBLISH_GAP_MS_MAX, () => this.#publish(device))
    this.#repeat(MOVE_GAP_MS_MAX, () => this.#isPaused || world.pick(this.#devices)?.reconnect())
    await cluster.pass(world.between(100, 500))
    if (world.chance(0.3)) await this.#restartNode()
    ledger.allowDuplicatesUpTo(Number.POSITIVE_INFINITY)
    this.#cluster.faults.upgrade.schedule()
    do await this.#partition()
    while (world.chance(0.25))
    await this.#publishAfterMerge()
    this.#isOver = true
    await this.#settle('the devices are idle')
    for (const untilMs = world.nowMs + RECOVERY_MS_MAX; ledger.owed.length > 0; await cluster.pass(100))
      if (world.nowMs > untilMs) world.fail(`SIM-MQTT-1: acknowledged messages are lost: ${ledger.owed.join(', ')}`)
    const { acknowledged, delivered, duplicates } = ledger.counts
    return { seed: world.seed, events: world.ran, ...world.dormancy, acknowledged, delivered, duplicates }
  }

  /** A session's first connection after a partition can repeat an unfinished message, so that connection comes first. */
  async #publishAfterMerge(): Promise<void> {
    this.#isPaused = true
    await this.#cluster.pass(VERDICT_MS)
    await this.#settle('the exchanges of the partition have ended')
    for (const device of this.#devices) device.reconnect()
    await this.#cluster.pass(MOVE_GAP_MS_MAX)
    await this.#settle('the devices have reconnected')

    this.#ledger.allowDuplicatesUpTo(this.#lastPayload)
    this.#isPaused = false
    await this.#cluster.pass(AFTER_MERGE_MS)
  }

  async #restartNode(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const node = cluster.nodes.get(cluster.pickNode())
    node?.stopApp(async () => {})
    await cluster.pass(world.between(500, 1_500))
    node?.startApp()
    await cluster.settle('the node has returned')
    await cluster.pass(world.between(100, 500))
  }

  /** A short partition ends before a side continues alone, or before the other side has noticed it. */
  async #partition(): Promise<void> {
    const [world, cluster] = [this.#world, this.#cluster]
    const ids = [...cluster.nodes.keys()]
    const drawn = ids.filter(() => world.chance(0.5))
    const part: readonly NodeId[] = drawn.length === 0 || drawn.length === ids.length ? [cluster.pickNode()] : drawn
    for (const node of cluster.nodes.values()) node.idleConnections = world.random.below(10)
    world.note('cut', part)
    cluster.isolate(part)
    await cluster.pass(world.between(500, CUT_MS_MAX) + (world.chance(0.7) ? LONG_CUT_MS : 0))
    world.note('heal')
    cluster.network.healAll()
    await cluster.poll('the sides have merged', RECOVERY_MS_MAX, () => cluster.areServing())
    await cluster.pass(world.between(0, 1_000))
  }

  #addDevice(options: Pick<DeviceOptions, 'clientId' | 'filters'> & Partial<DeviceOptions>): Device {
    let state: 'staying' | 'moving' | 'moved' = 'staying'
    const move = (): void => {
      state = 'moved'
      device.reconnect()
    }
    const device = new Device(this.#world, {
      isClean: false,
      site: () => this.#sites.pick(),
      delivered: () => {},
      acknowledged: (message) => this.#ledger.acknowledged(message),
      exchanging: () => {
        if (this.#isOver || this.#isPaused || state === 'moving') return
        state = this.#world.chance(state === 'moved' ? REPEATED_INTERRUPT_CHANCE : INTERRUPT_CHANCE)
          ? 'moving'
          : 'staying'
        if (state === 'moving') this.#world.schedule(this.#world.between(0, EXCHANGE_MS), move)
      },
      ...options,
    })
    this.#devices.push(device)
    return device
  }

  #publish(device: Device): void {
    if (this.#isPaused || !device.mayPublish) return
    this.#lastPayload += 1
    const qos = this.#world.chance(0.8) ? 2 : 1
    const message = { topic: 'data/value', payload: String(this.#lastPayload), qos, retain: false }
    this.#ledger.published(message)
    device.publish(message)
  }

  #repeat(gapMsMax: number, act: () => void): void {
    this.#world.repeat(gapMsMax, () => this.#isOver, act)
  }

  /** A device is not idle while it holds a packet id, so every exchange must end. */
  #settle(what: string): Promise<void> {
    return this.#cluster.settle(what, () => this.#devices.every((device) => device.isIdle))
  }
}
