/** Addresses of brokers as RabbitMQ's plugins take them: `amqp://user:password@host:port/vhost?heartbeat=10`. Without a host it is this cluster. */
import { fail, ok, type Result } from '@warren/kernel'
import { type AddressOptions, readOptions, type TlsWishes } from './address-options.ts'

export interface BrokerAddress extends AddressOptions {
  /** Without credentials and options: for whoever looks. */
  readonly shown: string
  /** Undefined: the cluster that this node belongs to. */
  readonly host: string | undefined
  readonly port: number
  readonly vhost: string
  /** Undefined: `guest`, or with no host nobody, who may do everything in the vhost. */
  readonly user: string | undefined
  readonly password: string
  /** Undefined: no TLS. */
  readonly tls: TlsWishes | undefined
}

const PORT = 5672
const TLS_PORT = 5671
const PORT_MAX = 65_535
const PARTS =
  /^(?<userInfo>[^@/?#]*@)?(?<host>\[[^\]]*\]|[^:/?#]*)(?::(?<port>[^/?#]*))?(?<path>\/[^?#]*)?(?:\?(?<query>[^#]*))?/
const HEX_BYTE = /^[0-9a-fA-F]{2}$/

/** Thrown inside, as an Erlang term: what RabbitMQ's text has of it. */
class Refusal extends Error {}

/** The error is the text that RabbitMQ's validation gives. */
export function parseBrokerAddress(text: string, vhostWithout = '/'): Result<BrokerAddress, string> {
  try {
    return ok(parse(text, vhostWithout))
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return fail(`"${text}" not a valid URI: {${error.message},"${text}"}`)
  }
}

/** The address as anybody may see it. */
export function shownAddress(text: string): string {
  const parsed = parseBrokerAddress(text)
  return parsed.ok ? parsed.value.shown : text.replace(/:\/\/[^@/]*@/, '://').replace(/\?.*$/s, '')
}

function parse(text: string, vhostWithout: string): BrokerAddress {
  const scheme = /^([a-zA-Z][a-zA-Z0-9+.-]*):/.exec(text)?.[1]?.toLowerCase()
  if (scheme === undefined) throw new Refusal('{unable_to_parse_uri,no_scheme}')
  if (scheme !== 'amqp' && scheme !== 'amqps') throw new Refusal(`{unexpected_uri_scheme,"${scheme}"}`)
  const rest = text.slice(scheme.length + 1).replace(/^\/\//, '')
  const { userInfo, host = '', port, path, query = '' } = PARTS.exec(rest)?.groups ?? {}
  const number = portOf(port, scheme === 'amqps' ? TLS_PORT : PORT)
  if (host === '' && port !== undefined) throw new Refusal('port_requires_host')
  if (host === '' && scheme === 'amqps') throw new Refusal('tls_requires_host')
  const [user, password] = credentialsOf(userInfo)
  const options = readOptions(query, scheme === 'amqps', decoded, (term) => new Refusal(term))
  return {
    ...options,
    shown: `${scheme}://${host}${port === undefined ? '' : `:${number}`}${path ?? ''}`,
    host: host === '' ? undefined : decoded(host).replace(/^\[|\]$/g, ''), // The brackets of an IPv6 address.
    port: number,
    vhost: vhostOf(path) ?? vhostWithout,
    user,
    password,
  }
}

function portOf(text: string | undefined, usual: number): number {
  if (text === undefined) return usual
  const port = /^\d+$/.test(text) ? Number(text) : 0
  if (port === 0 || port > PORT_MAX) throw new Refusal(`{port_out_of_range,${text === '' ? '""' : text}}`)
  return port
}

/** Undefined where none is named: a slash alone names none either. */
function vhostOf(path: string | undefined): string | undefined {
  const rest = path?.slice(1) ?? ''
  if (rest.includes('/')) throw new Refusal(`{invalid_vhost,"${rest}"}`)
  return rest === '' ? undefined : decoded(rest)
}

function credentialsOf(userInfo: string | undefined): readonly [user: string | undefined, password: string] {
  if (userInfo === undefined) return [undefined, '']
  const text = userInfo.slice(0, -1)
  const colon = text.indexOf(':')
  if (colon < 0) return [decoded(text), 'guest']
  return [decoded(text.slice(0, colon)), decoded(text.slice(colon + 1))]
}

/** Escapes are octets of UTF-8. */
function decoded(text: string): string {
  if (!text.includes('%')) return text
  const bytes: Buffer[] = []
  const parts = text.split('%')
  bytes.push(Buffer.from(parts[0] ?? ''))
  for (const part of parts.slice(1)) {
    const code = part.slice(0, 2)
    if (code.length < 2) throw new Refusal(`{unterminated_entity,['%'${code === '' ? '' : `,${code.charCodeAt(0)}`}]}`)
    if (!HEX_BYTE.test(code)) throw new Refusal(`{invalid_entitiy,['%',${code.charCodeAt(0)},${code.charCodeAt(1)}]}`) // RabbitMQ's own slip.
    bytes.push(Buffer.from([Number.parseInt(code, 16)]), Buffer.from(part.slice(2)))
  }
  return Buffer.concat(bytes).toString()
}

/** Whether it is one without a host: of this cluster. */
export function isInnerAddress(text: string): boolean {
  const address = parseBrokerAddress(text)
  return address.ok && address.value.host === undefined
}
