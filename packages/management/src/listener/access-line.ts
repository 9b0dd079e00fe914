/** Formats a request for the access log, in the Combined Log Format. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { loggedTarget } from '../http/logged-target.ts'

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** `127.0.0.1 - guest [31/Dec/2026:23:59:59 +0000] "GET /api/overview HTTP/1.1" 200 2714 "" "curl/7.88.1"` */
export function accessLine(request: IncomingMessage, response: ServerResponse, now: Date): string {
  const { method, url, httpVersion, headers, socket } = request
  const [day, time] = [now.toISOString().slice(8, 10), now.toISOString().slice(11, 19)]
  const at = `${day}/${MONTHS[now.getUTCMonth()]}/${now.getUTCFullYear()}:${time} +0000`
  const asked = quoted(`${method} ${loggedTarget(url)} HTTP/${httpVersion}`)
  const length = response.getHeader('content-length') ?? '-'
  const from = `${socket.remoteAddress?.replace(/^::ffff:/, '') ?? '-'} - ${userOf(headers.authorization)} [${at}]`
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
