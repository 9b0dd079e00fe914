// Replaces this thread's `node:net`, so that a version's own listeners serve client libraries without a real socket.
import { EventEmitter } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import net from 'node:net'
import type { SimNode, World } from '@warren/sim'
import { socketError, VirtualSocket } from './virtual-socket.ts'
import { TURN_MS } from './virtual-time.ts'

/** Loopback is much faster than a busy node's turn, so a client can act while the node works off a burst. */
const LATENCY_MS = TURN_MS / 10
const CLIENT_PORT_MIN = 32_768

type Address = { readonly host: string; readonly port: number }
type Link = { readonly host: string; readonly node: SimNode; readonly client: VirtualSocket }

export class VirtualNetwork {
  /** The node that each port belongs to. */
  readonly owners = new Map<number, SimNode>()
  /** For the port of a node group, the ports on which its nodes listen instead of sharing that one. */
  readonly shared = new Map<number, readonly number[]>()
  readonly #world: World
  readonly #servers = new Map<number, EventEmitter>()
  readonly #links: Link[] = []

  constructor(world: World) {
    this.#world = world
  }

  install(): void {
    const connect = (address: Address, connected?: () => void): VirtualSocket => this.#connect(address, connected)
    Object.assign(net, { connect, createConnection: connect, createServer: () => this.#createServer() })
    syncBuiltinESMExports()
  }

  /** Resets the connections that were made to this host name. Each client uses a name of its own. */
  reset(host: string): void {
    for (const link of this.#links) if (link.host === host) link.client.breakConnection()
  }

  processEnded(node: SimNode): void {
    for (const link of this.#links) if (link.node === node) link.client.peer?.closeDescriptor()
  }

  #createServer(): EventEmitter {
    let port = 0
    const server = new EventEmitter()
    return Object.assign(server, {
      listen: (address: Address, listening: () => void): void => {
        port = address.port
        this.#servers.set(port, server)
        listening()
      },
      address: () => ({ port }),
      close: () => this.#servers.delete(port),
    })
  }

  #connect({ host, port }: Address, connected: (() => void) | undefined): VirtualSocket {
    const client = new VirtualSocket((action) => this.#world.schedule(LATENCY_MS, action))
    const ports = this.shared.get(port)
    const chosen = (ports && this.#world.pick(ports)) ?? port
    const server = this.#servers.get(chosen)
    const node = this.owners.get(chosen)
    // A group opens its listeners when all its nodes have started.
    const isOpen = (ports ?? [port]).every((each) => this.owners.get(each)?.isServing)
    if (server === undefined || node === undefined || !isOpen) {
      this.#world.schedule(LATENCY_MS, () => client.destroy(socketError('ECONNREFUSED')))
      return client
    }

    const { process } = node
    const { life } = process
    const later = (action: () => void): void => {
      if (process.life === life) process.afterTrue(TURN_MS, action)
    }
    const accepted = new VirtualSocket(later).pause()
    accepted.localPort = port
    accepted.remotePort = CLIENT_PORT_MIN + this.#links.length
    accepted.peer = client
    client.peer = accepted
    this.#links.push({ host, node, client })

    // The operating system completes the handshake even while the process is stalled.
    if (connected !== undefined) client.once('connect', connected)
    this.#world.schedule(LATENCY_MS, () => client.emit('connect'))
    later(() => (node.isServing ? server.emit('connection', accepted) : accepted.resetAndDestroy()))
    return client
  }
}
