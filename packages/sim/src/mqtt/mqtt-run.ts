/**
 * One seed of the MQTT workload: real nodes, and devices that publish at QoS 1 and 2, subscribe,
 * and move between nodes, often without closing their old connection. Clean sessions subscribe too, one
 * device has a will, and another protocol publishes in bursts. The rules are in `mqtt-ledger.ts`.
 */

import type { FailureHistory } from '../checkers/failure-history.ts'
import { type Message, MqttSites } from '../clients/mqtt-link.ts'
import type { FaultMode } from '../cluster/cluster-faults.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { watchFailures } from '../faults/watch-failures.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { Device, type DeviceOptions } from './device.ts'
import { publishByKey } from './foreign-publisher.ts'
import { MqttLedger, STATUS_TOPIC, UNMATCHED_TOPIC } from './mqtt-ledger.ts'

const FAULT_MS = 2_000
const RECOVERY_MS_MAX = 120_000
const PUBLISH_GAP_MS_MAX = 90
const MOVE_GAP_MS_MAX = 250
const REPORTER_GAP_MS_MAX = 400
const TRANSFER_GAP_MS_MAX = 1_000
const SLOW_SESSION_MS_MAX = 400
const SESSION_WRITE_MS_MAX = 40
const SUBSCRIBERS = ['s1', 's2']
const LISTENERS = ['c1', 'c2']
const FILTERS = ['data/+/value', 'state/#', 'hosts/10.0/set']
const BURST_GAP_MS_MAX = 900
/** More than a subscriber may have in flight, so that a backlog forms. */
const BURST_MESSAGES = 14
const PUBLISHERS = ['p1', 'p2']
/** Lets duplicates arrive that are still on their way. */
const LINGER_MS = 300

export class MqttRun {
  readonly faultMode: FaultMode
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #failures: FailureHistory
  readonly #ledger: MqttLedger
  readonly #sites: MqttSites
  readonly #devices: Device[] = []
  /** The topics whose retained message is not acknowledged yet. */
  readonly #retaining = new Set<string>()
  /** The topics for which the watcher's current subscription has received a retained message. */
  readonly #watched = new Set<string>()
  #lastPayload = 0
  #isOver = false

  constructor(seed: number, traceEvents?: number) {
    const world = new World(seed, traceEvents)
    this.#world = world
    this.#cluster = new SimCluster(world)
    this.faultMode = world.pick(['none', 'crashes', 'crashes', 'all-faults', 'all-faults'] as const) ?? 'all-faults'
    this.#failures = watchFailures(world, this.#cluster)
    this.#ledger = new MqttLedger(world, SUBSCRIBERS)
    this.#sites = new MqttSites(world)
  }

