/**
 * The first four messages of every stream: hello, challenge, the dialer's proof and the listener's proof (welcome). The
 * dialer proves first, so an unauthenticated client gets nothing to guess cookies against. Each side is a state machine
 * without I/O. Everything after the handshake is trusted as far as the cookie is.
 *
 * HANDSHAKE-1 Neither side acts on anything from the other before it has verified the other's proof.
 * HANDSHAKE-2 Both proofs cover the names, ids, incarnations, purpose, versions and both nonces, so that none can be
 * altered in transit and no proof can be replayed on another stream.
 */

import type { DuplicateRefusal, PeerIdentity } from '@warren/cluster'
import { fail, type NodeId, type NodeName, ok, type Result } from '@warren/kernel'
import { warren } from '../generated/peer.js'
import { COOKIE_MISMATCH_TEXT, type Cookie } from './cookie.ts'

/**
 * The version is raised only for changes that the other end cannot skip, unlike unknown fields and message kinds. A
 * release that raises it normally keeps supporting the previous one, for rolling upgrades. Version 3 is an exception:
 * it added message heads, which nodes of version 2 cannot exchange. That does not affect ctl.
 */
const PROTOCOL_VERSION = 3
const OLDEST_VERSION = 3
const OLDEST_VERSION_OF_CTL = 2
export type Purpose = 'control' | 'data' | 'ask' | 'watch' | 'ctl'
const PURPOSES: readonly Purpose[] = ['control', 'data', 'ask', 'watch', 'ctl']

export type HandshakeError =
  | { readonly kind: 'cookieMismatch'; readonly text: string }
  | { readonly kind: 'versionMismatch'; readonly text: string }
  /** A different node has the address: the peer was reset or replaced. */
  | { readonly kind: 'wrongNode'; readonly text: string }
  | { readonly kind: 'malformed'; readonly text: string }

const SAME_VERSION_TEXT =
  'they cannot be in one cluster. Stop all nodes, then start all of them with the same version of Warren; their data stays'
const NONCE_BYTES = 32
export const STREAM_ID_BYTES = 16
/** Names have at most 384 bytes, so a genuine hello is far smaller than this. */
export const HELLO_BYTES_MAX = 4096

const { Envelope } = warren.peer

interface DialerOptions {
  readonly cookie: Cookie
  readonly purpose: Purpose
  readonly self: PeerIdentity
  /** If set, any other node is refused. */
  readonly expectedId?: NodeId
  readonly nonce: Uint8Array
}

type DialerStep =
  /** `claimed` is not verified yet. */
  | { readonly kind: 'send'; readonly message: Buffer; readonly claimed: PeerIdentity }
  | { readonly kind: 'open'; readonly peer: PeerIdentity }
  | DuplicateRefusal

export class DialerHandshake {
  readonly hello: Buffer
  readonly #options: DialerOptions
  #challenge: { readonly bytes: Uint8Array; readonly peer: PeerIdentity } | undefined = undefined

  constructor(options: DialerOptions) {
    this.#options = options
    const { purpose, self, expectedId, nonce } = options
    this.hello = encode({
      hello: { ...versionsFor(purpose), purpose, from: self, expectedId: expectedId ?? '', nonce },
    })
  }

  step(message: Uint8Array): Result<DialerStep, HandshakeError> {
    const handshake = decode(message)
    if (handshake === undefined) return fail({ kind: 'malformed', text: 'the other side speaks another protocol' })
    if (this.#challenge === undefined) return this.#challenged(message, handshake)
    const welcome = handshake.welcome?.hmac
    const { bytes, peer } = this.#challenge
    if (!welcome || !this.#options.cookie.isProof(welcome, 'listener', this.hello, bytes))
      return fail({ kind: 'cookieMismatch', text: COOKIE_MISMATCH_TEXT })
    const duplicate = handshake.welcome?.duplicate
    if (!duplicate) return ok({ kind: 'open', peer })
    return ok({ kind: 'duplicate', isCertain: duplicate.isCertain === true, text: duplicate.text ?? '' })
  }

  #challenged(message: Uint8Array, handshake: warren.peer.Handshake.$Shape): Result<DialerStep, HandshakeError> {
    const { cookie, expectedId, purpose } = this.#options
    const { challenge } = handshake
    if (!challenge || (challenge.nonce?.length ?? 0) !== NONCE_BYTES) {
      return fail({ kind: 'malformed', text: 'no challenge' })
    }
    if (!isSpoken(challenge, purpose)) return fail({ kind: 'versionMismatch', text: versionText(challenge) })
    const peer = identityOf(challenge.from)
    if (expectedId !== undefined && peer.id !== expectedId) {
      return fail({
        kind: 'wrongNode',
        text: `node ${peer.name} at that address has a different id: it was reset or replaced`,
      })
    }
    this.#challenge = { bytes: Buffer.from(message), peer } // On a data lane, `message` is valid only during this call.
    const hmac = cookie.prove('dialer', this.hello, message)
    return ok({ kind: 'send', message: encode({ proof: { hmac } }), claimed: peer })
  }
}

export type ListenerStep =
  | { readonly kind: 'send'; readonly message: Buffer }
  /** The stream is open once `message` has been sent. */
  | {
      readonly kind: 'open'
      readonly message: Buffer
      readonly peer: PeerIdentity
      readonly purpose: Purpose
      readonly id: string
    }

interface ListenerOptions {
  readonly cookie: Cookie
  readonly self: PeerIdentity
  readonly nonce: Uint8Array
}

export class ListenerHandshake {
  readonly #options: ListenerOptions
  #hello:
    | { readonly bytes: Uint8Array; readonly peer: PeerIdentity; readonly purpose: Purpose; readonly id: string }
    | undefined = undefined
  #claimedName: string | undefined = undefined
  #challenge: Buffer | undefined = undefined

