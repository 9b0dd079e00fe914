/** Whole brokers in memory: real model, queues and message logs; no consensus, no sockets, time stands still. */

import { crc32 } from 'node:zlib'
import { type BackendStep, openStreamStorage, type Span } from '@warren/broker'
import {
  type Log,
  type LogFields,
  type NodeId,
  type NodeName,
  SeededRandom,
  SILENT_LOG,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import { type Command, FEATURE_FLAG_NAMES as featureFlags } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import { decompress } from '@warren/platform'
import { Broker } from '@warren/session'
import { MessageLog } from '@warren/storage'
import { ManualTime, MemoryDisk } from '@warren/testkit/fakes'
import { LaneNetwork } from '../../broker/test-support/lane-network.ts'
import { type NodeMetadata, SharedMetadata } from '../../broker/test-support/shared-metadata.ts'
import { type BrokerConfig, DEFAULT_BROKER_CONFIG } from '../../session/src/node/broker-config.ts'
import { AMQP_0_9_1 } from '../src/index.ts'
import { TestClient } from './test-client.ts'
import { TestTransport } from './test-transport.ts'

export interface BrokerNode {
  readonly id: NodeId
  readonly broker: Broker
  readonly metadata: NodeMetadata
  readonly disk: MemoryDisk
  readonly messageLog: MessageLog
  readonly streams: Awaited<ReturnType<typeof openStreamStorage>>
  /** `level text field=value ...` */
  readonly logLines: string[]
}

export class BrokerCluster {
  readonly time = new ManualTime()
  readonly network = new LaneNetwork()
  readonly shared = new SharedMetadata()
  /** By how many milliseconds the wall clock of a node is ahead of the time. */
  readonly clocksAheadMs = new Map<string, number>()
  /** Of traced queues, by all nodes, as they ended. */
  readonly spans: (Span & { readonly node: string })[] = []
  readonly #nodes = new Map<string, BrokerNode>()
  readonly #streamDisks = new Map<string, { disk: MemoryDisk; close(): Promise<void> }>()
  readonly #clients: TestClient[] = []
  readonly #incarnations = new Map<string, number>()
  #backends: readonly BackendStep[] | undefined

  /** As many nodes as names, all connected; user `guest` with password `guest`. */
  static async open(
    names: readonly string[] = ['a'],
    config: Partial<BrokerConfig> = {},
    backends?: readonly BackendStep[],
  ): Promise<BrokerCluster> {
    const cluster = new BrokerCluster()
    cluster.#backends = backends
    cluster.shared.commit({ kind: 'bootstrap', clusterName: 'test', guestPasswordHash: 'guest', featureFlags })
    for (const name of names) cluster.#announce(name)
    for (const name of names) await cluster.#boot(name, { ...DEFAULT_BROKER_CONFIG, ...config }, backends)
    names.forEach((a, i) => {
      for (const b of names.slice(i + 1)) cluster.network.connect(a as NodeId, b as NodeId)
    })
    await cluster.quiet()
    return cluster
  }

  node(name = 'a'): BrokerNode {
    const node = this.#nodes.get(name)
    if (node === undefined) throw new Error(`no node ${name}`)
    return node
  }

  /**
   * Stops the only node of a cluster, and starts it again on the same disk. Its clients must close by themselves.
   * If `isKilled`, the message log is as it was before the stop.
   */
  async restart(name = 'a', isKilled = false): Promise<void> {
    const { id, broker, disk: used, messageLog } = this.node(name)
    const disk = isKilled ? new MemoryDisk() : used
    if (isKilled) for (const [file, bytes] of used.files) disk.files.set(file, Buffer.from(bytes))
    let isStopped = false
    broker.stop(() => {
      isStopped = true
    })
    while (!isStopped) await this.pass(500)
    await messageLog.close()
    await this.#streamDisks.get(name)?.close()
    await this.commit({ kind: 'nodeDown', node: id, incarnation: this.#incarnations.get(name) as never })
    this.#markUp(name)
    await this.#boot(name, broker.services.config, this.#backends, disk)
    await this.quiet()
  }

  /** A TCP connection, nothing sent yet. */
  connect(name = 'a', peerHost?: string): TestClient {
    const transport = new TestTransport(this.time, peerHost)
    const client = new TestClient(this, AMQP_0_9_1.accept(transport, this.node(name).broker), transport)
    this.#clients.push(client)
    return client
  }

  /** A connection that is open, as guest in `/`. */
  async open(name = 'a', options: Parameters<TestClient['logIn']>[0] = {}): Promise<TestClient> {
    const client = this.connect(name)
    await client.logIn(options)
    return client
  }

  /** Commits a command and lets everybody who does not lag apply it. */
  async commit(command: Command): Promise<void> {
    this.shared.commit(command)
    await this.quiet()
  }

  /** A user with the password that is its name; without permissions in `/` it has none at all. */
  async addUser(name: string, permissions?: { configure: string; write: string; read: string }): Promise<void> {
    const user = name as UserName
    await this.commit({ kind: 'addUser', name: user, passwordHash: name, tags: [] })
    if (permissions !== undefined) {
      await this.commit({ kind: 'setPermissions', user, vhost: '/' as VhostName, ...permissions })
    }
  }

  /** Everything that can happen without time passing has happened, disks included. */
  async quiet(): Promise<void> {
    for (let idle = 0; idle < 4; ) idle = (await this.step()) ? 0 : idle + 1
    for (const client of this.#clients) client.read()
    for (const node of this.#nodes.values()) checkAccounts(node)
  }

  /** Everything goes on by one step, so that a test can act in the middle of it; whether there was something to do. */
  async step(): Promise<boolean> {
    const isBusy = [this.time.step(), this.shared.step(), this.network.step()].includes(true)
    await new Promise((resolve) => setImmediate(resolve))
    return isBusy
  }

  /** Lets time pass in steps of the broker's ticks. */
  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 500) {
      this.time.advance(Math.min(500, ms - passed))
      await this.quiet()
    }
  }

  #announce(name: string): void {
    const host = { host: name, clusterPort: 1 }
    const id = name as NodeId
    this.shared.commit({ kind: 'addMember', id, name: `rabbit@${name}` as NodeName, role: 'disc', ...host })
    this.#markUp(name)
  }

  #markUp(name: string): void {
    const incarnation = (this.#incarnations.get(name) ?? 0) + 1
    this.#incarnations.set(name, incarnation)
    this.shared.commit({
      kind: 'nodeUp',
      node: name as NodeId,
      incarnation: incarnation as never,
      amqpPort: 2,
      version: '0',
      reachableNodes: [],
      featureFlags,
      host: name,
      clusterPort: 1,
    })
  }

  async #boot(
    name: string,
    config: BrokerConfig,
    backends: readonly BackendStep[] | undefined,
    disk = new MemoryDisk(),
  ): Promise<void> {
    const id = name as NodeId
    const metadata = this.shared.join(id)
    metadata.catchUp()
    const logLines: string[] = []
    const log = listLog(logLines)
    const onFailure = (error: Error) => Promise.reject(error)
    const opened = await MessageLog.open({ disk, crc32, log: SILENT_LOG, onFailure, segmentBytes: 1_048_576 })
    const streamDisk = this.#streamDisks.get(name)?.disk ?? new MemoryDisk()
    const streams = await openStreamStorage({ disk: streamDisk, crc32, clock: this.time, log, onFailure })
    this.#streamDisks.set(name, { disk: streamDisk, close: () => streams.store.close() })
    const broker = new Broker({
      extensions: [MqttService],
      streams,
      decompress,
      metadata,
      lanes: this.network.port(id),
      messageLog: opened.log,
      recovered: opened.recovered,
      clock: {
        nowMs: () => this.time.nowMs(),
        wallMs: () => this.time.wallMs() + (this.clocksAheadMs.get(name) ?? 0),
      },
      timers: this.time,
      random: new SeededRandom(this.#nodes.size + 1),
      secrets: new SeededRandom(this.#nodes.size + 1_000),
      log,
      hash: { verify: (stored, password) => stored === password },
      spans: { take: (span) => void this.spans.push({ ...span, node: name }), lost: () => undefined },
      config,
      backends,
      nodeId: id,
      nodeName: `rabbit@${name}` as NodeName,
      incarnation: this.#incarnations.get(name) ?? 1,
    })
    this.#nodes.set(name, { id, broker, metadata, disk, messageLog: opened.log, streams, logLines })
  }
}

/** A closed connection has released all that it charged, and a node without connections holds none of their memory. */
function checkAccounts({ id, broker }: BrokerNode): void {
  const { leakedBytes, shares } = broker.memory
  if (leakedBytes !== 0) throw new Error(`closed connections of node ${id} have not released ${leakedBytes} bytes`)
  for (const { use, bytes } of broker.memory.facts())
    if (bytes < 0) throw new Error(`node ${id} has released ${-bytes} bytes of ${use} too many`)
  if (broker.connectionCount === 0 && shares.output.bytes !== 0)
    throw new Error(`node ${id} has no connection, but ${shares.output.bytes} bytes of output`)
}

function listLog(lines: string[]): Log {
  const write =
    (level: string) =>
    (text: string, fields: LogFields = {}): void => {
      const shown = Object.entries(fields).map(([name, value]) => ` ${name}=${String(value)}`)
      lines.push(`${level} ${text}${shown.join('')}`)
    }
  const log: Log = {
    debug: write('debug'),
    info: write('info'),
    warn: write('warn'),
    error: write('error'),
    scope: () => log,
  }
  return log
}
