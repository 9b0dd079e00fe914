/** One connection to an LDAP server. It never reconnects: the pool replaces a connection that has been closed. */
import { isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { LdapConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import { outgoingContext } from '@warren/platform'
import {
  BusyError,
  Client,
  type DN,
  type Entry,
  EqualityFilter,
  InsufficientAccessError,
  InvalidDNSyntaxError,
  NoSuchObjectError,
  PresenceFilter,
  ResultCodeError,
  type SearchOptions,
  UnavailableError,
} from 'ldapts'
import { type Identity, openSocket } from './ldap-socket.ts'
import type { Directory, SearchScope } from './query.ts'
import { ResponseFilter } from './response-filter.ts'

const ENTRIES_MAX = 1_000
const ANY = new PresenceFilter({ attribute: 'objectClass' })
/** Requests no attributes (RFC 4511 §4.5.1.8). */
const NO_ATTRIBUTES = '1.1'
/** The result code for an entry that another server holds (RFC 4511 §4.1.10). ldapts has no error class for it. */
const REFERRAL = 10

export interface Login {
  readonly dn: string
  readonly password: string
}

export interface ServerOptions {
  readonly url: string
  readonly config: LdapConfig
  /** Called with the base of each search that the server refers to another server. */
  readonly onReferral: (base: string) => void
}

/** The server has not answered a request, so another server may. */
export class ServerFailure extends Error {}

export class LdapConnection implements Directory {
  readonly #client: Client
  readonly #responses: ResponseFilter
  readonly #onReferral: ServerOptions['onReferral']
  readonly #socket: Socket
  #isAnonymous = true

  private constructor({ url, config: { timeoutMs }, onReferral }: ServerOptions, socket: Socket, identity: Identity) {
    this.#onReferral = onReferral
    this.#socket = socket
    let isTaken = false
    // After a disconnect ldapts would reconnect on its own, without StartTLS and without the bind.
    const take = (): Socket => {
      if (isTaken || socket.readyState !== 'open') throw new Error('the connection was closed')
      isTaken = true
      return socket
    }
    const secure = (port: number | { readonly socket: Socket }): Socket => {
      if (typeof port === 'number') return take()
      // Unencrypted bytes would become the start of the first encrypted response. The filter hides them from ldapts.
      if (this.#responses.hasPartialMessage) throw new Error('unexpected data before the TLS handshake')
      return connectTls({ ...identity, socket: port.socket })
    }
    this.#client = new Client({
      url,
      timeout: timeoutMs,
      connectTimeout: timeoutMs, // The socket is already connected, but this also limits the handshake after StartTLS.
      strictDN: false,
      // ldapts declares all overloads of Node's functions, but calls them only as above.
      createConnection: take,
      createSecureConnection: secure as typeof connectTls,
    })
    // ldapts has no hook for received data, so its private handler is wrapped. A test fails if that stops working.
    this.#responses = new ResponseFilter(Reflect.get(this.#client, 'socketDataHandler'))
    Reflect.set(this.#client, 'socketDataHandler', (chunk: Buffer) => {
      try {
        this.#responses.receive(chunk)
      } catch (error) {
        this.#socket.destroy(new Error(`malformed response: ${errorMessage(error)}`))
      }
    })
  }

  /** Connects, and binds unless `login` is undefined. The TLS files are read each time, because they may be renewed. */
  static async open(server: ServerOptions, login: Login | undefined): Promise<LdapConnection> {
    const { startsTls, tls } = server.config
    const context = startsTls || server.url.startsWith('ldaps:') ? outgoingContext(tls) : undefined
    const url = new URL(server.url)
    const host = url.hostname.replace(/^\[|\]$/g, '')
    const identity = { host, ...(isIP(host) === 0 ? { servername: host } : {}), ...context }
    const socket = await openSocket(url, identity, server.config.timeoutMs).catch(rethrow)
    const connection = new LdapConnection(server, socket, identity)
    try {
      if (startsTls) await connection.#client.startTLS().catch(rethrow)
      await connection.bind(login)
      return connection
    } catch (error) {
      connection.close()
      throw error
    }
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed
  }

  /** Rejects with `InvalidCredentialsError` for a wrong password. An undefined `login` means anonymous. */
  async bind(login: Login | undefined): Promise<void> {
    if (login === undefined && this.#isAnonymous) return
    this.#isAnonymous = false
    // ldapts takes the strings EXTERNAL, PLAIN and others for SASL mechanisms; an object is always a DN.
    const dn = { toString: () => login?.dn ?? '' } as DN
    await this.#client.bind(dn, login?.password ?? '').catch(rethrow)
    this.#isAnonymous = login === undefined
  }

  close(): void {
    this.#socket.destroy()
  }

  async has(entry: string, attribute?: string, value = ''): Promise<boolean | undefined> {
    const filter = attribute === undefined ? ANY : new EqualityFilter({ attribute, value })
    const entries = await this.#search(entry, { scope: 'base', filter, attributes: [NO_ATTRIBUTES] })
    return typeof entries === 'string' ? undefined : entries.length > 0
  }

  async find(
    base: string,
    scope: SearchScope,
    attribute: string,
    value: string,
  ): Promise<readonly string[] | undefined> {
    const filter = new EqualityFilter({ attribute, value })
    const entries = await this.#search(base, { scope, filter, attributes: [NO_ATTRIBUTES], sizeLimit: ENTRIES_MAX })
    return typeof entries === 'string' ? undefined : entries.map(({ dn }) => dn)
  }

  async attribute(entry: string, name: string): Promise<readonly string[] | undefined> {
    const entries = await this.#search(entry, { scope: 'base', filter: ANY, attributes: [name] })
    if (entries === 'referred') return undefined
    if (entries === 'missing') return []
    // The server spells the attribute's name as its schema does.
    return Object.entries(entries[0] ?? {})
      .filter(([key]) => key.toLowerCase() === name.toLowerCase())
      .flatMap(([, values]) => [values].flat().map(String))
  }

  /** `missing`: the base entry does not exist or is not visible. A referral is not followed, as in RabbitMQ. */
  async #search(base: string, options: SearchOptions): Promise<readonly Entry[] | 'missing' | 'referred'> {
    try {
      return (await this.#client.search(base, options)).searchEntries
    } catch (error) {
      if (isReferral(error)) {
        this.#onReferral(base)
        return 'referred'
      }
      const isMissing = [NoSuchObjectError, InvalidDNSyntaxError, InsufficientAccessError].some(
        (type) => error instanceof type,
      )
      return isMissing ? 'missing' : rethrow(error)
    }
  }
}

function isReferral(error: unknown): boolean {
  return error instanceof ResultCodeError && error.code === REFERRAL
}

/** Throws an error of ldapts again: as `ServerFailure`, unless it is the server's answer to the request. */
function rethrow(error: unknown): never {
  if (isReferral(error)) throw new Error('the server answered with a referral, which is not followed', { cause: error })
  const isAnswer =
    error instanceof ResultCodeError && !(error instanceof BusyError || error instanceof UnavailableError)
  throw isAnswer ? error : new ServerFailure(errorMessage(error), { cause: error })
}
