/**
 * Authenticates a client, and admits it to a vhost within the connection limits. A request ends with its `done` or with
 * `ConnectionSink.refused`. An unknown user, password, vhost or permission is looked up once more after a read barrier
 * before it is refused.
 */

import {
  type Attempt,
  type Credentials,
  disclosure,
  type LoginError,
  loginErrorText,
  mayEnter,
  type Principal,
  readCredentials,
  usesOldPassword,
} from '@warren/auth'
import { present, type Result, type VhostName } from '@warren/kernel'
import type { LimitSlot, ReachedLimit } from '@warren/resources'
import type { ConnectionSink } from './connection-sink.ts'
import type { BrokerContext } from './node/broker-context.ts'
import type { ClientTransport } from './transport/transport.ts'

/** `password` is undefined if a certificate or the node itself has established the user's identity. */
type Claim = { readonly user: string; readonly password: string | undefined }
type Login = Result<Principal, LoginError>

/** The connection that logs in. `OpenConnection` documents each member. */
interface LoginHost {
  readonly sink: ConnectionSink
  readonly mqtt: Attempt['mqtt']
  readonly uniqueId: string | undefined
  wait<Value>(start: (resume: (value: Value) => void) => void, action: (value: Value) => void): void
  recheckPermissions(): void
}

/** `ProtocolNames` documents each member. */
interface LoginProtocol {
  readonly name: string
  readonly metricsLabel: string
  readonly isExemptFromConnectionLimits?: true
}

export class ClientLogin {
  /** The SASL mechanisms that this client may use. */
  readonly mechanisms: readonly string[]
  /** The mechanism of the last attempt. */
  mechanism = ''
  /** Undefined until the client has authenticated. */
  principal: Principal | undefined = undefined
  /** The connection's place within the limits of its vhost, user and client id. The connection leaves it. */
  slot: LimitSlot | undefined = undefined
  readonly #host: LoginHost
  readonly #broker: BrokerContext
  readonly #protocol: LoginProtocol
  readonly #transport: ClientTransport
  /** The name that the client gave with its password. */
  #claimedUser = ''

  constructor(host: LoginHost, broker: BrokerContext, protocol: LoginProtocol, transport: ClientTransport) {
    this.#host = host
    this.#broker = broker
    this.#protocol = protocol
    this.#transport = transport
    const hasTls = transport.facts.tls !== undefined
    this.mechanisms =
      transport.mechanisms ?? broker.config.authMechanisms.filter((mechanism) => mechanism !== 'EXTERNAL' || hasTls)
  }

  get user(): Principal {
    return present(this.principal, 'the protocol authenticates the client first')
  }

