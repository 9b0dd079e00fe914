/**
 * Parses broker addresses as RabbitMQ's plugins do: `amqp://user:password@host:port/vhost?heartbeat=10`. An address
 * without a host refers to the local cluster.
 */
import { fail, ok, type Result } from '@warren/kernel'

export interface BrokerAddress {
  /** The address without credentials and options, safe to display. */
  readonly shown: string
  /**
   * Identifies the broker in message headers and in the status of a running link. Unlike `shown`, it is never masked,
   * so use it only after connecting, which proves that the host and vhost are not parts of a password.
   */
  readonly uri: string
  /** Undefined for the local cluster. */
  readonly host: string | undefined
  readonly port: number
  readonly vhost: string
  /** Undefined means `guest` on a remote broker, and an internal user with all permissions on the local cluster. */
  readonly user: string | undefined
  readonly password: string
  /** False on the local cluster if the address has no password. Setting the parameter was authorised instead. */
  readonly needsPassword: boolean
  /** In the order of preference. */
  readonly mechanisms: readonly Mechanism[]
  readonly heartbeatSeconds: number
  readonly timeoutMs: number
  /** Undefined for a plain connection. */
  readonly tls: TlsWishes | undefined
  readonly amqp10: Amqp10Wishes
}

/** The settings of a connection that uses AMQP 1.0. */
interface Amqp10Wishes {
  readonly mechanism: 'PLAIN' | 'ANONYMOUS' | 'EXTERNAL'
  /** RabbitMQ and Warren read `vhost:NAME` as the virtual host. */
  readonly hostname: string
  readonly containerId: string | undefined
  readonly idleMs: number | undefined
  /** Names an option that cannot take effect. Stored addresses can have one, so it is no error. */
  readonly ignoredOption: string | undefined
}

