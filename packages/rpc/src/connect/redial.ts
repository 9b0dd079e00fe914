/** Maintains one stream to one peer, and reconnects with exponential backoff after it fails or ends. */

import type { DisconnectReason, PeerAddress, PeerIdentity } from '@warren/cluster'
import type { Log } from '@warren/kernel'
import type { ByteStream, StreamEnd } from '../streams/byte-stream.ts'
import { type DialError, type Dialing, type DialOptions, dial } from './dial.ts'

interface RedialListener {
  /** Returns the handler for the stream's messages. */
  onOpen(stream: ByteStream, peer: PeerIdentity, id: string): (message: Buffer) => void
  /** Called when an open stream has ended. */
  onClosed(end: StreamEnd): void
  onFailed(reason: DisconnectReason): void
}

interface RedialOptions {
  readonly dialOptions: () => Omit<DialOptions, 'listener' | 'timeoutMs'>
  /** Used in log lines. */
  readonly peerName: string
  /** Undefined if another stream to the same peer already logs the failures. */
  readonly log: Log | undefined
  readonly listener: RedialListener
  /** Redials at once when the stream ends, because the outcome tells whether the peer's process has exited. */
  readonly isProbe?: boolean
  /** Returns another address to try after several consecutive failures. */
  readonly elsewhere?: () => Promise<PeerAddress | undefined>
}

const BACKOFF_MS_MIN = 100
const BACKOFF_MS_MAX = 1000 // A restarted node is connected within a second.
/**
 * The delays of a probe's first attempts. The first attempt heals a reset, and its failure is not reported: a live peer
 * that refuses connections gets until the second one to reconnect from its side. Further attempts follow quickly,
 * because an exiting process may close its port after its connections.
 */
const PROBE_DELAYS_MS = [0, 10, 10, 20, 40]
/** A stream that ends right after each opening must not be redialled in a tight loop. */
const PROBE_INTERVAL_MS = 1000
const DIAL_TIMEOUT_MS = 5000
/**
 * A node that is joining or was reset briefly responds with its former id, so this is logged only after some seconds.
 */
const WRONG_NODE_ATTEMPTS = 8
/** A restarting node is usually back after this many attempts. */
const FAILURES_BEFORE_SEARCH = 3
const SEARCH_TIMEOUT_MS = 2000

export class Redial {
  readonly #options: RedialOptions
  #dialing: Dialing | undefined = undefined
  #stream: ByteStream | undefined = undefined
  #timer: NodeJS.Timeout | undefined = undefined
  #backoffMs = BACKOFF_MS_MIN
  /** The number of attempts since the probe began. Infinite if no probe is in progress. */
  #probeAttempts = Number.POSITIVE_INFINITY
  #probedAtMs = Number.NEGATIVE_INFINITY
  /** The last logged failure. A line is logged per change, not per retry. */
  #logged: DialError['kind'] | undefined = undefined
  /** Consecutive attempts at which a node with another id responded. */
  #wrongNodes = 0
  #isStopped = false
  /** Failed attempts since the stream was last open. */
  #failures = 0
  /** The attempt at another address, which runs alongside those at the usual one. */
  #search: { dialing: Dialing | undefined } | undefined = undefined

  constructor(options: RedialOptions) {
    this.#options = options
    this.#dial()
  }

  /** Aborts the open stream, if any, which causes a reconnection. */
  reset(): void {
    this.#stream?.abort(1, 'reset')
  }

  /** Skips the backoff, because the peer has just connected to this node and is therefore running. */
  hurry(): void {
    this.#backoffMs = BACKOFF_MS_MIN
    if (this.#timer === undefined || this.#isStopped) return
    clearTimeout(this.#timer)
    this.#dial()
  }

  stop(): void {
    this.#isStopped = true
    clearTimeout(this.#timer)
    this.#dialing?.cancel()
    this.#endSearch()
    this.#stream?.abort(1, 'stopped')
    this.#stream = undefined
  }

  #dial(): void {
    this.#timer = undefined
    this.#dialing = dial({
      ...this.#options.dialOptions(),
      timeoutMs: DIAL_TIMEOUT_MS,
      listener: {
        onOpen: (stream, peer, id) => this.#opened(stream, peer, id),
        onFailed: (error) => this.#failed(error),
      },
    })
  }