  /** Logs in with the response to one of `mechanisms`. */
  authenticateSasl(mechanism: string, response: Uint8Array, done: () => void): void {
    this.mechanism = mechanism
    if (!this.mechanisms.includes(mechanism)) {
      this.#host.sink.refused({
        kind: 'loginRefused',
        mechanism,
        reason: `unknownMechanism: ${mechanism}`,
        delaysClose: true,
      })
      return
    }
    if (mechanism === 'EXTERNAL') {
      this.authenticateByCertificate(done)
      return
    }
    const credentials = readCredentials(mechanism, Buffer.from(response))
    if (credentials.ok) this.authenticate(mechanism, credentials.value, done)
    else {
      const delaysClose = credentials.error.kind !== 'wrongFieldType'
      const reason = delaysClose
        ? `${credentials.error.kind}: ${mechanism}`
        : 'AMQPLAIN: LOGIN and PASSWORD have to be longstr'
      this.#host.sink.refused({ kind: 'loginRefused', mechanism, reason, delaysClose })
    }
  }

  /** Logs in with a password. `mechanism` appears in lists and logs. */
  authenticate(mechanism: string, { user, password }: Credentials, done: () => void): void {
    const { insider, trustedUser } = this.#transport
    this.mechanism = mechanism
    this.#claimedUser = user
    if (insider?.name === user) this.#decided({ ok: true, value: insider }, done)
    else this.#logIn({ user, password: user === trustedUser ? undefined : password }, false, done)
  }

  /** Logs in as the user of the client's certificate, which the listener has verified. */
  authenticateByCertificate(done: () => void): void {
    this.mechanism = 'EXTERNAL'
    const certificate = this.#transport.facts.tls?.peer
    if (certificate?.userName !== undefined) {
      this.#logIn({ user: certificate.userName, password: undefined }, false, done)
      return
    }
    const reason = certificate === undefined ? 'connection peer presented no TLS (x.509) certificate' : 'no name found'
    this.#refuseLogin('', `EXTERNAL login refused: ${reason}`)
  }

  /** Continues as a user whom `Broker.login` or `Broker.admit` has authenticated. */
  assumeUser(mechanism: string, principal: Principal): void {
    this.mechanism = mechanism
    this.principal = principal
  }

  get usesOldPassword(): boolean {
    return this.principal !== undefined && usesOldPassword(this.#broker.metadata.current, this.principal)
  }

  get hasExpiredToken(): boolean {
    return this.principal?.permissions?.hasExpired === true
  }

  /** Replaces an expiring token. For a password any secret is accepted, as in RabbitMQ. */
  renewSecret(secret: string, done: () => void): void {
    const { permissions } = this.user
    const renewed = (): void => {
      done()
      this.#host.recheckPermissions()
    }
    if (permissions === undefined) renewed()
    else {
      this.#host.wait<string | undefined>(
        (resume) => permissions.renew(secret, resume),
        (reason) => (reason === undefined ? renewed() : this.#host.sink.refused({ kind: 'secretRefused', reason })),
      )
    }
  }

  /**
   * Like `renewSecret`, for a new response to the SASL mechanism of the login. A password of the internal database is
   * verified again. `done` receives false, and nothing changes, if the response names another user.
   */
  reauthenticate(response: Uint8Array, done: (isSameUser: boolean) => void): void {
    const { name, permissions } = this.user
    const credentials = readCredentials(this.mechanism, Buffer.from(response))
    // A token names its user itself, and its backend compares the two.
    if (credentials.ok && ![name, this.#claimedUser].includes(credentials.value.user)) done(false)
    else if (credentials.ok && permissions !== undefined) this.renewSecret(credentials.value.password, () => done(true))
    else
      this.authenticateSasl(this.mechanism, response, () => {
        done(true)
        this.#host.recheckPermissions()
      })
  }

  /** Calls `done` if the authenticated user may enter the vhost, and the connection has a slot within its limits. */
  admit(vhost: VhostName, done: () => void): void {
    this.#checkAccess(vhost, false, done)
  }

  #logIn(claim: Claim, isFresh: boolean, done: () => void): void {
    const { authenticator, metadata, logins } = this.#broker
    const { peerHost } = this.#transport.facts
    const { user, password } = claim
    if (logins !== undefined) {
      this.#host.wait<Login>(
        (resume) => logins.logIn({ user, password, peerHost, mqtt: this.#host.mqtt }, resume),
        (login) => this.#decided(login, done),
      )
      return
    }
    const login =
      password === undefined
        ? authenticator.admit(metadata.current, user, peerHost)
        : authenticator.login(metadata.current, { user, password }, peerHost)
    const mayBeStale = !login.ok && (login.error.kind === 'unknownUser' || login.error.kind === 'wrongPassword')
    if (mayBeStale && !isFresh) this.#refresh(() => this.#logIn(claim, true, done))
    else this.#decided(login, done)
  }

  #decided(login: Login, done: () => void): void {
    if (!login.ok) {
      this.#refuseLogin(
        login.error.user,
        loginErrorText(this.mechanism, login.error),
        login.error.kind === 'loopbackOnly',
      )
      return
    }
    const { authenticator, counters, clock, config } = this.#broker
    const user = login.value.name
    if (this.#transport.isRelayed === true && config.loopbackUsers.includes(user)) {
      const reason = loginErrorText(this.mechanism, authenticator.addressError(user))
      this.#refuseLogin(
        user,
        `${reason}, not through an HTTP proxy or from a page whose origin is not in allow_origins`,
      )
      return
    }
    counters.loggedIn(this.#protocol.metricsLabel, user, clock.wallMs())
    this.principal = this.#transport.trustedUser === undefined ? login.value : withoutManagementTags(login.value)
    this.#recordLogin(user, undefined)
    done()
  }

  #refuseLogin(user: string, reason: string, isLoopbackOnly = false): void {
    const { counters, failedLogins, clock } = this.#broker
    this.#recordLogin(user, reason)
    counters.loginsOf(this.#protocol.metricsLabel).failed += 1
    const delaysClose = failedLogins.note(this.#transport.facts.peerHost, clock.nowMs())
    this.#host.sink.refused({ kind: 'loginRefused', mechanism: this.mechanism, reason, delaysClose, isLoopbackOnly })
  }

  #recordLogin(user: string, problem: string | undefined): void {
    const { peerHost, peerPort } = this.#transport.facts
    const peer = `${peerHost}:${peerPort}`
    this.#broker.noteLogin({ protocol: this.#protocol.name, user, peer, mechanism: this.mechanism, problem })
  }

  #checkAccess(vhost: VhostName, isFresh: boolean, done: () => void): void {
    const { current: metadata } = this.#broker.metadata
    const isAllowed = mayEnter(metadata, this.user, vhost)
    const exists = metadata.vhost(vhost) !== undefined
    if (exists && isAllowed) this.#checkLimits(vhost, done)
    else if (!isFresh) this.#refresh(() => this.#checkAccess(vhost, true, done))
    else if (!exists) this.#host.sink.refused({ kind: 'noSuchVhost', vhost })
    else {
      const disclosed = disclosure(this.user, vhost, { kind: 'vhost' })
      this.#host.sink.refused({ kind: 'vhostAccessRefused', vhost, user: this.user.name, ...disclosed })
    }
  }

  #checkLimits(vhost: VhostName, done: () => void): void {
    if (this.#protocol.isExemptFromConnectionLimits === true) {
      done()
      return
    }
    const user = this.user.name
    const { uniqueId: id } = this.#host
    const slot = this.#broker.connectionLimiter.createSlot([
      ...(id === undefined
        ? []
        : [{ what: 'connections', kind: 'client', name: JSON.stringify([vhost, id]) } as const]),
      { what: 'connections', kind: 'vhost', name: vhost },
      { what: 'connections', kind: 'user', name: user },
    ])
    this.slot = slot
    const decided = (full: ReachedLimit | undefined): void => {
      if (full === undefined) done()
      else if (full.scope.kind === 'client') this.#host.sink.refused({ kind: 'clientIdInUse', id: id ?? '', vhost })
      else if (full.scope.kind === 'vhost')
        this.#host.sink.refused({ kind: 'vhostConnectionLimit', vhost, user, max: full.max })
      else this.#host.sink.refused({ kind: 'userConnectionLimit', user, max: full.max })
    }
    if (slot.enterIfUnlimited()) done()
    else this.#host.wait((resume) => slot.enter(resume), decided)
  }

  /** Runs `action` after a read barrier, and after the user's backend has answered its open questions. */
  #refresh(action: () => void): void {
    const permissions = this.principal?.permissions
    this.#host.wait<void>(
      (resume) =>
        this.#broker.metadata.barrier(() => (permissions === undefined ? resume() : permissions.settle(resume))),
      action,
    )
  }
}

/** A policymaker can name any user in a shovel, and must not gain an administrator's access to internal queues. */
function withoutManagementTags(principal: Principal): Principal {
  return { ...principal, tags: principal.tags.filter((tag) => tag === 'impersonator') }
}