const PORT = 5672
const TLS_PORT = 5671
export const DEFAULT_PORTS: readonly number[] = [PORT, TLS_PORT]
const PORT_MAX = 65_535
/** The credentials end at the last `@` before a host, so that connection errors show no part of them as the host. */
const PARTS =
  /^(?<userInfo>[^/?#]*@(?=[^:/?#])|[^@/?#]*@)?(?<host>\[[^\]]*\]|[^:/?#]*)(?::(?<port>[^/?#]*))?(?<path>\/[^?#]*)?(?:\?(?<query>[^#]*))?/
/** An unencoded `/`, `?` or `#` in a password ends the host early, so all text before a later `@` may be secret. */
const AMBIGUOUS_PASSWORD = /^[^:]*:[^/?#]*[/?#].*@/s
const CREDENTIALS = /@|password/i
const MILLISECONDS = /^\d{1,9}$/
const HEX_BYTE = /^[0-9a-fA-F]{2}$/
const NUMBERS = ['channel_max', 'frame_max', 'heartbeat', 'connection_timeout']
/** Connection fields that RabbitMQ does not allow in a query. */
const FIXED = ['username', 'virtual_host', 'host', 'port', 'node', 'ssl_options', 'client_properties', 'socket_options']

/** A parse error. Its message is the Erlang term in RabbitMQ's error text. */
class Refusal extends Error {
  readonly kind: string

  constructor(kind: string, details?: string) {
    super(details === undefined ? kind : `{${kind},${details}}`)
    this.kind = kind
  }
}

/**
 * Fails with the text of RabbitMQ's validation error. If the address may contain a password, the error has only the
 * masked address and the kind of error, because the details quote parts of the address.
 */
export function parseBrokerAddress(text: string, vhostWithout = '/'): Result<BrokerAddress, string> {
  try {
    return ok(parse(text, vhostWithout))
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    const [address, reason] = CREDENTIALS.test(text) ? [maskedAddress(text), error.kind] : [text, error.message]
    return fail(`"${address}" not a valid URI: {${reason},"${address}"}`)
  }
}

/** The kind of error, such as `invalid_vhost`, which quotes no part of the address. Undefined for a valid address. */
export function addressErrorKind(text: string): string | undefined {
  try {
    parse(text, '/')
    return undefined
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return error.kind
  }
}

const BAD_ESCAPE = 'A % must be followed by two hexadecimal digits. Write % itself as %25.'
const BAD_SCHEME = 'The URI must start with amqp:// or amqps://.'
const PROBLEMS: Readonly<Record<string, string>> = {
  unable_to_parse_uri: BAD_SCHEME,
  unexpected_uri_scheme: BAD_SCHEME,
  port_out_of_range: 'The port must be a number from 1 to 65535. In a password, write / ? and # as %2F, %3F and %23.',
  port_requires_host: 'A URI with a port needs a host.',
  tls_requires_host: 'A URI that starts with amqps:// needs a host.',
  hostname_requires_host: 'A URI with the option hostname needs a host.',
  invalid_vhost: 'Write a / in the name of the virtual host as %2F.',
  unterminated_entity: BAD_ESCAPE,
  invalid_entitiy: BAD_ESCAPE,
  unknown_mechanism: 'The option auth_mechanism must be plain, amqplain or external.',
  invalid_amqp_params_parameter: `The options ${NUMBERS.join(', ')} must be whole numbers, and ${FIXED.join(', ')} are not allowed as options.`,
  invalid_ssl_parameter:
    'The option verify must be verify_peer or verify_none, and fail_if_no_peer_cert true or false.',
}

/** Explains the error to a person, and quotes no part of the address. Undefined for a valid address. */
export function addressProblem(text: string): string | undefined {
  const kind = addressErrorKind(text)
  return kind === undefined ? undefined : (PROBLEMS[kind] ?? 'The URI is not valid.')
}

/** The address without credentials and options, even if it is invalid. */
export function shownAddress(text: string): string {
  const parsed = parseBrokerAddress(text)
  return parsed.ok ? parsed.value.shown : maskedAddress(text)
}

/** Whether the password cannot be told from the rest of the address. */
export function hasAmbiguousPassword(text: string): boolean {
  return AMBIGUOUS_PASSWORD.test(text.replace(/^[^:]*:(?:\/\/)?/, ''))
}

/** Keeps only the scheme and the text between the last `@` and the options. `marker` replaces the credentials. */
function maskedAddress(text: string, marker = ''): string {
  const scheme = /^[a-z][a-z0-9+.-]*:\/\//i.exec(text)?.[0] ?? ''
  const address = text.slice(scheme.length).replace(/[?&].*$/s, '')
  if (text.includes('@', scheme.length + address.length)) return `${scheme}...`
  return scheme + address.replace(/^.*@/s, marker)
}

function parse(text: string, vhostWithout: string): BrokerAddress {
  const scheme = /^([a-zA-Z][a-zA-Z0-9+.-]*):/.exec(text)?.[1]?.toLowerCase()
  if (scheme === undefined) throw new Refusal('unable_to_parse_uri', 'no_scheme')
  if (scheme !== 'amqp' && scheme !== 'amqps') throw new Refusal('unexpected_uri_scheme', `"${scheme}"`)
  const rest = text.slice(scheme.length + 1).replace(/^\/\//, '')
  const { userInfo, host = '', port, path, query = '' } = PARTS.exec(rest)?.groups ?? {}
  const number = portOf(port, scheme === 'amqps' ? TLS_PORT : PORT)
  if (host === '' && port !== undefined) throw new Refusal('port_requires_host')
  if (host === '' && scheme === 'amqps') throw new Refusal('tls_requires_host')
  const [user, password] = credentialsOf(userInfo, host !== '')
  const { given, ...options } = readOptions(query, scheme === 'amqps')
  const text10 = (name: string): string | undefined => (given.has(name) ? decoded(given.get(name) ?? '') : undefined)
  const hostname = text10('hostname')
  // The option can name a virtual host, to which the user's access would not be checked.
  if (host === '' && hostname !== undefined) throw new Refusal('hostname_requires_host')
  const named = vhostOf(path)
  const vhost = named ?? vhostWithout
  // A local connection has no certificate, and RabbitMQ uses no mechanism for it.
  const mechanisms = host === '' ? DEFAULT_MECHANISMS : options.mechanisms
  const isExternal = host !== '' && (given.get('sasl') === 'external' || mechanisms.at(-1) === 'EXTERNAL')
  const isAnonymous = host !== '' && (user === undefined || given.get('sasl') === 'anon')
  const uri = `${scheme}://${host}${port === undefined ? '' : `:${number}`}${path ?? ''}`
  return {
    ...options,
    mechanisms,
    needsPassword: host !== '' || userInfo?.includes(':') === true,
    amqp10: {
      mechanism: isExternal ? 'EXTERNAL' : isAnonymous ? 'ANONYMOUS' : 'PLAIN',
      // On the local cluster it must be the virtual host whose permissions were checked.
      hostname: host === '' || named !== undefined ? `vhost:${vhost}` : (hostname ?? decoded(host)),
      containerId: text10('container_id'),
      idleMs: MILLISECONDS.test(given.get('idle_time_out') ?? '') ? Number(given.get('idle_time_out')) : undefined,
      ignoredOption: ignoredOption(given, isAnonymous, named),
    },
    shown: AMBIGUOUS_PASSWORD.test(rest) ? maskedAddress(`${scheme}://${rest}`, '...@') : uri,
    uri,
    host: host === '' ? undefined : decoded(host).replace(/^\[|\]$/g, ''), // Strips the brackets of an IPv6 address.
    port: number,
    vhost,
    user,
    password,
  }
}

function ignoredOption(
  given: ReadonlyMap<string, string>,
  isAnonymous: boolean,
  vhost: string | undefined,
): string | undefined {
  if (isAnonymous && given.get('sasl') === 'plain') return 'sasl=plain needs a user and a password'
  if (!MILLISECONDS.test(given.get('idle_time_out') ?? '0'))
    return 'idle_time_out should be a number of milliseconds below 10^9'
  const hostname = given.get('hostname')
  const isReplaced = vhost !== undefined && hostname !== undefined && decoded(hostname) !== `vhost:${vhost}`
  return isReplaced ? 'hostname contradicts the virtual host in the path' : undefined
}

function portOf(text: string | undefined, usual: number): number {
  if (text === undefined) return usual
  const port = /^\d+$/.test(text) ? Number(text) : 0
  if (port === 0 || port > PORT_MAX) throw new Refusal('port_out_of_range', text === '' ? '""' : text)
  return port
}

/** Returns undefined for an empty path or a single slash. */
function vhostOf(path: string | undefined): string | undefined {
  const rest = path?.slice(1) ?? ''
  if (rest.includes('/')) throw new Refusal('invalid_vhost', `"${rest}"`)
  return rest === '' ? undefined : decoded(rest)
}

/** A remote login defaults to `guest` and `guest`, as in RabbitMQ. That broker checks it like any other login. */
function credentialsOf(
  userInfo: string | undefined,
  hasHost: boolean,
): readonly [user: string | undefined, password: string] {
  if (userInfo === undefined) return [undefined, hasHost ? 'guest' : '']
  const text = userInfo.slice(0, -1)
  const colon = text.indexOf(':')
  if (colon < 0) return [decoded(text), 'guest']
  return [decoded(text.slice(0, colon)), decoded(text.slice(colon + 1))]
}

/** Decodes percent-encoded UTF-8. */
function decoded(text: string): string {
  if (!text.includes('%')) return text
  const bytes: Buffer[] = []
  const parts = text.split('%')
  bytes.push(Buffer.from(parts[0] ?? ''))
  for (const part of parts.slice(1)) {
    const code = part.slice(0, 2)
    if (code.length < 2) throw new Refusal('unterminated_entity', `['%'${code === '' ? '' : `,${code.charCodeAt(0)}`}]`)
    // The misspelling is RabbitMQ's.
    if (!HEX_BYTE.test(code)) throw new Refusal('invalid_entitiy', `['%',${code.charCodeAt(0)},${code.charCodeAt(1)}]`)
    bytes.push(Buffer.from([Number.parseInt(code, 16)]), Buffer.from(part.slice(2)))
  }
  return Buffer.concat(bytes).toString()
}

/** Whether the address has no host, and so refers to the local cluster. */
export function isInnerAddress(text: string): boolean {
  const address = parseBrokerAddress(text)
  return address.ok && address.value.host === undefined
}

export type Mechanism = 'PLAIN' | 'AMQPLAIN' | 'EXTERNAL'

type TlsVersion = 'TLSv1.2' | 'TLSv1.3'

/** The node's configuration supplies the undefined options. The files are read again for each connection. */
export interface TlsWishes {
  readonly caCertFile: string | undefined
  readonly certFile: string | undefined
  readonly keyFile: string | undefined
  readonly password: string | undefined
  readonly verifies: boolean | undefined
  /** The maximum number of intermediate CAs. */
  readonly depth: number | undefined
  /** The supported ones among the listed versions, ascending. */
  readonly versions: readonly TlsVersion[] | undefined
  /** As in `Amqp10Wishes`. */
  readonly ignoredOption: string | undefined
  /** The SNI name. Undefined uses the host, and null sends none. */
  readonly serverName: string | null | undefined
}

type AddressOptions = Pick<BrokerAddress, 'mechanisms' | 'heartbeatSeconds' | 'timeoutMs' | 'tls'> & {
  readonly given: ReadonlyMap<string, string>
}

const HEARTBEAT_SECONDS = 10
const TIMEOUT_MS = 30_000
const MECHANISMS = new Map<string, Mechanism>([
  ['plain', 'PLAIN'],
  ['amqplain', 'AMQPLAIN'],
  ['external', 'EXTERNAL'],
])
const DEFAULT_MECHANISMS: readonly Mechanism[] = ['PLAIN', 'AMQPLAIN']
const TLS_VERSIONS: readonly TlsVersion[] = ['TLSv1.2', 'TLSv1.3']
const VERIFICATIONS = ['verify_peer', 'verify_none']

/** Parses the query of an address (RabbitMQ: URI Query Parameters). */
function readOptions(query: string, hasTls: boolean): AddressOptions {
  const pairs = query.split('&').flatMap((pair) => {
    const [name = '', value] = pair.split(/=(.*)/s)
    return value === undefined ? [] : [[name, value] as const]
  })
  const options = new Map(pairs)
  const given = `[${pairs.map(([name, value]) => `{"${name}","${value}"}`).join(',')}]`
  const wrong = (name: string, why: string, kind = 'invalid_amqp_params_parameter'): Error =>
    new Refusal(kind, `${name},"${options.get(name)}",${given},${why}`)
  for (const name of NUMBERS) {
    const value = options.get(name)
    if (value !== undefined && !/^\d+$/.test(value)) throw wrong(name, `{not_an_integer,"${value}"}`)
  }
  for (const name of FIXED) {
    const value = options.get(name)
    if (value !== undefined) throw wrong(name, `{parameter_unconfigurable_in_query,${name},"${value}"}`)
  }
  const asked = pairs.flatMap(([name, value]) => (name === 'auth_mechanism' ? value.split(':').slice(-1) : []))
  const mechanisms = asked.length === 0 ? DEFAULT_MECHANISMS : asked.flatMap((name) => MECHANISMS.get(name) ?? [])
  if (mechanisms.length === 0) throw new Refusal('unknown_mechanism', `"${asked[0]}"`)
  return {
    given: options,
    mechanisms,
    heartbeatSeconds: Number(options.get('heartbeat') ?? HEARTBEAT_SECONDS),
    timeoutMs: Number(options.get('connection_timeout') ?? TIMEOUT_MS) || TIMEOUT_MS,
    tls: hasTls ? tlsWishes(options, (name, why) => wrong(name, why, 'invalid_ssl_parameter')) : undefined,
  }
}

function tlsWishes(options: ReadonlyMap<string, string>, refuse: (name: string, why: string) => Error): TlsWishes {
  const text = (name: string): string | undefined => {
    const value = options.get(name)
    return value === undefined ? undefined : decoded(value)
  }
  const verify = text('verify')
  if (verify !== undefined && !VERIFICATIONS.includes(verify))
    throw refuse('verify', `{invalid_atom_parameter,"${verify}"}`)
  const demand = text('fail_if_no_peer_cert') ?? 'false' // Validated, although it has no effect on a client.
  if (demand !== 'true' && demand !== 'false') throw refuse('fail_if_no_peer_cert', `{require_boolean,"${demand}"}`)
  const depth = text('depth')
  const depthFault = /^\d+$/.test(depth ?? '0') ? undefined : 'depth should be a number'
  const listed = text('versions')?.toLowerCase().split(',')
  const versions = listed && TLS_VERSIONS.filter((version) => listed.includes(version.toLowerCase()))
  const versionsFault = versions?.length === 0 ? 'versions should include tlsv1.2 or tlsv1.3' : undefined
  const serverName = text('server_name_indication')
  return {
    caCertFile: text('cacertfile'),
    certFile: text('certfile'),
    keyFile: text('keyfile'),
    password: text('password'),
    verifies: verify === undefined ? undefined : verify === 'verify_peer',
    depth: depth === undefined || depthFault !== undefined ? undefined : Number(depth),
    versions,
    ignoredOption: depthFault ?? versionsFault,
    serverName: serverName === 'disable' ? null : serverName,
  }
}
