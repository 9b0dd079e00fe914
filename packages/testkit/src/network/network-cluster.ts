// A cluster of real processes, each in a network namespace of its own, whose links can be cut one direction at a time.
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '../certificates/index.ts'
import type { DegradableHardware } from '../hardware/index.ts'
import { LocalNode, type LocalNodeOptions, nodeNumber, until } from '../nodes/index.ts'
import type { Cut } from './cut.ts'
import type { Namespaces } from './namespaces.ts'
import { NetworkedNodes, type NodePlace } from './networked-nodes.ts'

/** Each node has its own network, so all use the default ports. */
const AMQP_PORT = 5672
const CLUSTER_PORT = 25_672
const ALL_RUNNING_MS = 30_000
/** The pause between unplugging and killing a node, so that the kernel's RSTs are lost too. */
const UNPLUGGED_MS = 20

interface NetworkClusterOptions {
  readonly count: number
  readonly nodesPerMachine?: number
  /** Lines of the nodes' configuration files. */
  readonly settings?: readonly string[]
  readonly flags?: readonly string[]
  /** Enables these protocols on all nodes. */
  readonly ports?: LocalNodeOptions['ports']
  /** The site of each node. A node with another site than the first node's becomes a standby member. */
  readonly siteOf?: (number: number) => string | undefined
  /** Further flags for one node. */
  readonly flagsOf?: (number: number) => readonly string[]
  /** Further lines of one node's configuration file. */
  readonly settingsOf?: (number: number, namespaces: Namespaces) => readonly string[]
  /** Only so many nodes form the cluster, and the others run alone. The default is all. */
  readonly joinedCount?: number
  /** The numbers of the nodes that join as ram nodes. */
  readonly ramNodes?: readonly number[]
  /** Enables TLS between the nodes. */
  readonly hasTls?: boolean
  /** The round-trip time between nodes with different values of `siteOf`. Such links cannot be cut. */
  readonly siteRoundTripMs?: number
  /** The round-trip time between all nodes, instead of `siteRoundTripMs`. */
  readonly roundTripMs?: number
  readonly programs?: LocalNodeOptions['programs']
  /** Its disk faults affect a node's data and its log. */
  readonly hardware?: DegradableHardware | undefined
  /** Puts each node's data on a volume of its own, for `losePower`. */
  readonly hasVolumes?: boolean
}

export class NetworkCluster {
  readonly #networked: NetworkedNodes<LocalNode>
  readonly #joinedCount: number

  private constructor(networked: NetworkedNodes<LocalNode>, joinedCount: number) {
    this.#networked = networked
    this.#joinedCount = joinedCount
  }

  /** Nodes `rabbit@warren1` .. `rabbit@warrenN`, all members of one cluster, running. */
  static async start(options: NetworkClusterOptions): Promise<NetworkCluster> {
    const { count, joinedCount = count, siteOf, siteRoundTripMs, roundTripMs } = options
    const networked = await NetworkedNodes.make(count, (number, place) => localNode(number, place, options))
    const { folder, nodes } = networked
    const cluster = new NetworkCluster(networked, joinedCount)
    await networked.started(async () => {
      writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
      if (options.hasVolumes === true) for (const each of nodes) networked.addVolume(each.options.folder)
      if (options.hasTls === true) issueCertificates(networked)
      if (roundTripMs !== undefined) await networked.delayLinks([CLUSTER_PORT], roundTripMs)
      else if (siteRoundTripMs !== undefined)
        await networked.delayLinks([CLUSTER_PORT], siteRoundTripMs, (from, to) => siteOf?.(from) !== siteOf?.(to))

      for (const each of nodes) each.start()
      await Promise.all(nodes.map((each) => each.ready()))
      for (let number = 2; number <= joinedCount; number += 1)
        await cluster.node(number).join(cluster.node(1), options.ramNodes?.includes(number) ? { ram: true } : {})
      await cluster.allRunning()
    })
    return cluster
  }

  get nodes(): readonly LocalNode[] {
    return this.#networked.nodes
  }

  get namespaces(): Namespaces {
    return this.#networked.namespaces
  }

  node(number: number): LocalNode {
    return this.#networked.node(number)
  }

