/**
 * `ControlLanes` over gRPC. Each node sends on the stream that it dialled and receives on those that its peers dialled.
 */

import type {
  Answer,
  AskError,
  ControlLanes,
  ControlListener,
  ControlMessage,
  Peer,
  PeerAddress,
  PeerIdentity,
  Question,
} from '@warren/cluster'
import { fail, type Log, type NodeId, nodeHost, ok, type Result } from '@warren/kernel'
import { AddressSearch } from '../connect/address-search.ts'
import { type DialError, dial, NOT_RUNNING_TEXT, type NodeDialOptions } from '../connect/dial.ts'
import { Redial } from '../connect/redial.ts'
import { type ByteStream, CONTROL_PATH, MESSAGE_BYTES_MAX } from '../streams/byte-stream.ts'
import { decodeControl, encodeControl } from '../wire/control-wire.ts'
import { status } from '../wire/grpc-status.ts'
import { ExitWatches } from './exit-watches.ts'

interface GrpcControlLanesOptions {
  readonly dialOptions: () => NodeDialOptions
  /** This node's inter-node port. */
  readonly port: () => number
  readonly log: Log
  /** Lets the data lanes follow the same peers. */
  readonly peersChanged: (peers: readonly Peer[]) => void
}

type Outgoing = { readonly peer: Peer; readonly redial: Redial; stream: ByteStream | undefined }
type Incoming = { readonly stream: ByteStream; readonly incarnation: number }

const ASK_STREAMS_MAX = 64

export class GrpcControlLanes implements ControlLanes {
  readonly exitWatches: ExitWatches
  readonly #options: GrpcControlLanesOptions
  readonly #outgoing = new Map<NodeId, Outgoing>()
  readonly #incoming = new Map<NodeId, Incoming>()
  #listener: ControlListener | undefined = undefined
  #watched: readonly NodeId[] = []
  #askStreams = 0

