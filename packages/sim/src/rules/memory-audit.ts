/**
 * Closes all connections, deletes all queues, and checks that their memory returns (SIM-RETURN-2, SIM-RETURN-3). The
 * accounts cannot show an object that nobody has charged, so the audit also keeps a weak reference to each connection
 * and queue of the run.
 */

import { areCollected, findRetained } from '@warren/fakes/heap'
import type { QueueUid } from '@warren/kernel'
import { MqttService } from '@warren/mqtt-state'
import type { MemoryUse } from '@warren/resources'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { World } from '../world/world.ts'
import { SERVICE_MS_MAX } from './probe-vhost.ts'

/** The users and the members remain, and a cache may stay until its memory is needed. */
const REMAINING_USES: readonly MemoryUse[] = ['definition', 'cache']
/** A reference from a workload or a check is not the node's fault. One from a pending timer is. */
const SIMULATOR_FILE = /\/(packages|test)\/sim\/(?!src\/(process\/sim-process|world\/world|world\/event-heap)\.ts)/
/** Most runs have released everything after the first wait. */
const RELEASE_WAITS_MS = [1_100, 5_000, 10_000, SERVICE_MS_MAX]

interface Tracked {
  readonly object: WeakRef<object>
  /** Undefined for a connection. */
  readonly uid: QueueUid | undefined
}

export class MemoryAudit {
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #tracked = new WeakMap<SimBroker, Tracked[]>()
  readonly #known = new WeakSet<object>()

  constructor(world: World, cluster: SimCluster) {
    this.#world = world
    this.#cluster = cluster
    cluster.brokerWatchers.push((host) => this.#observe(host))
  }

  async check(): Promise<void> {
    const cluster = this.#cluster
    this.#trackOpenQueues()
    await this.#removeEverything()
    await this.#checkUnreachable()

    // A vhost's commit queue is deleted only with the vhost.
    await cluster.commit([...cluster.newestMetadata.vhosts()].map(({ name }) => ({ kind: 'deleteVhost', name })))
    await cluster.eventually(SERVICE_MS_MAX, () => cluster.hosts.flatMap(remainingCharges))
  }

  /** The vhosts must still exist, because their deletion may drop the caches that keep an object. */
  async #checkUnreachable(): Promise<void> {
    const cluster = this.#cluster
    for (const waitMs of RELEASE_WAITS_MS) {
      await cluster.pass(waitMs)
      if (await areCollected(this.#removedObjects())) return
    }
    const roots = cluster.hosts.flatMap(({ broker, service, salvager, standby }) => [
      broker,
      service,
      { salvager, standby },
    ])
    const paths = await findRetained(roots, this.#removedObjects(), (file) => SIMULATOR_FILE.test(file))
    if (paths.length > 0)
      this.#world.fail(
        `SIM-RETURN-3: closed connections or deleted queues are reachable:\n  ${[...new Set(paths)].join('\n  ')}`,
      )
  }

  #observe(host: SimBroker): void {
    const { broker, directory } = host
    this.#tracked.set(host, [])
    const connect = broker.connect.bind(broker)
    broker.connect = (protocol, transport, sink) => this.#track(host, connect(protocol, transport, sink), undefined)
    const get = directory.get.bind(directory)
    directory.get = (record) => this.#track(host, get(record), record.uid)
  }

  #track<Target extends object>(host: SimBroker, object: Target, uid: QueueUid | undefined): Target {
    if (this.#known.has(object)) return object
    this.#known.add(object)
    this.#tracked.get(host)?.push({ object: new WeakRef(object), uid })
    return object
  }

  /** Adds the replicas, and the queues that only other nodes have used. */
  #trackOpenQueues(): void {
    for (const host of this.#cluster.hosts) {
      for (const handle of host.directory.localHandles()) this.#track(host, handle, handle.record.uid)
      for (const { uid } of host.metadata().queues()) {
        const replica = host.directory.replica(uid)
        if (replica !== undefined) this.#track(host, replica, uid)
      }
    }
  }

  async #removeEverything(): Promise<void> {
    const cluster = this.#cluster
    for (const host of cluster.hosts) host.dropClients()
    await cluster.eventually(SERVICE_MS_MAX, () =>
      cluster.hosts
        .filter(({ broker }) => broker.connectionCount > 0)
        .map(({ id }) => `SIM-RETURN-2: ${id} keeps a connection whose socket has closed`),
    )

    // Delayed and transactional exchanges have queues of their own. The built-in exchanges cannot be deleted.
    const metadata = cluster.newestMetadata
    const exchanges = [...metadata.vhosts()].flatMap(({ name }) => [...metadata.exchanges(name)])
    const declared = exchanges.filter(({ name }) => name !== '' && !name.startsWith('amq.'))
    await cluster.commit([
      ...declared.map(({ vhost, name }) => ({ kind: 'deleteExchange', vhost, name, ifUnused: false }) as const),
      ...[...metadata.queues()].map(
        ({ vhost, name, uid }) => ({ kind: 'deleteQueue', vhost, name, uid, force: true }) as const,
      ),
    ])
  }

  #removedObjects(): readonly WeakRef<object>[] {
    return this.#cluster.hosts.flatMap((host) => {
      const isRemoved = ({ uid }: Tracked): boolean => uid === undefined || !host.directory.isKnown(uid)
      return (this.#tracked.get(host) ?? []).filter(isRemoved).map(({ object }) => object)
    })
  }
}

function remainingCharges({ id, broker }: SimBroker): readonly string[] {
  const { memory } = broker
  // The fences of recent MQTT clients expire after two minutes, which is longer than a whole run.
  const fenceBytes = broker.extension(MqttService).willFences.chargedBytes
  const charges = memory.facts().filter(({ use }) => !REMAINING_USES.includes(use))
  return [...charges, { use: 'closed accounts', bytes: memory.leakedBytes }]
    .filter(({ use, bytes }) => bytes !== (use === 'deduplication' ? fenceBytes : 0))
    .map(({ use, bytes }) => `SIM-RETURN-2: ${id} still charges ${bytes} bytes for '${use}'`)
}
