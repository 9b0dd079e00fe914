/** The audit record of a request. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { loggedTarget } from './logged-target.ts'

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
  { method = '', url = '', socket }: IncomingMessage,
  { statusCode: status }: ServerResponse,
  user: string,
): RequestFact | undefined {
  if (['GET', 'HEAD', 'OPTIONS'].includes(method)) return undefined
  const sent = loggedTarget(url).replace(/\?.*/, '')
  // With `escaped_dots`, the client has appended two dots to each name that consists only of dots.
  const isEscaped = new URLSearchParams(/\?[^#]*/.exec(url)?.[0]).get('escaped_dots') === 'true'
  const path = isEscaped ? sent.replace(/(?<=\/)\.\.(?=\.+(?:\/|$))/g, '') : sent
  return { user, peer: socket.remoteAddress ?? '', method, path, status }
}
