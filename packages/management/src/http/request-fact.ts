/** Who asked for a change, and what came of it. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { loggedTarget } from '../access/logged-target.ts'

export interface RequestFact {
  /** Empty when nobody had logged in. */
  readonly user: string
  readonly peer: string
  readonly method: string
  /** Without what may be secret behind the question mark. */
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
  return { user, peer: socket.remoteAddress ?? '', method, path: loggedTarget(url).replace(/\?.*/, ''), status }
}