  run(): Promise<Readonly<Record<string, number>>> {
    // Devices abandon their connections, and subscribe while retained messages are published.
    this.#cluster.choices.choose('/', 'takenOver', 'superseded')
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<Readonly<Record<string, number>>> {
    const [world, cluster, ledger] = [this.#world, this.#cluster, this.#ledger]
    await cluster.form(this.#sites.hooks)
    const publishers = PUBLISHERS.map((clientId) => ({ clientId, device: this.#addDevice({ clientId }) }))
    for (const clientId of SUBSCRIBERS) this.#addSubscriber(clientId)
    await this.#settle('the sessions exist')
    for (const { clientId, device } of publishers) this.#retain(device, clientId)
    await this.#settle('each publisher has a retained message')
    const watcher = this.#addWatcher()
    for (const clientId of LISTENERS) this.#addListener(clientId)
    this.#addReporter()
    this.#repeat(BURST_GAP_MS_MAX, () => this.#burst())
    for (const { clientId, device } of publishers)
      this.#repeat(PUBLISH_GAP_MS_MAX, () => this.#publish(device, clientId))
    this.#beginFaults()
    await cluster.pass(FAULT_MS)
    const healedMs = world.nowMs
    this.#isOver = true
    cluster.faults.heal()
    await this.#settle('the cluster has recovered')
    const recoveryMs = world.nowMs - healedMs
    await cluster.checkStoredTotals()
    await this.#drain()
    this.#watched.clear()
    watcher.reconnect()
    await cluster.until(
      'SIM-MQTT-3: all retained messages arrive',
      RECOVERY_MS_MAX,
      () => this.#watched.size === ledger.retained.size,
    )
    await cluster.pass(LINGER_MS)
    await this.#drain()
    const { crashes, stops, cuts } = this.#cluster.faults
    const connections = this.#devices.reduce((sum, device) => sum + device.connections, 0)
    return {
      seed: world.seed,
      events: world.ran,
      ...world.dormancy,
      ...ledger.counts,
      connections,
      crashes,
      stops,
      cuts,
      recoveryMs,
    }
  }

  #addDevice(options: Pick<DeviceOptions, 'clientId'> & Partial<DeviceOptions>): Device {
    const device = new Device(this.#world, {
      isClean: false,
      filters: [],
      site: () => this.#sites.pick(),
      delivered: () => {},
      acknowledged: (message) => {
        this.#retaining.delete(message.topic)
        this.#ledger.acknowledged(message)
      },
      ...options,
    })
    this.#devices.push(device)
    return device
  }

  #addSubscriber(clientId: string): void {
    this.#addDevice({
      clientId,
      filters: [...FILTERS, STATUS_TOPIC, '$share/group/shared/#'],
      delivered: (message) => {
        if (message.topic === STATUS_TOPIC)
          this.#ledger.statusDelivered(clientId, message.payload, (sinceMs) => this.#hasFailedSince(sinceMs))
        else this.#ledger.delivered(clientId, message)
      },
    })
  }

  /** A node whose disk or links are slow counts as stalled. */
  #hasFailedSince(sinceMs: number): boolean {
    const mayFail = this.faultMode !== 'none' || this.#world.hasWorkloadEnded // The probes break lanes in every mode.
    return mayFail && this.#failures.mayDelay(sinceMs)
  }

