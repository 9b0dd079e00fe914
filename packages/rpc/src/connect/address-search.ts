/**
 * Guesses the address of a member whose inter-node port was changed while it was stopped. A single moved node reports
 * its new port in its heartbeats, but if all ports have changed, no heartbeat arrives until the nodes search.
 */
import type { Peer, PeerAddress } from '@warren/cluster'
import { findRegisteredNode } from '@warren/node-files'

/** The hosts by which the members of a single-machine cluster refer to each other. */
const LOOPBACK = /^(?:localhost|127\.[\d.]+|::1)$/

interface OwnAddress {
  /** The host part of this node's name. */
  readonly host: string
  readonly clusterPort: number
}

/** Alternates between the address in the local registry and this node's own port on the peer's host. */
export class AddressSearch {
  readonly #peer: Peer
  readonly #own: () => OwnAddress
  readonly #findLocal: (name: string) => Promise<PeerAddress | undefined>
  #tries = 0

  constructor(
    peer: Peer,
    own: () => OwnAddress,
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
    // An operator who changes the port on every machine usually chooses the same one.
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