  constructor(options: GrpcControlLanesOptions) {
    this.#options = options
    this.exitWatches = new ExitWatches({ dialOptions: options.dialOptions, listener: () => this.#listener })
  }

  get listener(): ControlListener | undefined {
    return this.#listener
  }

  /** Without a listener the application is stopped, so incoming streams are closed and new ones are refused. */
  set listener(listener: ControlListener | undefined) {
    this.#listener = listener
    if (listener !== undefined) return
    this.watchExits([])
    this.exitWatches.announceStop()
    this.#dropIncoming(NOT_RUNNING_TEXT)
  }

  send(peer: NodeId, message: ControlMessage): void {
    // After a partition one direction reconnects first, so a response may have to use the stream of its request.
    const returnStream = message.kind === 'response' ? this.#incoming.get(peer)?.stream : undefined
    const stream = this.#outgoing.get(peer)?.stream ?? returnStream
    if (stream === undefined) return
    const bytes = encodeControl(message)
    if (bytes.length <= MESSAGE_BYTES_MAX) {
      stream.send(bytes)
      return
    }
    this.#options.log.error('control message is too large', { peer, kind: message.kind, bytes: bytes.length })
    // An oversized response is replaced by an error. Any other message counts as lost.
    if (message.kind === 'response') {
      stream.send(encodeControl({ kind: 'response', id: message.id, result: fail('the answer is too large') }))
    }
  }

  setPeers(peers: readonly Peer[]): void {
    const wanted = new Map(peers.map((peer) => [peer.id, peer]))
    for (const [id, { peer, redial }] of this.#outgoing) {
      const next = wanted.get(id)
      if (next !== undefined && next.host === peer.host && next.clusterPort === peer.clusterPort) continue
      this.#outgoing.delete(id)
      redial.stop()
    }
    for (const [id, peer] of wanted) {
      if (!this.#outgoing.has(id)) this.#dial(id, peer)
    }
    this.watchExits(this.#watched) // A watched peer may have a new address.
    this.#options.peersChanged(peers)
  }

  watchExits(peers: readonly NodeId[]): void {
    this.#watched = peers
    this.exitWatches.set(peers.flatMap((id) => this.#outgoing.get(id)?.peer ?? []))
  }

  isWatching(peer: NodeId): boolean {
    return this.exitWatches.isOpen(peer)
  }

  ask(address: PeerAddress, question: Question, done: (answer: Result<Answer, AskError>) => void): void {
    const { name, payload, timeoutMs, expectedId } = question
    let isOver = false
    let open: ByteStream | undefined
    const finish = (answer: Result<Answer, AskError>) => {
      if (isOver) return
      isOver = true
      clearTimeout(timer)
      dialing.cancel()
      open?.abort(status.CANCELLED, 'answered')
      done(answer)
    }
    const timer = setTimeout(() => finish(fail({ kind: 'timeout' })), timeoutMs)
    const own = this.#options.dialOptions()
    const dialing = dial({
      ...own,
      self: { ...own.self, id: question.asId ?? own.self.id },
      ...(expectedId && { expectedId }),
      address,
      path: CONTROL_PATH,
      purpose: 'ask',
      messageBytesMax: MESSAGE_BYTES_MAX,
      timeoutMs,
      listener: {
        onFailed: (error) => finish(fail(askErrorOf(error))),
        onOpen: (stream, from) => {
          open = stream
          stream.listener = {
            onMessage: (bytes) => {
              const message = decodeControl(bytes)
              if (message?.kind !== 'answer') return finish(fail({ kind: 'unreachable', text: 'not an answer' }))
              const { result } = message
              finish(result.ok ? ok({ from, payload: result.value }) : fail({ kind: 'refused', text: result.error }))
            },
            onEnd: (end) => finish(fail({ kind: 'unreachable', text: end.text })),
          }
          stream.send(encodeControl({ kind: 'ask', name, payload }))
        },
      },
    })
  }

  /** Accepts the stream on which a peer sends its control messages. */
  acceptControl(stream: ByteStream, from: PeerIdentity): void {
    const before = this.#incoming.get(from.id)
    if (before !== undefined && from.incarnation < before.incarnation) {
      stream.abort(status.ABORTED, 'a newer incarnation of that node is connected')
      return
    }
    before?.stream.abort(status.ABORTED, 'the node dialled again')
    const incoming: Incoming = { stream, incarnation: from.incarnation }
    this.#incoming.set(from.id, incoming)
    this.hurry(from.id)
    stream.listener = {
      onMessage: (bytes) => {
        if (this.#incoming.get(from.id) !== incoming) return
        const message = decodeControl(bytes)
        // Unknown messages are skipped, because a newer version may have sent them.
        if (message === undefined || message.kind === 'ask' || message.kind === 'answer') return
        this.#listener?.onMessage(from.id, message)
      },
      onEnd: () => {
        if (this.#incoming.get(from.id) === incoming) this.#incoming.delete(from.id)
      },
    }
  }

  /** Accepts a stream for a single request. */
  acceptAsk(stream: ByteStream, from: PeerIdentity): void {
    if (this.#askStreams >= ASK_STREAMS_MAX) {
      stream.abort(status.RESOURCE_EXHAUSTED, 'too many concurrent requests')
      return
    }
    this.#askStreams += 1
    stream.listener = {
      onMessage: (bytes) => {
        const message = decodeControl(bytes)
        if (message?.kind !== 'ask') return stream.abort(status.INVALID_ARGUMENT, 'not a question')
        const answer = (result: Result<Uint8Array, string>) => {
          stream.send(encodeControl({ kind: 'answer', result }))
          stream.end()
        }
        if (this.#listener === undefined) return answer(fail(NOT_RUNNING_TEXT))
        this.#listener.onAsk(from, message.name, message.payload, answer)
      },
      onEnd: () => {
        this.#askStreams -= 1
      },
    }
  }

  addressOf(peer: NodeId): PeerAddress | undefined {
    return this.#outgoing.get(peer)?.peer
  }

  /** Whether a stream is open in either direction. */
  isConnected(peer: NodeId): boolean {
    return this.#incoming.has(peer) || this.#outgoing.get(peer)?.stream !== undefined
  }

  hurry(peer: NodeId): void {
    this.#outgoing.get(peer)?.redial.hurry()
  }

  disconnect(peer: NodeId, reason: string): void {
    this.#incoming.get(peer)?.stream.abort(status.ABORTED, reason)
    this.#incoming.delete(peer)
    this.#outgoing.get(peer)?.redial.reset()
  }

  /** Closes all streams. Those to current peers are reopened with this node's present identity. */
  reset(): void {
    this.#dropIncoming('this node has a new identity')
    for (const { redial } of this.#outgoing.values()) redial.reset()
  }

  #dial(id: NodeId, peer: Peer): void {
    const { dialOptions, port } = this.#options
    const addressSearch = new AddressSearch(peer, () => {
      return { host: nodeHost(dialOptions().self.name), clusterPort: port() }
    })
    const outgoing: Outgoing = {
      peer,
      stream: undefined,
      redial: new Redial({
        peerName: peer.name,
        log: this.#options.log,
        isProbe: true,
        elsewhere: () => addressSearch.next(),
        dialOptions: () => ({
          ...dialOptions(),
          address: peer,
          expectedId: id,
          path: CONTROL_PATH,
          purpose: 'control',
          messageBytesMax: MESSAGE_BYTES_MAX,
        }),
        listener: {
          onOpen: (stream) => {
            outgoing.stream = stream
            this.exitWatches.renew(id)
            this.#listener?.onConnected(id)
            return (bytes) => {
              const message = decodeControl(bytes)
              if (message?.kind === 'response') this.#listener?.onMessage(id, message)
            }
          },
          onClosed: () => {
            outgoing.stream = undefined
            this.#listener?.onDisconnected(id, 'closed')
          },
          onFailed: (reason) => {
            // A peer whose own stream is open is running, so a firewall or a proxy has refused the connection.
            const isOneWay = reason === 'refused' && this.#incoming.has(id)
            this.#listener?.onDisconnected(id, isOneWay ? 'unreachable' : reason)
          },
        },
      }),
    }
    this.#outgoing.set(id, outgoing)
  }

  #dropIncoming(reason: string): void {
    for (const { stream } of this.#incoming.values()) stream.abort(status.UNAVAILABLE, reason)
    this.#incoming.clear()
  }
}

function askErrorOf(error: DialError): AskError {
  switch (error.kind) {
    case 'cookieMismatch':
    case 'versionMismatch':
    case 'notRunning':
    case 'otherNode':
    case 'duplicate':
      return error
    case 'tlsMismatch':
      return { kind: 'versionMismatch', text: error.text }
    default:
      return { kind: 'unreachable', text: error.text }
  }
}
