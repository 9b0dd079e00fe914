/**
 * From connection.start to connection.open-ok, as a state machine over methods. It waits only for the metadata: a user,
 * password, vhost or permission that is not there is looked for once more behind a barrier before it is refused.
 */

import {
  type AuthChain,
  type Credentials,
  type FullPlace,
  type LimitSlot,
  type LoginError,
  loginErrorText,
  mayEnter,
  type Principal,
  readCredentials,
} from '@warren/broker'
import {
  AmqpError,
  EMPTY_TABLE,
  type FieldTable,
  type Method,
  methodClassId,
  methodNumber,
  ReplyCode,
  tableLookup,
  unexpectedConnectionMethod,
} from '@warren/codec'
import type { Result, UserName, VhostName } from '@warren/kernel'
import type { Transport } from '@warren/session'
import type { BrokerContext } from '../../broker-context.ts'
import { connectionLimitReached } from '../../errors/limit-errors.ts'
import { serverProperties } from './server-properties.ts'
import { negotiate, type Tuning } from './tuning.ts'

export type HandshakeState = 'starting' | 'tuning' | 'opening' | 'done'

/** What the handshake needs of its connection. */
export interface HandshakeHost {
  readonly peerHost: string
  reply(method: Method): void
  /** Runs `action` once `until` has called back; frames that follow wait. */
  pause(until: (resume: () => void) => void, action: () => void): void
  /** Frames may be this large from now on. */
  tuned(tuning: Tuning): void
  opened(): void
  /** Closes without a word after a pause: a brake on guessing. */
  refuseSilently(reason: string): void
}

/** `isVouched`: it is known already that this is the user. */
type Claim = Credentials & { readonly isVouched: boolean }

const NOBODY: Principal = { name: '' as UserName, tags: [] }

export class Handshake {
  state: HandshakeState = 'starting'
  principal: Principal = NOBODY
  vhost = '' as VhostName // None before connection.open.
  mechanism = ''
  clientProperties: FieldTable = EMPTY_TABLE
  tuning: Tuning
  readonly #broker: BrokerContext
  readonly #host: HandshakeHost
  readonly #transport: Pick<Transport, 'facts' | 'vouchedUser' | 'insider'>
  /** That this client may log in by. */
  readonly #mechanisms: readonly string[]
  #stay: LimitSlot | undefined = undefined

  constructor(
    broker: BrokerContext,
    host: HandshakeHost,
    transport: Pick<Transport, 'facts' | 'vouchedUser' | 'insider'>,
  ) {
    this.#broker = broker
    this.#host = host
    this.#transport = transport
    const { channelMax, frameMax, heartbeatSeconds, authMechanisms } = broker.config
    const hasTls = transport.facts.tls !== undefined
    this.#mechanisms = authMechanisms.filter((mechanism) => mechanism !== 'EXTERNAL' || hasTls)
    this.tuning = { channelMax, frameMax, heartbeatSeconds }
  }

  /** Empty before login. */
  get user(): UserName {
    return this.principal.name
  }

  /** The connection ends, and counts no more. Idempotent. */
  leave(): void {
    this.#stay?.leave()
  }

  /** Whether the client said that it has this capability. */
  isCapable(name: string): boolean {
    const capabilities = tableLookup(this.clientProperties, 'capabilities')
    if (capabilities?.type !== 'table') return false
    const capability = tableLookup(capabilities.value, name)
    return capability?.type === 'bool' && capability.value
  }

