/** One connection to an LDAP server. It never reconnects: the pool replaces a connection that has been closed. */
import { connect, isIP, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { LdapConfig } from '@warren/config'
import { errorMessage } from '@warren/kernel'
import type { OutgoingContext } from '@warren/platform'
import {
  Client,
  type DN,
  type Entry,
  EqualityFilter,
  InsufficientAccessError,
  InvalidDNSyntaxError,
  NoSuchObjectError,
  PresenceFilter,
  type SearchOptions,
} from 'ldapts'
import type { Directory, SearchScope } from './query.ts'
import { responseFilter } from './response-filter.ts'

const ENTRIES_MAX = 1_000
const ANY = new PresenceFilter({ attribute: 'objectClass' })
/** Requests no attributes (RFC 4511 §4.5.1.8). */
const NO_ATTRIBUTES = '1.1'

export interface Login {
  readonly dn: string
  readonly password: string
}

export class LdapConnection implements Directory {
  readonly #client: Client
  #socket: Socket | undefined
  #isAnonymous = true

  private constructor(url: string, timeoutMs: number, tls: OutgoingContext | undefined) {
    const host = new URL(url).hostname.replace(/^\[|\]$/g, '')
    const identity = { host, ...(isIP(host) === 0 ? { servername: host } : {}), ...tls }
    // After a disconnect ldapts would reconnect on its own, without StartTLS and without the bind.
    const once = (open: () => Socket): Socket => {
      if (this.#socket !== undefined) throw new Error('the connection was closed')
      this.#socket = open()
      return this.#socket
    }
    const secure = (port: number | { readonly socket: Socket }): Socket =>
      typeof port === 'number'
        ? once(() => connectTls({ ...identity, port }))
        : withHandshakeTimeout(connectTls({ ...identity, socket: port.socket }), timeoutMs)
    this.#client = new Client({
      url,
      timeout: timeoutMs,
      connectTimeout: timeoutMs,
      strictDN: false,
      // ldapts declares all overloads of Node's functions, but calls them only as above.
      createConnection: ((port: number) => once(() => connect(port, host))) as typeof connect,
      createSecureConnection: secure as typeof connectTls,
    })
    this.#filterResponses()
  }

  /** ldapts has no hook for received data, so its private handler is wrapped. A test fails if that stops working. */
  #filterResponses(): void {
    const receive = responseFilter(Reflect.get(this.#client, 'socketDataHandler'))
    Reflect.set(this.#client, 'socketDataHandler', (chunk: Buffer) => {
      try {
        receive(chunk)
      } catch (error) {
        this.#socket?.destroy(new Error(`malformed response: ${errorMessage(error)}`))
      }
    })
  }

  /** Connects, and binds unless `login` is undefined. `tls` is undefined for plain LDAP. */
  static async open(
    url: string,
    { timeoutMs, startsTls }: LdapConfig,
    tls: OutgoingContext | undefined,
    login: Login | undefined,
  ): Promise<LdapConnection> {
    const connection = new LdapConnection(url, timeoutMs, tls)
    try {
      if (startsTls) await connection.#client.startTLS()
      // ldapts connects with the first request, and a server that is down must be noticed here.
      if (login === undefined) await connection.has('')
      else await connection.bind(login)
      return connection
    } catch (error) {
      connection.close()
      throw error
    }
  }

  get isOpen(): boolean {
    return this.#socket?.destroyed === false
  }

  /** Rejects with `InvalidCredentialsError` for a wrong password. An undefined `login` means anonymous. */
  async bind(login: Login | undefined): Promise<void> {
    if (login === undefined && this.#isAnonymous) return
    this.#isAnonymous = false
    // ldapts takes the strings EXTERNAL, PLAIN and others for SASL mechanisms; an object is always a DN.
    const dn = { toString: () => login?.dn ?? '' } as DN
    await this.#client.bind(dn, login?.password ?? '')
    this.#isAnonymous = login === undefined
  }

  close(): void {
    this.#socket?.destroy()
  }

  async has(entry: string, attribute?: string, value = ''): Promise<boolean | undefined> {
    const filter = attribute === undefined ? ANY : new EqualityFilter({ attribute, value })
    const entries = await this.#search(entry, { scope: 'base', filter, attributes: [NO_ATTRIBUTES] })
    return entries === undefined ? undefined : entries.length > 0
  }

  async find(
    base: string,
    scope: SearchScope,
    attribute: string,
    value: string,
  ): Promise<readonly string[] | undefined> {
    const filter = new EqualityFilter({ attribute, value })
    const entries = await this.#search(base, { scope, filter, attributes: [NO_ATTRIBUTES], sizeLimit: ENTRIES_MAX })
    return entries?.map(({ dn }) => dn)
  }

  async attribute(entry: string, name: string): Promise<readonly string[]> {
    const [found] = (await this.#search(entry, { scope: 'base', filter: ANY, attributes: [name] })) ?? []
    // The server spells the attribute's name as its schema does.
    return Object.entries(found ?? {})
      .filter(([key]) => key.toLowerCase() === name.toLowerCase())
      .flatMap(([, values]) => [values].flat().map(String))
  }

  /** Returns undefined if the base entry does not exist or is not visible. */
  async #search(base: string, options: SearchOptions): Promise<readonly Entry[] | undefined> {
    try {
      return (await this.#client.search(base, options)).searchEntries
    } catch (error) {
      const isMissing = [NoSuchObjectError, InvalidDNSyntaxError, InsufficientAccessError].some(
        (type) => error instanceof type,
      )
      if (isMissing) return undefined
      throw error
    }
  }
}

/** ldapts sets no deadline for the handshake that follows StartTLS. */
function withHandshakeTimeout(socket: Socket, timeoutMs: number): Socket {
  const expire = (): void => void socket.destroy(new Error('the TLS handshake timed out'))
  const timer = setTimeout(expire, timeoutMs).unref()
  return socket.once('secureConnect', () => clearTimeout(timer))
}
