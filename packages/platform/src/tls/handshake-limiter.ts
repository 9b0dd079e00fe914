/**
 * Bounds the TLS handshakes in progress, each of which lasts until the node has answered the client's login. The node
 * may sign faster than a later step completes, for example on an overloaded client host or LDAP server. All clients
 * then advance together, time out together, and retry, so that none ever connects.
 *
 * TLSLIMIT-1 An address has no bound until many of its clients in a row have given up after the node's signature. So
 * distant clients, health checks and refused logins delay no client.
 * TLSLIMIT-2 The bound starts low, and grows with each answered login. It ends with the address's last handshake.
 * TLSLIMIT-3 The bound delays a client for at most `DELAY_MS_MAX`, because all clients of a proxy share its address.
 */
import type { Clock } from '@warren/kernel'
import { WaitingList } from './waiting-list.ts'

/** A health check, or a client that rejects the certificate, closes sooner. No connect timeout is this short. */
const GIVE_UP_MS_MIN = 250
/** More than occurs by chance among clients that do log in. */
const GIVE_UPS_MAX = 8
/** Keeps a thread busy while the earlier logins make their round trips on a local network. */
const LIMIT_MIN = 4
/** The bound grows by half in the time of one login, so it overshoots little before the next clients give up. */
const GROWTH_PER_LOGIN = 0.5
/** A client that is still connected after this long has a timeout that leaves it time for a slow login. */
const DELAY_MS_MAX = 5_000

/** One client's place. Only the first call of `answered` or `closed` has an effect. */
export interface HandshakeSlot {
  /** The node computes the client's handshake now. */
  readonly begun: () => void
  /** The node has accepted or refused the client. */
  readonly answered: () => void
  readonly closed: () => void
}

interface Source {
  readonly address: string
  readonly delayed: WaitingList<Client>
  limit: number
  admittedCount: number
  /** The clients that have given up since the last answered login. */
  giveUpCount: number
}

interface Client {
  readonly source: Source
  readonly admitted: () => void
  state: 'delayed' | 'admitted' | 'left'
  timer: NodeJS.Timeout | undefined
  begunAtMs: number | undefined
}

export class HandshakeLimiter {
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #sources = new Map<string, Source>()

  constructor(clock: Pick<Clock, 'nowMs'>) {
    this.#clock = clock
  }

  /** Calls `admitted`, possibly before it returns, unless the client closes first. */
  enter(address: string, admitted: () => void): HandshakeSlot {
    const source = this.#sources.getOrInsertComputed(address, newSource)
    const client: Client = { source, admitted, state: 'delayed', timer: undefined, begunAtMs: undefined }
    if (source.admittedCount < source.limit) this.#admit(client)
    else {
      source.delayed.add(client, this.#clock.nowMs())
      client.timer = setTimeout(() => this.#admit(client), DELAY_MS_MAX).unref()
    }
    return {
      begun: () => {
        client.begunAtMs = this.#clock.nowMs()
      },
      answered: () => this.#leave(client, 'answered'),
      closed: () => this.#leave(client, 'closed'),
    }
  }

  #admit(client: Client): void {
    endDelay(client)
    client.state = 'admitted'
    client.source.admittedCount += 1
    client.admitted()
  }

  #leave(client: Client, outcome: 'answered' | 'closed'): void {
    const { source, state, begunAtMs } = client
    if (state === 'left') return
    client.state = 'left'
    if (state === 'admitted') source.admittedCount -= 1
    else endDelay(client)

    const nowMs = this.#clock.nowMs()
    if (outcome === 'answered') {
      source.giveUpCount = 0
      source.limit += GROWTH_PER_LOGIN
    } else if (begunAtMs !== undefined && nowMs - begunAtMs >= GIVE_UP_MS_MIN) {
      source.giveUpCount += 1
      if (source.giveUpCount >= GIVE_UPS_MAX) source.limit = LIMIT_MIN
    }

    while (source.admittedCount < source.limit) {
      const next = source.delayed.takeNext(nowMs)
      if (next === undefined) break
      this.#admit(next)
    }
    if (source.admittedCount === 0) this.#sources.delete(source.address)
  }
}

function newSource(address: string): Source {
  return { address, delayed: new WaitingList(), limit: Number.POSITIVE_INFINITY, admittedCount: 0, giveUpCount: 0 }
}

function endDelay(client: Client): void {
  clearTimeout(client.timer)
  client.source.delayed.remove(client)
}