  begin(): void {
    const { metadata, config } = this.#broker
    this.#host.reply({
      kind: 'connection.start',
      versionMajor: 0,
      versionMinor: 9,
      serverProperties: serverProperties(config, metadata.metadata.clusterName),
      mechanisms: this.#mechanisms.join(' '),
      locales: 'en_US',
    })
  }

  /** Throws what is not due. */
  receive(method: Method): void {
    if (this.state === 'starting' && method.kind === 'connection.start-ok') {
      this.clientProperties = method.clientProperties
      this.mechanism = method.mechanism
      this.#authenticate(method.mechanism, method.response)
    } else if (this.state === 'tuning' && method.kind === 'connection.tune-ok') {
      const { channelMax, frameMax, heartbeat } = method
      const tuned = negotiate(this.tuning, { channelMax, frameMax, heartbeatSeconds: heartbeat })
      if (!tuned.ok) throw tuned.error
      this.tuning = tuned.value
      this.state = 'opening'
      this.#host.tuned(tuned.value)
    } else if (this.state === 'opening' && method.kind === 'connection.open') {
      this.#open(method.virtualHost as VhostName, false) // Only looked up: an unknown one is no vhost.
    } else {
      throw unexpectedConnectionMethod(this.state).withMethod(methodClassId(method.kind), methodNumber(method.kind))
    }
  }

  #authenticate(mechanism: string, response: Uint8Array): void {
    if (!this.#mechanisms.includes(mechanism)) {
      this.#host.refuseSilently(`unknownMechanism: ${mechanism}`)
      return
    }
    if (mechanism === 'EXTERNAL') {
      this.#authenticateByCertificate()
      return
    }
    const credentials = readCredentials(mechanism, Buffer.from(response))
    if (credentials.ok) this.#logIn({ ...credentials.value, isVouched: this.#isVouched(credentials.value) }, false)
    else if (credentials.error.kind === 'wrongFieldType')
      this.#refuse('AMQPLAIN: LOGIN and PASSWORD have to be longstr')
    else this.#host.refuseSilently(`${credentials.error.kind}: ${credentials.error.mechanism}`)
  }

  /** The platform has verified it: a port that asks for none has none. */
  #authenticateByCertificate(): void {
    const certificate = this.#transport.facts.tls?.peer
    if (certificate?.userName !== undefined) {
      this.#logIn({ user: certificate.userName, password: '', isVouched: true }, false)
      return
    }
    const reason = certificate === undefined ? 'connection peer presented no TLS (x.509) certificate' : 'no name found'
    this.#fail('', `EXTERNAL login refused: ${reason}`)
  }

  #isVouched({ user }: Credentials): boolean {
    return this.#transport.vouchedUser === user
  }

  #logIn(credentials: Claim, isFresh: boolean): void {
    const { authenticator, metadata, logins } = this.#broker
    const { peerHost } = this.#host
    const { insider } = this.#transport
    if (insider?.name === credentials.user) {
      this.#decided({ ok: true, value: insider })
      return
    }
    // Who is vouched for inside the process is a user of the metadata, whoever else has that name.
    if (logins !== undefined && this.#transport.vouchedUser === undefined) {
      this.#askBackends(logins, credentials)
      return
    }
    const login = credentials.isVouched
      ? authenticator.admit(metadata.metadata, credentials.user, peerHost)
      : authenticator.login(metadata.metadata, credentials, peerHost)
    const isPerhapsStale = !login.ok && (login.error.kind === 'unknownUser' || login.error.kind === 'wrongPassword')
    if (isPerhapsStale && !isFresh) this.#refresh(() => this.#logIn(credentials, true))
    else this.#decided(login)
  }

  #askBackends(logins: AuthChain, { user, password, isVouched }: Claim): void {
    const attempt = { user, password: isVouched ? undefined : password, peerHost: this.#host.peerHost }
    let decision: Result<Principal, LoginError> | undefined
    const ask = (resume: () => void): void =>
      logins.logIn(attempt, (found) => {
        decision = found
        resume()
      })
    this.#host.pause(ask, () => {
      if (decision !== undefined) this.#decided(decision)
    })
  }

  #decided(login: Result<Principal, LoginError>): void {
    if (!login.ok) {
      this.#fail(login.error.user, loginErrorText(this.mechanism, login.error))
      return
    }
    this.#broker.counters.loggedIn('amqp091', login.value.name, this.#broker.clock.wallMs())
    this.principal = login.value
    this.#note(this.user, undefined)
    this.state = 'tuning'
    const { channelMax, frameMax, heartbeatSeconds } = this.tuning
    this.#host.reply({ kind: 'connection.tune', channelMax, frameMax, heartbeat: heartbeatSeconds })
  }

  /** connection.update-secret: a new token in place of one that ends. Passwords do not, so there any is taken (RabbitMQ). */
  renewSecret(secret: Uint8Array): void {
    const { rights } = this.principal
    if (rights === undefined) {
      this.#host.reply({ kind: 'connection.update-secret-ok' })
      return
    }
    let problem: string | undefined
    const renew = (resume: () => void): void =>
      rights.renew(Buffer.from(secret).toString(), (found) => {
        problem = found
        resume()
      })
    this.#host.pause(renew, () => {
      if (problem !== undefined) throw new AmqpError(ReplyCode.notAllowed, `the new secret was refused: ${problem}`)
      this.#host.reply({ kind: 'connection.update-secret-ok' })
    })
  }

  #note(user: string, problem: string | undefined): void {
    const { peerHost, peerPort } = this.#transport.facts
    const peer = `${peerHost}:${peerPort}`
    this.#broker.noteLogin?.({ protocol: 'amqp', user, peer, mechanism: this.mechanism, problem })
  }

  #fail(user: string, reason: string): void {
    this.#note(user, reason)
    const { counters, failedLogins, clock } = this.#broker
    counters.logins.amqp091.failed += 1
    // An address that tries one password after the other is told nothing, and waits.
    if (failedLogins.note(this.#host.peerHost, clock.nowMs())) this.#host.refuseSilently(reason)
    else this.#refuse(reason)
  }

  #refuse(reason: string): void {
    if (!this.isCapable('authentication_failure_close')) {
      this.#host.refuseSilently(reason)
      return
    }
    this.#broker.log.error(reason, { peer: this.#host.peerHost })
    throw new AmqpError(
      ReplyCode.accessRefused,
      `Login was refused using authentication mechanism ${this.mechanism}. For details see the broker logfile.`,
      { scope: 'connection' },
    )
  }

  #open(vhost: VhostName, isFresh: boolean): void {
    const { metadata } = this.#broker.metadata
    const error = openError(
      metadata.vhost(vhost) === undefined,
      !mayEnter(metadata, this.principal, vhost),
      vhost,
      this.user,
    )
    if (error === undefined) {
      this.#enter(vhost)
    } else if (isFresh) {
      throw error
    } else {
      this.#refresh(() => this.#open(vhost, true))
    }
  }

  /** As one of the connections that the vhost and the user may have. */
  #enter(vhost: VhostName): void {
    const stay = this.#broker.connectionLimiter.arrive([
      { what: 'connections', kind: 'vhost', name: vhost },
      { what: 'connections', kind: 'user', name: this.user },
    ])
    this.#stay = stay
    if (stay.enterFreely()) {
      this.#entered(vhost)
      return
    }
    let reached: FullPlace | undefined
    const asked = (resume: () => void): void => {
      stay.enter((full) => {
        reached = full
        resume()
      })
    }
    this.#host.pause(asked, () => {
      if (reached !== undefined) throw connectionLimitReached(reached, vhost, this.user)
      this.#entered(vhost)
    })
  }

  #entered(vhost: VhostName): void {
    this.vhost = vhost
    this.state = 'done'
    this.#host.reply({ kind: 'connection.open-ok' })
    this.#host.opened()
  }

  /** Behind a barrier. */
  #refresh(action: () => void): void {
    const { rights } = this.principal
    const catchUp = (resume: () => void): void =>
      this.#broker.metadata.barrier(() => (rights === undefined ? resume() : rights.settle(resume)))
    this.#host.pause(catchUp, action)
  }
}

function openError(isAbsent: boolean, isRefused: boolean, vhost: string, user: string): AmqpError | undefined {
  const method = { classId: 10, methodId: 40 }
  if (isAbsent) return new AmqpError(ReplyCode.notAllowed, `vhost ${vhost} not found`, method)
  if (!isRefused) return undefined
  return new AmqpError(ReplyCode.notAllowed, `access to vhost '${vhost}' refused for user '${user}'`, method)
}
