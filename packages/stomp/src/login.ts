/** The decisions of a CONNECT frame: version, heartbeats, credentials and virtual host. */
import type { ClientConnection, Transport } from '@warren/session'
import type { StompConfig } from './commands/stomp-config.ts'
import {
  type Frame,
  type Headers,
  parseInteger,
  quoted,
  StompError,
  unescapeValue,
  type Version,
} from './frames/frame.ts'

/** Newest first. */
const VERSIONS: readonly Version[] = ['1.2', '1.1', '1.0']
const SECOND_MS = 1000
/** A century. The header of a longer interval could need an exponent. */
const INTERVAL_MS_MAX = 100 * 366 * 86_400_000

/**
 * The headers of a CONNECT frame as RabbitMQ reads them: unescaped and, in STOMP 1.0, without leading spaces. The
 * specification takes them literally, and clients do both. Undefined if the credentials and the vhost are the same.
 */
export function rabbitmqReading({ command, headers }: Frame, version: Version): Headers | undefined {
  const read = (value: string): string => {
    const unescaped = command === 'CONNECT' ? unescapeValue(value, false) : value
    return version === '1.0' ? unescaped.trimStart() : unescaped
  }
  const other = new Map([...headers].map(([name, value]) => [name, read(value)]))
  return ['login', 'passcode', 'host'].some((name) => other.get(name) !== headers.get(name)) ? other : undefined
}

export function negotiateVersion(headers: Headers): Version {
  const accepted = (headers.get('accept-version') ?? '1.0').split(',').map((version) => version.trim())
  const version = VERSIONS.find((supported) => accepted.includes(supported))
  if (version === undefined)
    throw new StompError('Version mismatch', 'Supported versions are 1.0,1.1,1.2', 'protocolError')
  return version
}

/** The intervals at which the node sends and expects heartbeats; 0 is never. */
export interface Heartbeats {
  readonly sendMs: number
  readonly receiveMs: number
  /** The `heart-beat` header of CONNECTED: the client's intervals in whole seconds, as in RabbitMQ. */
  readonly header: string
}

export function negotiateHeartbeats(headers: Headers): Heartbeats {
  const text = headers.get('heart-beat') ?? '0,0'
  const intervals = text.split(',').map(parseInteger)
  if (intervals.length !== 2 || intervals.includes(undefined))
    throw new StompError(
      'Bad CONNECT',
      `heart-beat must be two numbers of milliseconds, not ${quoted(text)}`,
      'protocolError',
    )
  const [receiveMs = 0, sendMs = 0] = intervals.map((ms = 0) =>
    ms <= 0 ? 0 : Math.min(Math.max(SECOND_MS, ms), INTERVAL_MS_MAX),
  )
  return { sendMs, receiveMs, header: [sendMs, receiveMs].map((ms) => ms - (ms % SECOND_MS)).join() }
}

export function authenticate(
  client: ClientConnection,
  { facts, httpCredentials }: Transport,
  headers: Headers,
  { defaultLogin, httpLogin, certificateLogin }: StompConfig,
  done: () => void,
): void {
  const usesHttp = httpLogin && facts.isWebSocket === true
  const user = usesHttp ? httpCredentials?.user : headers.get('login')
  const password = usesHttp ? httpCredentials?.password : headers.get('passcode')
  if (user === undefined && certificateLogin && facts.tls?.peer !== undefined)
    client.login.authenticateByCertificate(done)
  else if (defaultLogin !== undefined && (user === undefined || user === defaultLogin.user))
    client.login.authenticate('PLAIN', { user: defaultLogin.user, password: password ?? defaultLogin.password }, done)
  else if (user !== undefined) client.login.authenticate('PLAIN', { user, password: password ?? '' }, done)
  else throw new StompError('Bad CONNECT', 'Access refused: login and passcode are required', 'authenticationFailed')
}

/**
 * STOMP 1.1 defines `host` as the server's name, and RabbitMQ uses it for the virtual host. Clients such as stomp.py send
 * the address that they dialled. Only an unmistakable address selects the default, so that a mistyped vhost is refused.
 */
export function isServerAddress(host: string): boolean {
  return /^(?:localhost|\d{1,3}(?:\.\d{1,3}){3}|\[?[\da-f]*:[\da-f]*:[\da-f:.]*\]?)$/i.test(host)
}