  /** Tries another address. The handshake verifies that the node there is the expected peer. */
  async #tryOtherAddress(): Promise<void> {
    const { elsewhere, dialOptions } = this.#options
    if (elsewhere === undefined || this.#search !== undefined) return
    const search: { dialing: Dialing | undefined } = { dialing: undefined }
    this.#search = search
    const address = await elsewhere()
    if (this.#search !== search) return // Dialling has stopped or succeeded meanwhile.
    if (address === undefined) return this.#endSearch()
    const options = dialOptions()
    search.dialing = dial({
      ...options,
      // A failure at a guessed address says nothing about the peer's process.
      ...(options.check && { check: { ...options.check, onFailed: () => {} } }),
      address,
      tlsHost: options.tlsHost ?? options.address.host,
      timeoutMs: SEARCH_TIMEOUT_MS,
      listener: {
        onOpen: (stream, peer, id) => {
          clearTimeout(this.#timer)
          this.#timer = undefined
          this.#dialing?.cancel()
          this.#options.log?.info('node found at a new port', {
            node: this.#options.peerName,
            port: address.clusterPort,
          })
          this.#opened(stream, peer, id)
        },
        onFailed: () => this.#endSearch(),
      },
    })
  }

  #endSearch(): void {
    this.#search?.dialing?.cancel()
    this.#search = undefined
  }

  #opened(stream: ByteStream, peer: PeerIdentity, id: string): void {
    this.#endSearch()
    this.#failures = 0
    this.#backoffMs = BACKOFF_MS_MIN
    this.#logged = undefined
    this.#wrongNodes = 0
    this.#stream = stream
    const onMessage = this.#options.listener.onOpen(stream, peer, id)
    stream.listener = {
      onMessage,
      onEnd: (end) => {
        this.#stream = undefined
        if (this.#isStopped) return
        this.#options.listener.onClosed(end)
        this.#beginProbe()
        this.#scheduleDial()
      },
    }
  }

  #beginProbe(): void {
    const nowMs = performance.now()
    const isDue = this.#options.isProbe === true && nowMs - this.#probedAtMs >= PROBE_INTERVAL_MS
    this.#probeAttempts = isDue ? 0 : Number.POSITIVE_INFINITY
    if (isDue) this.#probedAtMs = nowMs
  }

  #failed(error: DialError): void {
    if (this.#isStopped) return
    if (this.#probeAttempts <= PROBE_DELAYS_MS.length) {
      if (this.#probeAttempts > 1) this.#options.listener.onFailed(reasonOf(error))
      this.#scheduleDial()
      return
    }
    this.#wrongNodes = error.kind === 'wrongNode' ? this.#wrongNodes + 1 : 0
    if (this.#wrongNodes === 0 || this.#wrongNodes >= WRONG_NODE_ATTEMPTS) this.#logOnce(error)
    this.#options.listener.onFailed(reasonOf(error))
    this.#failures += 1
    if (this.#failures >= FAILURES_BEFORE_SEARCH) void this.#tryOtherAddress()
    this.#scheduleDial()
  }

  #scheduleDial(): void {
    if (this.#isStopped) return
    const delayMs = PROBE_DELAYS_MS[this.#probeAttempts] ?? this.#backOff()
    this.#probeAttempts += 1
    this.#timer = setTimeout(() => this.#dial(), delayMs)
  }

  #backOff(): number {
    // Jitter keeps nodes that lost each other from dialling at the same moments.
    const delayMs = this.#backoffMs * (0.5 + Math.random() / 2)
    this.#backoffMs = Math.min(this.#backoffMs * 2, BACKOFF_MS_MAX)
    return delayMs
  }

  #logOnce(error: DialError): void {
    if (this.#logged === error.kind || this.#options.log === undefined) return
    this.#logged = error.kind
    const { log, peerName } = this.#options
    const fields = { node: peerName, reason: error.text }
    if (error.kind === 'cookieMismatch') log.error(`connection to node ${peerName} rejected: cookie mismatch`)
    else if (isRejected(reasonOf(error))) log.error('connection to node rejected', fields)
    else log.info('node cannot be reached', fields)
  }
}

/** Whether a server responded at the address, but the handshake failed. */
function isRejected(reason: DisconnectReason): boolean {
  return reason === 'rejected' || reason === 'unauthenticated' || reason === 'otherVersion'
}

function reasonOf(error: DialError): DisconnectReason {
  switch (error.kind) {
    case 'refused':
    case 'notRunning':
      return 'refused'
    case 'versionMismatch':
      return 'otherVersion'
    case 'cookieMismatch':
    case 'tlsMismatch':
      return 'unauthenticated'
    case 'wrongNode':
    case 'otherNode':
    case 'notWarren':
    case 'malformed':
      return 'rejected'
    case 'unknownHost':
    case 'noAnswer':
    case 'duplicate':
      return 'unreachable'
  }
}
