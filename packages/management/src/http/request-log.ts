/** How a request appears in the log, the audit log and the access log (Combined Log Format). */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { REDACTED } from '@warren/kernel'
import { clientAddress } from './client-address.ts'

/** Basic credentials for downloading definitions, the key of the setup link, and the callback of single sign-on. */
const SECRET_PARAMETERS = ['auth', 'key', 'code', 'state', 'access_token', 'password']
const PASSWORD_IN_PATH = /(\/hash_password\/)[^?]*/

/** The target of a request without its secrets. */
export function loggedTarget(target = ''): string {
  return target
    .replace(PASSWORD_IN_PATH, `$1${REDACTED}`)
    .replace(/(?<=[?&])([^?&=]+)=[^&]*/g, (pair, name: string) => {
      const [decoded = ''] = new URLSearchParams(name).keys() // The name may be percent-encoded.
      return SECRET_PARAMETERS.includes(decoded) ? `${name}=${REDACTED}` : pair
    })
}

export interface RequestFact {
  /** Empty if the request was not authenticated. */
  readonly user: string
  readonly peer: string
  readonly method: string
  /** Without the query, which may contain secrets. */
  readonly path: string
  readonly status: number
}

/** Undefined for a request that only reads. */
export function requestFact(
  request: IncomingMessage,
  { statusCode: status }: ServerResponse,
  user: string,
): RequestFact | undefined {
  const { method = '', url = '' } = request
  if (['GET', 'HEAD', 'OPTIONS'].includes(method)) return undefined
  const sent = loggedTarget(url).replace(/\?.*/, '')
  // With `escaped_dots`, the client has appended two dots to each name that consists only of dots.
  const isEscaped = new URLSearchParams(/\?[^#]*/.exec(url)?.[0]).get('escaped_dots') === 'true'
  const path = isEscaped ? sent.replace(/(?<=\/)\.\.(?=\.+(?:\/|$))/g, '') : sent
  return { user, peer: clientAddress(request), method, path, status }
}

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** `127.0.0.1 - guest [31/Dec/2026:23:59:59 +0000] "GET /api/overview HTTP/1.1" 200 2714 "" "curl/7.88.1"` */
export function accessLine(request: IncomingMessage, response: ServerResponse, now: Date): string {
  const { method, url, httpVersion, headers } = request
  const [day, time] = [now.toISOString().slice(8, 10), now.toISOString().slice(11, 19)]
  const at = `${day}/${MONTHS[now.getUTCMonth()]}/${now.getUTCFullYear()}:${time} +0000`
  const asked = quoted(`${method} ${loggedTarget(url)} HTTP/${httpVersion}`)
  const length = response.getHeader('content-length') ?? '-'
  const from = `${clientAddress(request).replace(/^::ffff:/, '') || '-'} - ${userOf(headers.authorization)} [${at}]`
  return `${from} ${asked} ${response.statusCode} ${length} ${quoted(loggedTarget(headers.referer))} ${quoted(headers['user-agent'])}`
}

/** The claimed username. Credentials without a colon may be a bare password or token, and are left out. */
function userOf(authorization = ''): string {
  const [, encoded = ''] = /^basic +(\S+)/i.exec(authorization) ?? []
  const [, user = ''] = /^([^:]*):/.exec(Buffer.from(encoded, 'base64').toString()) ?? []
  return user.replace(/[^!-~]/g, '?') || '-'
}

/** Escaping keeps a client from forging log lines or sending control characters to a terminal. */
function quoted(text = ''): string {
  return JSON.stringify(text).replace(/[^ -~]/g, '?')
}
