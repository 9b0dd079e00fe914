/** Parses the query of a broker address (RabbitMQ: URI Query Parameters). */

export type Mechanism = 'PLAIN' | 'AMQPLAIN' | 'EXTERNAL'

/** The files are read again for each connection. */
export interface TlsWishes {
  readonly caCertFile: string | undefined
  readonly certFile: string | undefined
  readonly keyFile: string | undefined
  readonly password: string | undefined
  readonly verifies: boolean
  /** The SNI name. Undefined uses the host, and null sends none. */
  readonly serverName: string | null | undefined
}

export interface AddressOptions {
  readonly mechanism: Mechanism
  readonly heartbeatSeconds: number
  readonly timeoutMs: number
  readonly tls: TlsWishes | undefined
}

const HEARTBEAT_SECONDS = 10
const TIMEOUT_MS = 30_000
const NUMBERS = ['channel_max', 'frame_max', 'heartbeat', 'connection_timeout']
/** Connection fields that RabbitMQ does not allow in a query. */
const FIXED = ['username', 'virtual_host', 'host', 'port', 'node', 'ssl_options', 'client_properties', 'socket_options']
const MECHANISMS: Readonly<Record<string, Mechanism>> = { plain: 'PLAIN', amqplain: 'AMQPLAIN', external: 'EXTERNAL' }
const VERIFICATIONS = ['verify_peer', 'verify_none']

/** `refuse` builds the error to throw from an Erlang term. */
export function readOptions(
  query: string,
  hasTls: boolean,
  decoded: (text: string) => string,
  refuse: (term: string) => Error,
): AddressOptions {
  const pairs = query.split('&').flatMap((pair) => {
    const [name = '', value] = pair.split(/=(.*)/s)
    return value === undefined ? [] : [[name, value] as const]
  })
  const options = new Map(pairs)
  const given = `[${pairs.map(([name, value]) => `{"${name}","${value}"}`).join(',')}]`
  const wrong = (name: string, why: string): Error =>
    refuse(`{invalid_amqp_params_parameter,${name},"${options.get(name)}",${given},${why}}`)
  for (const name of NUMBERS) {
    const value = options.get(name)
    if (value !== undefined && !/^\d+$/.test(value)) throw wrong(name, `{not_an_integer,"${value}"}`)
  }
  for (const name of FIXED) {
    const value = options.get(name)
    if (value !== undefined) throw wrong(name, `{parameter_unconfigurable_in_query,${name},"${value}"}`)
  }
  const asked = options.get('auth_mechanism')?.split(':').at(-1)
  const mechanism = asked === undefined ? 'PLAIN' : MECHANISMS[asked]
  if (mechanism === undefined) throw refuse(`{unknown_mechanism,"${asked}"}`)
  return {
    mechanism,
    heartbeatSeconds: Number(options.get('heartbeat') ?? HEARTBEAT_SECONDS),
    timeoutMs: Number(options.get('connection_timeout') ?? TIMEOUT_MS) || TIMEOUT_MS,
    tls: hasTls ? tlsWishes(options, decoded, (name, why) => refuse(tlsTerm(name, options, given, why))) : undefined,
  }
}

function tlsTerm(name: string, options: ReadonlyMap<string, string>, given: string, why: string): string {
  return `{invalid_ssl_parameter,${name},"${options.get(name)}",${given},${why}}`
}

function tlsWishes(
  options: ReadonlyMap<string, string>,
  decoded: (text: string) => string,
  refuse: (name: string, why: string) => Error,
): TlsWishes {
  const text = (name: string): string | undefined => {
    const value = options.get(name)
    return value === undefined ? undefined : decoded(value)
  }
  const verify = text('verify') ?? 'verify_peer'
  if (!VERIFICATIONS.includes(verify)) throw refuse('verify', `{invalid_atom_parameter,"${verify}"}`)
  const demand = text('fail_if_no_peer_cert') ?? 'false' // Validated, although it has no effect on a client.
  if (demand !== 'true' && demand !== 'false') throw refuse('fail_if_no_peer_cert', `{require_boolean,"${demand}"}`)
  const serverName = text('server_name_indication')
  return {
    caCertFile: text('cacertfile'),
    certFile: text('certfile'),
    keyFile: text('keyfile'),
    password: text('password'),
    verifies: verify === 'verify_peer',
    serverName: serverName === 'disable' ? null : serverName,
  }
}