  /** Resolves once every node reports all nodes of the primary site as running. */
  allRunning(timeoutMs = ALL_RUNNING_MS): Promise<void> {
    return until('all nodes run', () => this.#areAllRunning(), timeoutMs)
  }

  async cut(cut: Cut): Promise<void> {
    await this.#networked.namespaces.setLoss((from, to) => cut.isLost(from, to))
    if (cut.victim === undefined) return
    if (cut.kind === 'vanish') {
      await this.unplug(cut.victim)
      await new Promise((wake) => setTimeout(wake, UNPLUGGED_MS))
    }
    await this.node(cut.victim).kill()
  }

  /** Restores the network and starts a killed node, without waiting for recovery. */
  async heal(cut: Cut): Promise<void> {
    if (cut.victim !== undefined) await this.#networked.namespaces.plug(cut.victim, true)
    await this.#networked.namespaces.setLoss(() => false)
    if (cut.victim !== undefined) this.node(cut.victim).start()
  }

  /** Disconnects the cluster link of node `number`. */
  unplug(number: number): Promise<void> {
    return this.#networked.namespaces.plug(number, false)
  }

  plug(number: number): Promise<void> {
    return this.#networked.namespaces.plug(number, true)
  }

  /** Ends a node without notice to its peers, and discards its unsynced data. The node stays unplugged. */
  async losePower(number: number): Promise<void> {
    await this.unplug(number)
    await this.node(number).kill()
    await nodeNumber(this.#networked.volumes, number).losePower()
  }

  close(): Promise<void> {
    return this.#networked.close()
  }

  async #areAllRunning(): Promise<boolean> {
    const joined = this.nodes.slice(0, this.#joinedCount)
    const answers = await Promise.all(joined.map((node) => node.control('cluster_status', [])))
    return answers.every((answer) => {
      const { running_nodes: running = [] } = (answer?.value ?? {}) as { running_nodes?: readonly string[] }
      const primary = joined.find(({ name }) => name === running[0])
      const primaries = joined.filter(({ options }) => options.site === primary?.options.site)
      return primary !== undefined && running.length === primaries.length
    })
  }
}

/** Also writes the node's configuration file. */
function localNode(number: number, { namespaces, folder }: NodePlace, options: NetworkClusterOptions): LocalNode {
  const { settings = [], settingsOf, flags = [], flagsOf, ports = {}, siteOf, hasTls } = options
  const host = namespaces.hostName(number)
  const name = `rabbit@${host}`

  // Clients do not connect over the nodes' loopback interfaces.
  const lines = ['loopback_users = none', ...settings, ...(settingsOf?.(number, namespaces) ?? []), '']
  const configFile = join(folder, `${host}.conf`)
  writeFileSync(configFile, lines.join('\n'))

  const pem = (file: string): string => join(folder, `${file}.pem`)
  const tls = { caCertFile: pem('ca'), certFile: pem(host), keyFile: pem(`${host}-key`), checksHost: true }
  return new LocalNode({
    name,
    // Nodes with the same parent folder would find each other on their loopback addresses, as on one machine.
    folder: join(folder, host, name),
    cookieFile: join(folder, 'cookie'),
    amqpPort: AMQP_PORT,
    clusterPort: CLUSTER_PORT,
    nodesPerMachine: options.nodesPerMachine ?? 1,
    ports,
    site: siteOf?.(number),
    programs: options.programs,
    flags: ['--config', configFile, ...flags, ...(flagsOf?.(number) ?? [])],
    address: namespaces.clientAddress(number),
    launcher: [...namespaces.launcher(number), ...(options.hardware?.launcher(number, join(folder, host, name)) ?? [])],
    ...(hasTls === true ? { tls } : {}),
  })
}

/** Writes `ca.pem`, and `HOST.pem` and `HOST-key.pem` for each node. */
function issueCertificates({ namespaces, folder }: NodePlace): void {
  const authority = new Authority()
  try {
    for (let number = 1; number <= namespaces.count; number += 1) {
      const host = namespaces.hostName(number)
      authority.issue(host, { alternativeNames: `DNS:${host},IP:${namespaces.clientAddress(number)}` })
    }
    cpSync(authority.folder, folder, { recursive: true })
  } finally {
    authority.remove()
  }
}