  constructor(options: ListenerOptions) {
    this.#options = options
  }

  /** The dialer's unverified name, for logging a failed handshake. */
  get claimedName(): string | undefined {
    return this.#claimedName
  }

  step(message: Uint8Array): Result<ListenerStep, HandshakeError> {
    const handshake = message.length <= HELLO_BYTES_MAX ? decode(message) : undefined
    if (handshake === undefined) return fail({ kind: 'malformed', text: 'not a handshake message' })
    if (this.#hello === undefined || this.#challenge === undefined) return this.#greeted(message, handshake)
    const proof = handshake.proof?.hmac
    const { bytes, peer, purpose, id } = this.#hello
    const hmac = proof && this.#options.cookie.answer(proof, bytes, this.#challenge)
    if (!hmac) return fail({ kind: 'cookieMismatch', text: COOKIE_MISMATCH_TEXT })
    return ok({ kind: 'open', message: encode({ welcome: { hmac } }), peer, purpose, id })
  }

  #greeted(message: Uint8Array, handshake: warren.peer.Handshake.$Shape): Result<ListenerStep, HandshakeError> {
    const { self, nonce } = this.#options
    const { hello } = handshake
    if (hello?.nonce?.length !== NONCE_BYTES) return fail({ kind: 'malformed', text: 'no hello' })
    this.#claimedName = identityOf(hello.from).name
    const purpose = PURPOSES.find((known) => known === hello.purpose)
    if (!isSpoken(hello, purpose)) return fail({ kind: 'versionMismatch', text: versionText(hello) })
    if (purpose === undefined) return fail({ kind: 'malformed', text: 'unknown purpose' })
    if (hello.expectedId && hello.expectedId !== self.id) {
      return fail({
        kind: 'wrongNode',
        text: `node ${self.name} at that address has a different id: it was reset or replaced`,
      })
    }
    this.#hello = { bytes: message, peer: identityOf(hello.from), purpose, id: streamId(hello.nonce) }
    this.#challenge = encode({ challenge: { ...versionsFor(purpose), from: self, nonce } })
    return ok({ kind: 'send', message: this.#challenge })
  }
}

/** HANDSHAKE-1. This refusal can end the dialer's process, so it comes with the listener's proof. */
export function withRefusal(welcome: Buffer, { text, isCertain }: DuplicateRefusal): Buffer {
  return encode({ welcome: { ...decode(welcome)?.welcome, duplicate: { text, isCertain } } })
}

/** Derives a stream id that both ends know from the dialer's nonce. */
export function streamId(nonce: Uint8Array): string {
  return Buffer.from(nonce.subarray(0, STREAM_ID_BYTES)).toString('hex')
}

type Versions = { readonly protocolVersion?: number | null; readonly oldestVersion?: number | null }

function versionsFor(purpose: Purpose | undefined): Required<Versions> {
  const oldestVersion = purpose === 'ctl' ? OLDEST_VERSION_OF_CTL : OLDEST_VERSION
  return { protocolVersion: PROTOCOL_VERSION, oldestVersion }
}

/** Whether the version ranges of the two sides overlap. */
function isSpoken({ protocolVersion, oldestVersion }: Versions, purpose: Purpose | undefined): boolean {
  const newest = protocolVersion ?? 0
  return newest >= (versionsFor(purpose).oldestVersion ?? 0) && (oldestVersion || newest) <= PROTOCOL_VERSION
}

/** The text must make sense on both sides, because the dialer logs it or shows it to the user of ctl. */
function versionText({ protocolVersion }: Versions): string {
  const versions = `protocol version ${protocolVersion ?? 0}, the other one ${PROTOCOL_VERSION}`
  return `one node speaks ${versions}: ${SAME_VERSION_TEXT}`
}

function identityOf(identity: warren.peer.Identity.$Shape | null | undefined): PeerIdentity {
  const { id, name, incarnation, patterns, process, clusterPort, release } = identity ?? {}
  const who = { id: (id ?? '') as NodeId, name: (name ?? '') as NodeName, incarnation: incarnation ?? 0 }
  const software = { ...(patterns && { patterns }), ...(release && { release }) }
  return { ...who, ...software, ...(process && { process }), ...(clusterPort ? { clusterPort } : {}) }
}

function encode(handshake: warren.peer.Handshake.$Properties): Buffer {
  return Buffer.from(Envelope.encode({ handshake }).finish())
}

function decode(message: Uint8Array): warren.peer.Handshake.$Shape | undefined {
  try {
    const envelope = Envelope.decode(message)
    return envelope.content === 'handshake' ? envelope.handshake : undefined
  } catch {
    return undefined // The caller refuses the stream.
  }
}
