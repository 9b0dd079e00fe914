/**
 * Where else a member may be that is not where the cluster has it: its inter-node port was changed while it was down. One that moves alone tells the
 * others its new port; where all have moved nobody can, so each looks for the others.
 */
import type { Peer, PeerAddress } from '@warren/cluster'
import { findRegisteredNode } from '@warren/node-files'

/** This very machine, as members of a cluster on one machine call it. */
const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/

interface OwnPlace {
  /** As the others call it: the part of our name behind the @. */
  readonly host: string
  readonly clusterPort: number
}

/** Places that a registry of this machine's nodes, or one port for all, suggests; the one after the other. */
export class Whereabouts {
  readonly #peer: Peer
  readonly #own: () => OwnPlace
  readonly #findLocal: (name: string) => Promise<PeerAddress | undefined>
  #tries = 0

  constructor(
    peer: Peer,
    own: () => OwnPlace,
    findLocal: (name: string) => Promise<PeerAddress | undefined> = findLocally,
  ) {
    this.#peer = peer
    this.#own = own
    this.#findLocal = findLocal
  }

  async next(): Promise<PeerAddress | undefined> {
    this.#tries += 1
    const { name, host, clusterPort } = this.#peer
    if (this.#tries % 2 === 1) {
      const local = await this.#findLocal(name)
      if (local !== undefined && local.clusterPort !== clusterPort) return local
    }
    // Who changes the port of all machines gives them the same one.
    const own = this.#own()
    const isHere = host === own.host || LOOPBACK.test(host)
    return isHere || own.clusterPort === clusterPort ? undefined : { host, clusterPort: own.clusterPort }
  }
}

async function findLocally(name: string): Promise<PeerAddress | undefined> {
  // The registry is only a hint. If it cannot be read, the known address is dialled as usual.
  const node = await findRegisteredNode(name).catch(() => undefined)
  return node === undefined ? undefined : { host: node.host, clusterPort: node.clusterPort }
}
