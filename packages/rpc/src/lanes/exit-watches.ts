/**
 * The idle connections by which a node recognises the exit of a peer (EXIT-1 in the cluster's exit-evidence.ts). The
 * watching node dials. The watched node ends such a stream only when its application stops, and says so in the status.
 */
import type { ControlListener, Peer } from '@warren/cluster'
import type { NodeId } from '@warren/kernel'
import { HELLO_BYTES_MAX } from '../auth/handshake.ts'
import { NOT_RUNNING_TEXT, type NodeDialOptions } from '../connect/dial.ts'
import { Redial } from '../connect/redial.ts'
import { type ByteStream, CONTROL_PATH } from '../streams/byte-stream.ts'
import { status } from '../wire/grpc-status.ts'

interface ExitWatchesOptions {
  readonly dialOptions: () => NodeDialOptions
  readonly listener: () => ControlListener | undefined
}

interface Watch {
  readonly peer: Peer
  readonly isOpen: () => boolean
  readonly stop: () => void
}

export class ExitWatches {
  readonly #options: ExitWatchesOptions
  readonly #outgoing = new Map<NodeId, Watch>()
  readonly #incoming = new Set<ByteStream>()

  constructor(options: ExitWatchesOptions) {
    this.#options = options
  }

  set(peers: readonly Peer[]): void {
    for (const [id, { peer, stop }] of this.#outgoing) {
      if (peers.includes(peer)) continue
      this.#outgoing.delete(id)
      stop()
    }
    for (const peer of peers) if (!this.#outgoing.has(peer.id)) this.#dial(peer)
  }

  isOpen(id: NodeId): boolean {
    return this.#outgoing.get(id)?.isOpen() === true
  }

  /** Called when the peer's control stream has opened. An idle connection does not notice that it was broken meanwhile. */
  renew(id: NodeId): void {
    const watch = this.#outgoing.get(id)
    if (watch === undefined) return
    watch.stop()
    this.#dial(watch.peer)
  }

  accept(stream: ByteStream): void {
    this.#incoming.add(stream)
    stream.listener = { onMessage: () => undefined, onEnd: () => this.#incoming.delete(stream) }
  }

  /** Must be called only once this node serves no client any more, because its peers may continue without it. */
  announceStop(): void {
    for (const stream of this.#incoming) stream.abort(status.UNAVAILABLE, NOT_RUNNING_TEXT)
    this.#incoming.clear()
  }

  #dial(peer: Peer): void {
    const { dialOptions, listener } = this.#options
    /** The peer's incarnation, while a stream to it is open. */
    let incarnation: number | undefined
    const ended = (): void => {
      if (incarnation !== undefined) listener()?.onExitWatch?.(peer.id, incarnation, 'ended')
      incarnation = undefined
    }

    const redial = new Redial({
      peerName: peer.name,
      log: undefined,
      dialOptions: () => ({
        ...dialOptions(),
        address: peer,
        expectedId: peer.id,
        path: CONTROL_PATH,
        purpose: 'watch',
        messageBytesMax: HELLO_BYTES_MAX,
        onFin: ended,
      }),
      listener: {
        onOpen: (_stream, identity) => {
          incarnation = identity.incarnation
          listener()?.onExitWatch?.(peer.id, incarnation, 'open')
          return () => undefined
        },
        onClosed: ({ text }) => {
          if (text === NOT_RUNNING_TEXT) ended()
          incarnation = undefined
        },
        onFailed: () => undefined,
      },
    })
    const stop = (): void => {
      incarnation = undefined // The peer answers this node's own close with a FIN.
      redial.stop()
    }
    this.#outgoing.set(peer.id, { peer, isOpen: () => incarnation !== undefined, stop })
  }
}