  #addListener(clientId: string): void {
    this.#addDevice({
      clientId,
      isClean: true,
      filters: FILTERS,
      subscribed: () => this.#ledger.listening(clientId, this.#cluster.newestMetadata.appliedIndex),
      disconnected: () => this.#ledger.left(clientId),
      delivered: (message) => this.#ledger.delivered(clientId, message),
    })
  }

  /** A device that has a will, and reports that it is online after each CONNACK. */
  #addReporter(): void {
    let connection = 0
    const device = this.#addDevice({
      clientId: 'reporter',
      isClean: true,
      will: () => {
        connection += 1
        const number = connection
        return { topic: STATUS_TOPIC, payload: `will ${number}`, registered: () => this.#ledger.connectRead(number) }
      },
      connected: () => {
        if (device.mayPublish)
          device.publish({ topic: STATUS_TOPIC, payload: `online ${connection}`, qos: 1, retain: false })
      },
    })
    this.#repeat(REPORTER_GAP_MS_MAX, () => device.reconnect())
  }

  #burst(): void {
    const world = this.#world
    const host = this.#sites.pick()?.host
    host?.process.run(() => {
      world.note('burst', host.id, 'applied', host.metadata().appliedIndex)
      for (let i = 0; i < BURST_MESSAGES && host.takesRequests; i += 1) {
        const key = world.pick(['data.foreign.value', 'hosts.10.0.set', 'data.foreign.other']) ?? ''
        const message = this.#message(key.replaceAll('.', '/'), 1, false, [host])
        const isRouted = publishByKey(host, key, message.payload, () => this.#ledger.acknowledged(message))
        if (isRouted === key.endsWith('other')) world.fail(`SIM-MQTT-7: ${key} was ${isRouted ? '' : 'not '}routed`)
      }
    })
  }

  /** A clean session that subscribes to the retained messages each time it connects. */
  #addWatcher(): Device {
    let before: ReadonlyMap<string, number> = new Map()
    return this.#addDevice({
      clientId: 'watcher',
      isClean: true,
      filters: ['state/+'],
      subscribing: () => {
        before = new Map(this.#ledger.retained)
      },
      delivered: (message) => {
        if (!message.retain) return
        this.#watched.add(message.topic)
        this.#ledger.retainedDelivered(message, before)
      },
    })
  }

  #publish(device: Device, clientId: string): void {
    const world = this.#world
    if (!device.mayPublish) return
    const topic =
      world.pick([`data/${clientId}/value`, `data/${clientId}.local/value`, `shared/${clientId}`, UNMATCHED_TOPIC]) ??
      ''
    if (world.chance(0.25)) this.#retain(device, clientId)
    else device.publish(this.#message(topic, world.chance(0.65) ? 2 : 1, false))
  }

  /** At QoS 1, a delayed duplicate from an abandoned connection could replace a later value. */
  #retain(device: Device, clientId: string): void {
    const topic = `state/${clientId}`
    if (this.#retaining.has(topic)) return
    this.#retaining.add(topic)
    device.publish(this.#message(topic, 2, true))
  }

  /** `hosts` are the nodes that may route the message. A device repeats a publish through any node. */
  #message(topic: string, qos: number, retain: boolean, hosts = this.#cluster.hosts): Message {
    this.#lastPayload += 1
    const message = { topic, payload: String(this.#lastPayload), qos, retain }
    const outdated = hosts.filter((host) => this.#isFalselyDown(host)).map((host) => host.metadata().appliedIndex)
    this.#ledger.published(message, Math.min(...outdated))
    return message
  }

  /** The cluster no longer waits for such a node to apply a change, although its lease has not ended. */
  #isFalselyDown({ id, falselyDownUntilMs }: SimBroker): boolean {
    return this.#world.nowMs < falselyDownUntilMs && this.#cluster.newestMetadata.member(id)?.running === false
  }

  #beginFaults(): void {
    const [world, cluster] = [this.#world, this.#cluster]
    this.#repeat(MOVE_GAP_MS_MAX, () => world.pick(this.#devices)?.reconnect())
    this.#repeat(TRANSFER_GAP_MS_MAX, () => {
      const queue = world.pick([...cluster.metadata.committed.queues()])
      const to = world.pick(queue?.syncSet ?? [])
      if (queue !== undefined && to !== undefined)
        cluster.metadata.propose({ kind: 'transferLeader', uid: queue.uid, to })
    })
    if (world.chance(0.5)) this.#repeat(SLOW_SESSION_MS_MAX, () => this.#delaySessionWrites())
    cluster.faults.begin(this.faultMode)
  }

  /** Slows the disk of one replica of a session, so that its packet ids become safe later than the messages of others. */
  #delaySessionWrites(): void {
    const [world, { metadata, nodes }] = [this.#world, this.#cluster]
    const sessions = [...metadata.committed.queues()].filter(({ name }) => name.startsWith('mqtt-subscription-'))
    const replica = world.pick(world.pick(sessions)?.syncSet ?? [])
    const node = replica === undefined ? undefined : nodes.get(replica)
    node?.slowDisk(world.between(0, SESSION_WRITE_MS_MAX))
    world.schedule(world.between(0, SLOW_SESSION_MS_MAX), () => node?.slowDisk(0))
  }

  #repeat(gapMsMax: number, act: () => void): void {
    this.#world.repeat(gapMsMax, () => this.#isOver, act)
  }

  #settle(what: string): Promise<void> {
    return this.#cluster.settle(what, () => this.#devices.every((device) => device.isIdle))
  }

  async #drain(): Promise<void> {
    const ledger = this.#ledger
    for (let waitedMs = 0; ledger.owed.length + ledger.lateWills.length > 0; waitedMs += LINGER_MS) {
      if (waitedMs > RECOVERY_MS_MAX / 4) {
        const lost = `SIM-MQTT-1, SIM-MQTT-6: acknowledged messages are lost: ${ledger.owed.join(', ')}`
        this.#world.fail(ledger.owed.length > 0 ? lost : `SIM-MQTT-8: ${ledger.lateWills.join(', ')}`)
      }
      await this.#cluster.pass(LINGER_MS)
    }
  }
}
